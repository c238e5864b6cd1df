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

/** The 95 % confidence interval of the mean, by Student's t. Null for fewer than two values. */
export function intervalOf(sample: Sample): readonly [low: number, high: number] | null {
  if (sample.count < 2) return null
  const margin = studentQuantile(sample.count - 1) * errorOf(sample)
  return [sample.mean - margin, sample.mean + margin]
}

/** An outcome that comes in 3 % of the episodes is among this many of them in 95 % of the cases. Fewer say nothing about rare losses. */
export const LEAST_EPISODES = 100

/** Student's interval needs this many values for each unit of their squared skewness. [Cochran 1977, "Sampling Techniques", 2.15] */
const EPISODES_PER_SKEW = 25

/** The number of episodes from which the interval of the mean of such `returns` can be trusted. Rare, far outcomes raise it. */
export function episodesNeeded(returns: readonly number[]): number {
  const { mean, std, count } = sampleOf(returns)
  // Equal returns can differ from their mean by its rounding.
  if (returns.every((value) => value === returns[0])) return LEAST_EPISODES
  const skewness = returns.reduce((sum, value) => sum + ((value - mean) / std) ** 3, 0) / count
  return Math.max(LEAST_EPISODES, Math.ceil(EPISODES_PER_SKEW * skewness ** 2))
}
