/**
 * For hindsight replay in environments without `compute_terminated`: infers from a recomputed reward whether the step would have ended the
 * episode by reaching its goal. It would if the reward is higher than every reward after which a real episode continued, provided that a
 * real episode has terminated with such a reward, or that all rewards so far were equal.
 */
import type { StateFields } from '../state.ts'

export class GoalEndings {
  /** The lowest and highest reward of the steps after which an episode continued. */
  #lowest = Number.MAX_VALUE
  #highest = -Number.MAX_VALUE
  #highestTerminal = -Number.MAX_VALUE

  /** Records a real step. */
  note(reward: number, terminated: boolean, truncated: boolean): void {
    if (!Number.isFinite(reward)) return
    if (terminated) this.#highestTerminal = Math.max(this.#highestTerminal, reward)
    if (terminated || truncated) return
    this.#lowest = Math.min(this.#lowest, reward)
    this.#highest = Math.max(this.#highest, reward)
  }

  ends(reward: number): boolean {
    const above = this.#highest + ROUNDING * Math.abs(this.#highest)
    return reward > above && (this.#highestTerminal > above || this.#lowest === this.#highest)
  }

  state(fields: StateFields): void {
    fields.numbers(
      'endings',
      () => [this.#lowest, this.#highest, this.#highestTerminal],
      ([lowest, highest, highestTerminal]) => {
        this.#lowest = lowest!
        this.#highest = highest!
        this.#highestTerminal = highestTerminal!
      },
    )
  }
}

/** Relative difference between a step's reward and the same one recomputed in float32. */
const ROUNDING = 1e-5
