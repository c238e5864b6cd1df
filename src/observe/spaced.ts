/**
 * A curve with a bounded number of points over any length of time. When it is full, the minimum gap between points doubles, and points that
 * are too close are dropped. The remaining points cover the whole time about evenly, even if the curve was assembled from parts with
 * different spacing.
 */
export class Spaced<T extends { readonly seconds: number }> {
  readonly #limit: number
  #points: T[] = []
  /** The minimum gap between points, in seconds. */
  #gap = 0

  /** `limit` is the largest number of points. */
  constructor(limit: number) {
    this.#limit = limit
  }

  get points(): readonly T[] {
    return this.#points
  }

  /** Whether a point at `seconds` would be kept. */
  wants(seconds: number): boolean {
    const last = this.#points.at(-1)
    return last === undefined || seconds - last.seconds >= this.#gap
  }

  add(point: T): void {
    if (!this.wants(point.seconds)) return
    while (this.#points.length >= this.#limit) this.#thin()
    this.#points.push(point)
  }

  #thin(): void {
    this.#gap = this.#gap === 0 ? this.#smallestGap() * SLACK : this.#gap * 2
    const kept: T[] = []
    for (const point of this.#points) {
      const last = kept.at(-1)
      if (last === undefined || point.seconds - last.seconds >= this.#gap) kept.push(point)
    }
    this.#points = kept
  }

  #smallestGap(): number {
    let least = Number.POSITIVE_INFINITY
    for (const [i, { seconds }] of this.#points.entries()) {
      const gap = seconds - (this.#points[i - 1]?.seconds ?? Number.NEGATIVE_INFINITY)
      if (gap > 0 && gap < least) least = gap
    }
    return Number.isFinite(least) ? least : 1
  }
}

/** The first minimum gap is this multiple of the smallest gap, so that every second point of an even series is dropped despite jitter. */
const SLACK = 1.5
