/**
 * Finds a clock: an observation element that counts the steps of an episode, such as the day of a season. An environment that shows its
 * clock has a finite horizon, so its time limit is a true termination with no value after it. [Pardo et al. 2018, arXiv 1712.00378]
 */
import type { EpisodeClock } from '../../../../ports/policy.ts'
import type { StateArray } from '../../../memory.ts'

/**
 * The error allowed per step, as a share of the clock's tick (its change per step). Float32 stays within it for episodes of 100,000 steps.
 */
const TICK_TOLERANCE = 0.01

/** The steps needed to see two ticks, which tells a clock from an element that changed once. */
const LEAST_STEPS = 2

export class ClockSearch {
  /** The arrays to save and restore. */
  readonly memory: readonly StateArray[]
  /** Element indices. The first `#counters[0]` of them may still be a clock. */
  readonly #candidates: Int32Array
  readonly #starts: Float32Array
  readonly #ticks: Float32Array
  /** The number of candidates, and the highest step index seen in any episode (-1 before the first). */
  readonly #counters: Int32Array

  /** Searches the first `width` elements of each observation. */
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

  /** Examines the observation that starts at `observations[from]`, which came after `steps` steps of its episode. */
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
