/**
 * A sparkline draws the curve of a whole run in a few characters and in constant memory. When the line is full, every second point is
 * dropped, and later points are taken half as often.
 */
const LEVELS = '▁▂▃▄▅▆▇█'

export class Sparkline {
  readonly #width: number
  readonly #points: number[] = []
  /** Only one in this many values is kept as a point. */
  #stride = 1
  #seen = 0

  /** `width` is the largest number of characters, and must be even. */
  constructor(width: number) {
    this.#width = width
  }

  add(value: number): void {
    if (this.#seen++ % this.#stride !== 0) return
    if (this.#points.length === this.#width) {
      for (let i = 0; i < this.#width / 2; i++) this.#points[i] = this.#points[2 * i]!
      this.#points.length = this.#width / 2
      this.#stride *= 2
    }
    this.#points.push(value)
  }

  /**
   * Draws the curve, scaled from its lowest to its highest value. A flat curve is drawn at middle height, and no values give an empty
   * string.
   */
  toString(): string {
    return sparkline(this.#points)
  }
}

export function sparkline(values: readonly number[]): string {
  const low = Math.min(...values)
  const span = Math.max(...values) - low
  return values.map((value) => LEVELS[span > 0 ? Math.min(7, Math.floor(((value - low) / span) * 8)) : 3]).join('')
}
