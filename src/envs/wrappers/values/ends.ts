/**
 * Tracks how the episodes of one vector environment end, without changing any flag. This module finds out whether a policy may influence an
 * episode's length, and warns the user if the environment seems to report `truncated` where it means `terminated`.
 */

import type { StateArray } from '../../contract/memory.ts'
import { spansOf } from '../../contract/spans.ts'
import { wasIdle } from '../../contract/team-rows.ts'
import type { VectorBuffers, VectorEnvironment } from '../../contract/types.ts'
import type { Training } from '../layer.ts'
import type { RunningMoments } from '../moments.ts'
import { LastObservations } from './last-observations.ts'
import { watchedElements, writeSample } from './steps-left.ts'

/**
 * Episodes count as truncated at varying steps once at least `count` truncations, and at least the `share` of all episodes, came at another
 * step than the previous truncation. A crash of the environment also truncates an episode, so a few such truncations prove nothing.
 */
const VARYING = { count: 5, share: 0.03 }

/**
 * Indices into `#counts`. The first four entries are episode lengths in steps. EPISODES counts the finished episodes, and CHANGES the
 * truncations that came at another step than the previous truncation.
 */
const [LONGEST, SHORTEST_TERMINATED, LONGEST_TRUNCATED, LAST_TRUNCATED, EPISODES, CHANGES] = [0, 1, 2, 3, 4, 5]

export class EpisodeEnds {
  readonly #counts = Float64Array.of(0, Number.POSITIVE_INFINITY, 0, 0, 0, 0)
  /** The arrays that are saved and restored with the environment's state. */
  readonly memory: readonly StateArray[] = [this.#counts]
  readonly #inner: VectorEnvironment
  readonly #horizon: RunningMoments
  readonly #training: Training
  readonly #width: number
  readonly #watched: Int32Array
  readonly #sample: Float64Array
  readonly #last: LastObservations
  #hasHinted = false

  /**
   * `horizon` accumulates statistics of observations and their step numbers. steps-left.ts uses those statistics to estimate, from an
   * observation, how many steps of the episode have passed.
   */
  constructor(inner: VectorEnvironment, horizon: RunningMoments, training: Training) {
    this.#inner = inner
    this.#horizon = horizon
    this.#training = training
    this.#width = inner.observationSpace.low.length
    this.#watched = watchedElements(this.#width)
    this.#sample = new Float64Array(horizon.size)
    // `#last` looks for an observation element that behaves like a step counter. The elements of a Sequence space are left out, because a
    // position in a Sequence may hold a different item at each step.
    const sequences = spansOf(inner.observationSpace).filter(({ rows }) => rows?.isSequence)
    this.#last = new LastObservations(this.#watched.filter((at) => !sequences.some(({ from, size }) => at >= from && at < from + size)))
  }

  /** Records one step, after which the rows' episodes have lasted `elapsed` steps. Returns whether the lengths of episodes have varied. */
  measure({ terminated, truncated, finalObservations }: VectorBuffers, elapsed: Int32Array): boolean {
    const counts = this.#counts
    const { team } = this.#inner
    for (let row = 0; row < terminated.length; row++) {
      if (wasIdle(team, row)) continue
      const length = elapsed[row]!
      if (length > counts[LONGEST]!) counts[LONGEST] = length
      counts[EPISODES]! += terminated[row]! | truncated[row]!
      // An agent that is absent collects no rewards, as if its episode had been shorter.
      if (team?.absent[row] === 1) counts[SHORTEST_TERMINATED] = 0
      else if (terminated[row] === 1) counts[SHORTEST_TERMINATED] = Math.min(counts[SHORTEST_TERMINATED]!, length)
      else if (truncated[row] === 1) this.#truncated(finalObservations, row, length)
    }
    return this.#lengthsVary
  }

  /** Records the observation in which `row` acts next, after `steps` steps of its episode. */
  see(observations: Float32Array, row: number, steps: number): void {
    this.#last.seeOther(observations, row * this.#width)
    const length = this.#counts[SHORTEST_TERMINATED]!
    // The samples of the first row are enough. They are needed only while all episodes terminate at the same step.
    if (row !== 0 || length === Number.POSITIVE_INFINITY || this.#lengthsVary) return
    writeSample(this.#sample, observations.subarray(0, this.#width), this.#watched, steps, length)
    this.#horizon.add(this.#sample, 1)
  }

  /** A truncated episode would have continued, so it counts as longer than one that terminated at the same step. */
  get #lengthsVary(): boolean {
    const counts = this.#counts
    return counts[SHORTEST_TERMINATED]! < Math.max(counts[LONGEST]!, counts[LONGEST_TRUNCATED]! + 1) || this.#truncationsVary
  }

  get #truncationsVary(): boolean {
    return this.#counts[CHANGES]! >= Math.max(VARYING.count, VARYING.share * this.#counts[EPISODES]!)
  }

  #truncated(finals: Float32Array, row: number, length: number): void {
    const counts = this.#counts
    const before = counts[LAST_TRUNCATED] || length
    counts[CHANGES]! += Number(length !== before)
    counts[LAST_TRUNCATED] = length
    counts[LONGEST_TRUNCATED] = Math.max(counts[LONGEST_TRUNCATED]!, length)
    if (this.#hasHinted) return
    const beyond = length === counts[LONGEST] ? this.#last.seeLast(finals, row * this.#width) : null
    if (length !== before && this.#truncationsVary) {
      this.#hasHinted = true
      this.#training.warn(
        `reports truncated at varying steps, such as ${before} and ${length}. Training takes a truncation for an interruption, and counts the rewards that would have followed. If these episodes end by failure or success, report terminated instead; otherwise the policy has little reason to avoid or seek that end.`,
        'truncations_vary',
      )
    } else if (beyond !== null)
      this.#training.warn(
        `reports truncated after ${length} steps, when element ${beyond} of its observation lies beyond all its other values, as a step counter does. Training assumes that the task continues, and extrapolates the value of that last observation. If nothing counts after this step, report terminated instead; otherwise leave the element out.`,
        'time_limit_observed',
      )
  }
}
