/** Sums and means of numbers, which are added from first to last in double precision. */

export function sumOf(values: ArrayLike<number>): number {
  let sum = 0
  for (let i = 0; i < values.length; i++) sum += values[i]!
  return sum
}

/** The arithmetic mean, or NaN if there are no values. */
export function meanOf(values: ArrayLike<number>): number {
  return sumOf(values) / values.length
}
