/**
 * Normalisation statistics for each column of a table, which is an observation part with one row per item. The running moments get one
 * sample per observation. That sample holds the number of rows, and each column's sum and sum of squares. The means of these samples give
 * each column's mean and variance over all rows, however many rows each observation had.
 */
import type { Rows, Span } from './spans.ts'

/**
 * The rounding error of a column's variance, which is computed from sums of squares, as a share of the squared mean. A smaller variance
 * cannot be told from 0.
 */
const ROUNDING = 1e-13
/**
 * The rounding error for an input outside a table, whose variance is computed more exactly. An input that alternates between two
 * neighbouring float32 values exceeds this limit, and so does not count as constant.
 */
const PLAIN_ROUNDING = 5e-16

/**
 * Whether an input has had only one value so far. A table column gets twice the tolerance, because `resolveColumns` never gives it a
 * variance below ROUNDING times its squared mean, and a saved policy rounds that variance again.
 */
export function isConstant(mean: number, variance: number, isColumn = false): boolean {
  return variance <= (isColumn ? 2 * ROUNDING : PLAIN_ROUNDING) * mean * mean
}

/**
 * The length of one sample of the running moments for these observation parts. A table takes one value for its row count and two per
 * column. Any other part takes one value per element.
 */
export function sampleSize(spans: readonly Span[]): number {
  return spans.reduce((sum, { size, rows }) => sum + (rows === undefined ? size : 1 + 2 * rows.columns), 0)
}

/** The number of floats from the start of one table row to the next, including a Sequence's presence flag. */
export function strideOf({ columns, isSequence }: Rows): number {
  return columns + Number(isSequence)
}

/** The number of rows in the table that begins at `values[from]`, not counting a Sequence's padding. */
export function presentRows(values: ArrayLike<number>, from: number, { most, columns, isSequence }: Rows): number {
  if (!isSequence) return most
  let count = 0
  while (count < most && values[from + count * (columns + 1) + columns] !== 0) count++
  return count
}

/**
 * Writes the row count, and each column's sum and sum of squares, of the table at `values[from]` to `sample` from index `to` on. Returns
 * the next free index.
 */
export function writeSums(values: Float32Array, from: number, rows: Rows, sample: Float64Array, to: number): number {
  const { columns } = rows
  const [count, stride] = [presentRows(values, from, rows), strideOf(rows)]
  sample[to++] = count
  for (let column = 0; column < columns; column++) {
    let sum = 0
    let squares = 0
    for (let at = from + column, i = 0; i < count; i++, at += stride) {
      sum += values[at]!
      squares += values[at]! * values[at]!
    }
    sample[to++] = sum
    sample[to++] = squares
  }
  return to
}

/**
 * Converts the `mean` and `variance` of the samples, in place, to those of the observed values. Each span's statistics then begin at the
 * index where its part of the sample began. There is one entry for each element or, in a table, for each column.
 */
export function resolveColumns(spans: readonly Span[], mean: Float64Array, variance: Float64Array): void {
  let at = 0
  for (const { size, rows } of spans) {
    if (rows === undefined) {
      at += size
      continue
    }
    const count = mean[at]!
    for (let column = 0; column < rows.columns; column++) {
      const middle = count > 0 ? mean[at + 1 + 2 * column]! / count : 0
      const square = count > 0 ? mean[at + 2 + 2 * column]! / count : 1
      variance[at + column] = Math.max(square - middle * middle, ROUNDING * middle * middle)
      mean[at + column] = middle
    }
    at += 1 + 2 * rows.columns
  }
}
