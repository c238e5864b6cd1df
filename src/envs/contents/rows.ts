/**
 * Examines a two-dimensional part of the observations that random steps produce before a run starts (envs/rehearsal). The findings decide how
 * the network reads that part as a table of rows (learn/defaults/shapes.ts).
 */

import type { RowFindings } from '../contract/content-types.ts'
import { RunningMoments } from '../wrappers/moments.ts'

/**
 * The rows count as unlike each other if a column's standard deviation over all rows is more than this many times its standard deviation
 * over time within one row. Only rows whose value keeps changing are considered.
 */
const UNLIKE_FROM = 100

/** The fewest observations from which the spread of an element is meaningful. */
const LEAST_OBSERVATIONS = 16

/**
 * A row or column counts as shifted if shifting its previous values by one position brings them more than this many times nearer to its
 * current values, in squared distance.
 */
const MOVED_FROM = 10

/** The fewest values in a row or column that is tested for a shift. Shorter rows and columns would match by chance. */
const LEAST_LINE = 6

export class RowWatch {
  readonly #columns: number
  readonly #moments: RunningMoments
  readonly #last: Float32Array
  /** How often each element changed. */
  readonly #changes: Int32Array
  /**
   * Two pairs of counters, first for the columns and then for the rows: how often a column or row changed, and how often it shifted by one
   * position.
   */
  readonly #lines = [0, 1].map(() => ({ changed: 0, moved: 0 }))
  #count = 0

  constructor(size: number, columns: number) {
    this.#columns = columns
    this.#moments = new RunningMoments(size)
    this.#last = new Float32Array(size)
    this.#changes = new Int32Array(size)
  }

  get findings(): RowFindings {
    const isWindow = this.#lines.some(({ changed, moved }) => 2 * moved > changed)
    return { ...(this.#areUnlike && { hasUnlikeRows: true }), ...(isWindow && { isWindow }) }
  }

  /** Examines one observation of the part. `continues` is false for the first observation of an episode. */
  add(values: Float32Array, continues: boolean): void {
    const [columns, rows] = [this.#columns, values.length / this.#columns]
    if (continues) {
      for (let column = 0; column < columns; column++) this.#compare(values, column, columns, rows, this.#lines[0]!)
      for (let row = 0; row < rows; row++) this.#compare(values, row * columns, 1, columns, this.#lines[1]!)
    }
    this.#count++
    this.#moments.add(values, 1)
    for (let i = 0; i < values.length; i++) this.#changes[i]! += Number(values[i] !== this.#last[i])
    this.#last.set(values)
  }

  /**
   * Compares one row or column with its values in the previous observation, and updates `counts`. The row or column has `length` values,
   * `step` apart, from index `first` on. The differences between neighbouring values are compared, so that a sliding window of prices is
   * recognised even if the prices are relative to the newest.
   */
  #compare(values: Float32Array, first: number, step: number, length: number, counts: { changed: number; moved: number }): void {
    if (length < LEAST_LINE) return
    const rise = (of: Float32Array, i: number): number => of[first + (i + 1) * step]! - of[first + i * step]!
    const distance = (now: number, before: number): number => {
      let sum = 0
      for (let i = 0; i < length - 2; i++) {
        const apart = rise(values, i + now) - rise(this.#last, i + before)
        sum += apart * apart
      }
      return sum
    }
    const still = (distance(0, 0) + distance(1, 1)) / 2
    counts.changed += Number(still > 0)
    counts.moved += Number(still > MOVED_FROM * Math.min(distance(0, 1), distance(1, 0)))
  }

  get #areUnlike(): boolean {
    const [columns, { mean, m2 }] = [this.#columns, this.#moments.own()]
    const rows = mean.length / columns
    for (let column = 0; column < columns && this.#count >= LEAST_OBSERVATIONS; column++) {
      let [middle, overall, least] = [0, 0, Number.POSITIVE_INFINITY]
      for (let at = column; at < mean.length; at += columns) middle += mean[at]! / rows
      for (let at = column; at < mean.length; at += columns) {
        const variance = m2[at]! / this.#count
        overall += (variance + (mean[at]! - middle) * (mean[at]! - middle)) / rows
        if (2 * this.#changes[at]! > this.#count) least = Math.min(least, variance)
      }
      if (overall > UNLIKE_FROM * UNLIKE_FROM * least) return true
    }
    return false
  }
}
