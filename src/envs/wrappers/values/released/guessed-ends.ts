/**
 * Interprets the ends of episodes as runs of version 0.4.0 do. A truncation at the time limit becomes a termination if the observation has
 * a step counter, and only terminations count when deciding whether episode lengths vary. New runs use ../ends.ts.
 */
import { wasIdle } from '../../../agents/team-rows.ts'
import type { VectorBuffers, VectorEnvironment } from '../../../types.ts'
import type { RunningMoments } from '../../moments.ts'
import type { EpisodeEnds } from '../ends.ts'
import { ClockSearch } from './clock.ts'

/** An observation with more elements than this counts as an image, and is not searched for a step counter. */
const MAX_CLOCKED_VALUES = 1_024

/** Indices into `#lengths`, which holds episode lengths in steps. */
const [LONGEST, SHORTEST_TERMINATED, TIME_LIMIT] = [0, 1, 2]

export class GuessedEnds implements EpisodeEnds {
  readonly memory: EpisodeEnds['memory']
  readonly #inner: VectorEnvironment
  readonly #horizon: RunningMoments
  readonly #clock: ClockSearch
  readonly #width: number
  readonly #lengths = Float64Array.of(0, Number.POSITIVE_INFINITY, 0)

  constructor(inner: VectorEnvironment, horizon: RunningMoments) {
    this.#inner = inner
    this.#horizon = horizon
    this.#width = inner.observationSpace.low.length
    this.#clock = new ClockSearch(this.#width <= MAX_CLOCKED_VALUES ? this.#width : 0)
    this.memory = [this.#lengths, ...this.#clock.memory]
  }

  /** A crash of the environment also truncates an episode, so a length counts as the time limit only from its second occurrence. */
  measure({ terminated, truncated }: VectorBuffers, elapsed: Int32Array): boolean {
    const lengths = this.#lengths
    const limit = lengths[TIME_LIMIT]!
    const { team } = this.#inner
    for (let row = 0; row < terminated.length; row++) {
      if (wasIdle(team, row)) continue
      const length = elapsed[row]!
      if (length > lengths[LONGEST]!) lengths[LONGEST] = length
      if (truncated[row] === 1) {
        lengths[TIME_LIMIT] = Math.max(lengths[TIME_LIMIT]!, length)
        if (length === limit && length === lengths[LONGEST] && this.#clock.found !== null) [terminated[row], truncated[row]] = [1, 0]
      }
      if (team?.absent[row] === 1) lengths[SHORTEST_TERMINATED] = 0
      else if (terminated[row] === 1) lengths[SHORTEST_TERMINATED] = Math.min(lengths[SHORTEST_TERMINATED]!, length)
    }
    return lengths[SHORTEST_TERMINATED]! < lengths[LONGEST]!
  }

  see(observations: Float32Array, row: number, steps: number): void {
    this.#clock.see(observations, row * this.#width, steps)
  }

  terminatedOnTime(length: number): void {
    const { index = -1, start = 0, tick = 0 } = this.#clock.found ?? {}
    this.#horizon.add(Float64Array.of(length, index, start, tick), 1)
  }
}
