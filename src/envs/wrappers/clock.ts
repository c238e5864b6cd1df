/**
 * Finds the element of an observation that counts the steps of an episode, such as the day of a season. An environment that shows its clock has a
 * finite horizon: its time limit is a true end, with no value behind it. [Pardo et al. 2018, arXiv 1712.00378]
 */
import type { EpisodeClock } from '../../ports/policy.ts'
import type { StateArray } from '../memory.ts'

/** Error that is allowed for each step, as a share of the clock's tick. Float32 keeps it for episodes of 100,000 steps. */
const TICK_TOLERANCE = 0.01

/** Step of an episode from which two ticks have been seen, so that a clock can be told from an element that changed once. */
const LEAST_STEPS = 2

export class ClockSearch {
  /** For saved states. */
  readonly memory: readonly StateArray[]
  /** The indices of the elements that may still be a clock come first. */
  readonly #candidates: Int32Array
  readonly #starts: Float32Array
  readonly #ticks: Float32Array
  /** The number of candidates, and the latest step of an episode that was seen (-1: none). */
  readonly #counters: Int32Array

  /** Looks among the first `width` elements. */
  constructor(width: number) {
    this.#candidates = Int32Array.from({ length: width }, (_, i) => i)
    this.#starts = new Float32Array(width)
    this.#ticks = new Float32Array(width)
    this.#counters = Int32Array.of(width, -1)
    this.memory = [this.#candidates, this.#starts, this.#ticks, this.#counters]
  }

  /** Null if no element has behaved like a clock in every episode so far. */
  get found(): EpisodeClock | null {
    if (this.#counters[0] === 0 || this.#counters[1]! < LEAST_STEPS) return null
    const index = this.#candidates[0]!
    return { index, start: this.#starts[index]!, tick: this.#ticks[index]! }
  }

  /** Takes the observation that begins at `observations[from]` and was made after `steps` steps of its episode. */
  see(observations: Float32Array, from: number, steps: number): void {
    const counters = this.#counters
    if (counters[0] === 0) return
    const isFirst = steps > counters[1]!
    if (isFirst) counters[1] = steps
    for (let at = counters[0]! - 1; at >= 0; at--) {
      const i = this.#candidates[at]!
      const value = observations[from + i]!
      if (isFirst && steps === 0) this.#starts[i] = value
      if (isFirst && steps === 1) this.#ticks[i] = value - this.#starts[i]!
      const moved = steps * this.#ticks[i]!
      const fits = Math.abs(value - this.#starts[i]! - moved) <= TICK_TOLERANCE * Math.abs(moved) && (steps === 0 || moved !== 0)
      if (!fits) this.#candidates[at] = this.#candidates[--counters[0]!]!
    }
  }
}
