/** The mean of a sample, and how uncertain it is. */

export interface Sample {
  readonly mean: number
  /** The sample standard deviation. */
  readonly std: number
  readonly count: number
}

export function sampleOf(values: readonly number[]): Sample {
  const count = values.length
  const mean = values.reduce((sum, value) => sum + value, 0) / count
  return { count, mean, std: Math.sqrt(values.reduce((sum, value) => sum + (value - mean) * (value - mean), 0) / Math.max(1, count - 1)) }
}

export function errorOf({ std, count }: Sample): number {
  return std / Math.sqrt(count)
}

/** The 97.5 % quantiles of Student's t for 1 to 5 degrees of freedom. */
const STUDENT = [12.706, 4.303, 3.182, 2.776, 2.571]

/** The 97.5 % quantile of Student's t. Beyond the table, it uses the first terms of a series. [Abramowitz and Stegun 1964, 26.7.5] */
export function studentQuantile(freedom: number): number {
  return STUDENT[freedom - 1] ?? 1.96 + 2.372 / freedom + 2.823 / (freedom * freedom)
}
