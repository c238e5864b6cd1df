/**
 * Divides a rollout among shards in proportion to their speeds, so that a fast core does not wait for a slow one. Each shard gets its own
 * fragment length (steps per environment). A new length makes a shard allocate new buffers, so the division changes only for a clear gain.
 */
import { SLOW_FRAGMENT_SHARE } from '../sizes/sizes.ts'

/** The weight of the newest iteration in a shard's mean time. */
const NEWEST_WEIGHT = 0.15
/**
 * An iteration's time counts as differing from a shard's mean time by at most this fraction, so that one stall does not make the shard look
 * slow.
 */
const MOST_CHANGE = 0.4
/** The division changes if an iteration would become faster by this factor. */
const LEAST_GAIN = 1.08

export class Balance {
  /** `#times` has each shard's time per step, and `#factors` its fragment length, both as multiples of the mean over the shards. */
  #times: readonly number[] = []
  #factors: readonly number[] = []

  /** `stepMs` has each shard's working time for a step in the last iteration, or NaN for a shard that did not take part. */
  observe(stepMs: readonly number[]): void {
    if (stepMs.length !== this.#times.length) this.#times = this.#factors = stepMs.map(() => 1)
    if (!stepMs.every((ms) => ms > 0)) return
    const change = (ratio: number): number => NEWEST_WEIGHT * Math.max(-MOST_CHANGE, Math.min(MOST_CHANGE, ratio - 1))
    const times = relative(stepMs).map((time, i) => this.#times[i]! * (1 + change(time / this.#times[i]!)))
    const ideal = relative(times.map((time) => 1 / time))
    const damping = Math.min(1, (1 - SLOW_FRAGMENT_SHARE) / Math.max(...ideal.map((factor) => Math.abs(1 - factor))))
    const next = ideal.map((factor) => 1 + damping * (factor - 1))
    const slowest = (factors: readonly number[]): number => Math.max(...factors.map((factor, i) => factor * times[i]!))
    if (slowest(this.#factors) > LEAST_GAIN * slowest(next)) this.#factors = next
    this.#times = times
  }

  /** The fragment length of each of `shards` shards. The lengths average to `fragment`, and differ from it by whole steps. */
  fragments(fragment: number, shards: number): number[] {
    let surplus = 0
    return Array.from({ length: shards }, (_, i) => {
      const before = Math.round(surplus)
      if (shards === this.#factors.length) surplus += (this.#factors[i]! - 1) * Math.floor(Math.max(0, fragment - 2))
      return fragment + Math.round(surplus) - before
    })
  }
}

function relative(values: readonly number[]): number[] {
  const mean = values.reduce((sum, value) => sum + value, 0) / values.length
  return values.map((value) => value / mean)
}
