/**
 * Truncates the episodes of one environment after a number of steps. As with Gymnasium's TimeLimit, a step may be both truncated and
 * terminated.
 */

import { joined } from '../../../util/bytes.ts'
import { checkStateLength, packArrays } from '../../contract/memory.ts'
import { episodeOver } from '../../contract/spaces.ts'
import type { Ahead, Environment, ResetOptions, StepResult } from '../../contract/types.ts'
import { Wrapper } from './wrapper.ts'

const COUNTER_BYTES = 4

/** Episodes last at most `limit` steps. Offers saving state if `inner` does. */
export class TimeLimited extends Wrapper implements Environment {
  declare readonly saveState?: () => Uint8Array
  declare readonly restoreState?: (bytes: Uint8Array) => void
  declare readonly computeRewards: Environment['computeRewards']
  readonly #limit: number
  #elapsed = 0

  constructor(inner: Environment, limit: number) {
    super(inner)
    this.#limit = limit
    if (inner.computeRewards) this.computeRewards = inner.computeRewards
    if (inner.saveState === undefined || inner.restoreState === undefined) return
    this.saveState = () => joined([packArrays([Uint32Array.of(this.#elapsed)]), inner.saveState!()])
    this.restoreState = (bytes) => inner.restoreState!(this.#restore(bytes))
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

  /** Restores the step counter from `bytes`, and returns the remaining bytes, which are the inner environment's state. */
  #restore(bytes: Uint8Array): Uint8Array {
    if (bytes.length < COUNTER_BYTES) checkStateLength(bytes, COUNTER_BYTES)
    this.#elapsed = new DataView(bytes.buffer, bytes.byteOffset).getUint32(0, true)
    return bytes.subarray(COUNTER_BYTES)
  }
}
