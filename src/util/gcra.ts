/**
 * Rate limiting by the generic cell rate algorithm, which needs one number per key and no timer. Rejected units are not counted, so a flood
 * does not lengthen its own wait. Times are monotonic milliseconds. [ITU-T I.371, annex A; the Ethereum client Lodestar limits requests in
 * the same way]
 */
import { setLatest } from './latest.ts'

export interface Rate {
  /** The sustained rate, in units per second. */
  readonly perSecond: number
  /** The units that are allowed at once after an idle period. */
  readonly burst: number
}

/** A single rate limit. */
export class Gcra {
  readonly #emissionMs: number
  readonly #toleranceMs: number
  /** Theoretical arrival time: when the next unit would come if all came evenly. */
  #arrivalMs = Number.NEGATIVE_INFINITY

  constructor({ perSecond, burst }: Rate) {
    this.#emissionMs = 1_000 / perSecond
    this.#toleranceMs = burst * this.#emissionMs
  }

  /** If `units` more are within the limit, counts them and returns 0. Otherwise returns the milliseconds until they would be. */
  take(nowMs: number, units = 1): number {
    const waitMs = this.waitMs(nowMs, units)
    if (waitMs === 0) this.spend(nowMs, units)
    return waitMs
  }

  /** The milliseconds until `units` more are within the limit. Nothing is counted. */
  waitMs(nowMs: number, units = 1): number {
    const waitMs = this.#after(nowMs, units) - nowMs - this.#toleranceMs
    // A wait that is only rounding error counts as 0, or the caller could wait forever.
    return waitMs > 1e-6 ? waitMs : 0
  }

  /** Counts `units` even if they exceed the limit, as for messages that this peer has already sent. */
  spend(nowMs: number, units = 1): void {
    this.#arrivalMs = this.#after(nowMs, units)
  }

  /** Whether the limit has fully recovered from all earlier units. */
  isIdle(nowMs: number): boolean {
    return this.#arrivalMs <= nowMs
  }

  #after(nowMs: number, units: number): number {
    return Math.max(this.#arrivalMs, nowMs) + units * this.#emissionMs
  }
}

/**
 * A separate rate limit for each of at most `maxKeys` keys. Beyond that, idle keys are forgotten first, and then the least recently used.
 */
export class KeyedGcra {
  readonly #rate: Rate
  readonly #maxKeys: number
  readonly #byKey = new Map<string, Gcra>()

  constructor(rate: Rate, maxKeys: number) {
    this.#rate = rate
    this.#maxKeys = maxKeys
  }

  take(key: string, nowMs: number, units = 1): number {
    const limit = this.#byKey.get(key) ?? new Gcra(this.#rate)
    if (!this.#byKey.has(key) && this.#byKey.size >= this.#maxKeys)
      for (const [other, otherLimit] of this.#byKey) if (otherLimit.isIdle(nowMs)) this.#byKey.delete(other)
    setLatest(this.#byKey, key, limit, this.#maxKeys)
    return limit.take(nowMs, units)
  }

  get size(): number {
    return this.#byKey.size
  }
}
