/** Truncates the episodes of one environment after a number of steps, as Gymnasium's TimeLimit: the flag may coincide with `terminated`. */

import { joined } from '../../util/bytes.ts'
import { episodeOver } from '../builtin/rows.ts'
import { checkStateLength, packArrays } from '../memory.ts'
import type { Picture } from '../picture.ts'
import type { Ahead, Environment, ResetOptions, StepResult } from '../types.ts'
import { Wrapper } from './wrapper.ts'

const COUNTER_BYTES = 4

/** Wraps `environment` so that episodes last at most `maxEpisodeSteps` steps. Offers saving state and rendering if `environment` does. */
export function limitTime(environment: Environment, maxEpisodeSteps: number): Environment {
  const limited = new TimeLimited(environment, maxEpisodeSteps)
  const { saveState, restoreState, render, computeRewards } = environment
  return Object.assign(
    limited,
    saveState !== undefined && restoreState !== undefined
      ? {
          saveState: () => limited.save(saveState.call(environment)),
          restoreState: (bytes: Uint8Array) => restoreState.call(environment, limited.restore(bytes)),
        }
      : {},
    render === undefined ? {} : { render: (): Picture => render.call(environment) },
    computeRewards && { computeRewards },
  )
}

class TimeLimited extends Wrapper implements Environment {
  readonly #limit: number
  #elapsed = 0

  constructor(inner: Environment, limit: number) {
    super(inner)
    this.#limit = limit
  }

  get ahead(): Ahead | undefined {
    return this.inner.ahead
  }

  reset(options?: ResetOptions): { observation: Float32Array; info: Readonly<Record<string, unknown>> } {
    this.#elapsed = 0
    return this.inner.reset(options)
  }

  step(action: number | Float32Array): StepResult {
    if (this.#elapsed >= this.#limit) throw episodeOver(false)
    const result = this.inner.step(action)
    this.#elapsed += 1
    return this.#elapsed >= this.#limit ? { ...result, truncated: true } : result
  }

  save(inner: Uint8Array): Uint8Array {
    return joined([packArrays([Uint32Array.of(this.#elapsed)]), inner])
  }

  /** Restores the step counter from `bytes`, and returns the remaining bytes, which are the inner environment's state. */
  restore(bytes: Uint8Array): Uint8Array {
    if (bytes.length < COUNTER_BYTES) checkStateLength(bytes, COUNTER_BYTES)
    this.#elapsed = new DataView(bytes.buffer, bytes.byteOffset).getUint32(0, true)
    return bytes.subarray(COUNTER_BYTES)
  }
}
