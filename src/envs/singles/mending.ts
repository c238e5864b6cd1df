/**
 * Recovers a single environment from faults. If `step` or `reset` throws, the environment is closed, reported, and recreated with another
 * seed.
 *
 * A fault in `step` truncates the episode at its last observation with reward 0, as when a Python process dies. So bootstrapping uses a
 * real observation, and the fault is not mistaken for a terminal state.
 *
 * If many episodes end in faults, the actions are assumed to cause them, like illegal moves in a game. Such an episode then terminates with
 * a return as low as the worst complete episode's, so that the policy unlearns those actions. If returns are negative and episodes never
 * terminate, the episode stays truncated, because a termination would let the policy escape all later costs. In a two-player game, the
 * player who moved instead gets minus the largest reward magnitude seen so far. If the environment keeps failing, the error
 * `environment_failed` is thrown.
 */
import { BROKEN_MEMORY_EPISODES, BROKEN_SHARE_OF_TASK } from '../limits.ts'
import { withoutResets } from '../module/members.ts'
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
  /** A moving average of the share of episodes that ended in a fault. */
  #brokenShare = 0
  /**
   * The return of the episode so far; always 0 in a game. `#lowestReturn` is the lowest return of a complete episode, or in a game the
   * largest loss of one step.
   */
  #return = 0
  #lowestReturn = 0
  #hasTerminated = false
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
    for (;;) {
      try {
        const begun = this.inner.reset(this.#unseeded ? { ...options, seed: this.#patience.freshSeed(this.#seed) } : options)
        this.#unseeded = false
        this.#return = 0
        this.#see(begun)
        return begun
      } catch (error) {
        this.#recreate(error)
      }
    }
  }

  step(action: number | Float32Array): StepResult {
    try {
      const result = this.inner.step(action)
      this.#teller.stepped?.()
      this.#see(result)
      if (this.players === 2) this.#lowestReturn = Math.min(this.#lowestReturn, -Math.abs(result.reward))
      else this.#return += result.reward
      const over = result.terminated || result.truncated
      if (over) {
        this.#hasTerminated ||= result.terminated
        this.#lowestReturn = Math.min(this.#lowestReturn, this.#return)
        this.#countEpisode(0)
      }
      this.#patience.stepped(over)
      return result
    } catch (error) {
      this.#countEpisode(1)
      this.#recreate(error)
      const isPenalised = this.#brokenShare > BROKEN_SHARE_OF_TASK
      const terminated = isPenalised && (this.#hasTerminated || this.#lowestReturn === 0 || this.players === 2)
      const reward = isPenalised ? Math.min(0, this.#lowestReturn - this.#return) : 0
      const info = { ...(this.#mask !== undefined && { actionMask: this.#mask }), ...(this.players === 2 && { player: this.#player }) }
      return { observation: this.#lastObservation, reward, terminated, truncated: !terminated, info }
    }
  }

  #see({ observation, info }: Pick<StepResult, 'observation' | 'info'>): void {
    this.#lastObservation.set(observation)
    this.#mask = info.actionMask
    this.#player = info.player
  }

  #countEpisode(broken: 0 | 1): void {
    this.#brokenShare += (broken - this.#brokenShare) / BROKEN_MEMORY_EPISODES
  }

  /** Recreates `inner`. Throws if the environment has failed too often. */
  #recreate(error: unknown): void {
    const told = this.#patience.failed(error)
    closeBroken(this.inner)
    this.#teller.tell(told)
    try {
      this.inner = this.#make()
      this.#unseeded = true
    } catch (failure) {
      this.#recreate(failure)
    }
  }
}
