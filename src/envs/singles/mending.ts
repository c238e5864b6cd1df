/**
 * Recovers a single environment from faults. If `step` or `reset` throws, the environment is closed, reported, and recreated with another
 * seed.
 *
 * A fault in `step` truncates the episode at its last observation with reward 0, as when a Python process dies. So bootstrapping uses a
 * real observation, and the fault is not mistaken for a terminal state.
 *
 * The info of that step has FAULT_MARK, by which training learns to avoid actions that cause faults (wrappers/fault-penalty.ts). If the
 * environment keeps failing, the error `environment_failed` is thrown.
 */

import { FAULT_MARK } from '../infos/fault-mark.ts'
import { withoutResets } from '../module/members.ts'
import { instanceSeed } from '../seeds.ts'
import { sizeOf } from '../spaces.ts'
import type { Ahead, Environment, FaultTeller, ResetOptions, StepResult } from '../types.ts'
import { closeBroken, Patience } from './patience.ts'
import { Wrapper } from './wrapper.ts'

/** Wraps the environment from `make`, which is called again after each fault. Offers saving state if that environment does. */
export class Mended extends Wrapper implements Environment {
  declare readonly saveState?: () => Uint8Array
  declare readonly restoreState?: (bytes: Uint8Array) => void
  readonly #make: () => Environment
  readonly #patience: Patience
  readonly #teller: FaultTeller
  /** The last observation, which ends an episode that a fault cuts short. `#mask` and `#player` belong to this observation. */
  readonly #lastObservation: Float32Array
  #mask: unknown
  #player: unknown
  #seed = 0
  /** Whether `inner` was made after a fault and never reset. */
  #unseeded = false

  constructor(make: () => Environment, name: string, teller: FaultTeller) {
    super(make())
    this.#make = make
    this.#patience = new Patience(name)
    this.#teller = teller
    this.#lastObservation = new Float32Array(this.agents * sizeOf(this.observationSpace))
    if (this.inner.saveState === undefined || this.inner.restoreState === undefined) return
    this.saveState = () => this.inner.saveState!()
    this.restoreState = (bytes) => {
      this.inner.restoreState!(bytes)
      this.#unseeded = false
    }
  }

  get ahead(): Ahead | undefined {
    return this.#unseeded ? withoutResets(this.inner.ahead) : this.inner.ahead
  }

  reset(options: ResetOptions = {}): ReturnType<Environment['reset']> {
    if (options.seed !== undefined) this.#seed = options.seed
    for (let isRetry = false; ; isRetry = true) {
      const needsSeed = isRetry || (this.#unseeded && options.seed === undefined)
      const given = needsSeed ? { ...options, seed: instanceSeed(this.#patience.freshSeed(this.#seed)) } : options
      try {
        const begun = this.inner.reset(given)
        this.#unseeded = false
        this.#see(begun)
        return begun
      } catch (error) {
        this.#recreate(error, given.seed)
      }
    }
  }

  step(action: number | Float32Array): StepResult {
    try {
      const result = this.inner.step(action)
      this.#teller.stepped?.()
      this.#see(result)
      this.#patience.stepped(result.terminated || result.truncated)
      return result
    } catch (error) {
      this.#recreate(error)
      const info = { ...(this.#mask !== undefined && { actionMask: this.#mask }), ...(this.players === 2 && { player: this.#player }) }
      return { observation: this.#lastObservation, reward: 0, terminated: false, truncated: true, info: { ...info, [FAULT_MARK]: 1 } }
    }
  }

  #see({ observation, info }: Pick<StepResult, 'observation' | 'info'>): void {
    this.#lastObservation.set(observation)
    this.#mask = info.actionMask
    this.#player = info.player
  }

  /** Recreates `inner`. Throws if the environment has failed too often. */
  #recreate(error: unknown, seed?: number): void {
    const told = this.#patience.failed(error, seed)
    closeBroken(this.inner)
    this.#teller.tell(told, { thrown: error })
    try {
      this.inner = this.#make()
      this.#unseeded = true
    } catch (failure) {
      this.#recreate(failure)
    }
  }
}
