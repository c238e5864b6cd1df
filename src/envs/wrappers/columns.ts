/**
 * Statistics for each column of a table, in running moments that get one sample per observation. That sample has the number of rows, and
 * each column's sum and sum of squares. The means of these give the moments over all rows, however many each observation had.
 */
import type { Rows, Span } from './spans.ts'

/** Sums of squares are this exact, as a share of the squared mean. A smaller variance is rounding error. */
const ROUNDING = 1e-13
/**
 * The rounding error for an input outside a table, whose variance is computed more exactly. An input that alternates between two
 * neighbouring float32 values exceeds this limit, and so does not count as constant.
 */
const PLAIN_ROUNDING = 5e-16

/** Whether an input has had only one value. A column's variance is never below ROUNDING, and is rounded again in a saved policy. */
export function isConstant(mean: number, variance: number, isColumn = false): boolean {
  return variance <= (isColumn ? 2 * ROUNDING : PLAIN_ROUNDING) * mean * mean
}

/** The numbers that `spans` take in a sample of the moments. */
export function sampleSize(spans: readonly Span[]): number {
  return spans.reduce((sum, { size, rows }) => sum + (rows === undefined ? size : 1 + 2 * rows.columns), 0)
}

/** The floats from one row to the next. */
export function strideOf({ columns, isSequence }: Rows): number {
  return columns + Number(isSequence)
}

/** The rows of the table that begins at `values[from]`, without a Sequence's padding. */
export function presentRows(values: ArrayLike<number>, from: number, { most, columns, isSequence }: Rows): number {
  if (!isSequence) return most
  let count = 0
  while (count < most && values[from + count * (columns + 1) + columns] !== 0) count++
  return count
}

/** Writes the sample of the table at `values[from]` to `sample` from `to` on, and returns the index after it. */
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
 * Turns the `mean` and `variance` of the samples, in place, into those of the values. Each span's statistics then begin where its part of
 * the sample began: one for each element or, in a table, for each column.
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
