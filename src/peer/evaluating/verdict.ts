/** Whether one policy returns more than another beyond noise, as pure functions. */
import { BEYOND_NOISE, EPISODES } from './limits.ts'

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

/** The standard error of a sum or difference of independent terms with these `errors`. */
export function combined(...errors: readonly number[]): number {
  return Math.sqrt(errors.reduce((sum, error) => sum + error * error, 0))
}

function isBeyond(difference: number, error: number, count: number): boolean {
  return count > 1 && difference > (BEYOND_NOISE.errors + BEYOND_NOISE.few / (count - 1)) * error
}

/** Whether `own` is higher than `other` beyond noise, where the two were measured on different episodes. */
export function beats(own: Sample, other: Sample): boolean {
  return isBeyond(own.mean - other.mean, combined(errorOf(own), errorOf(other)), Math.min(own.count, other.count))
}

/**
 * Whether the mean of `gains`, one for each episode that two players shared, is above 0 beyond noise. The worst loss or tie counts twice,
 * because a small sample tends to lack its share of rare losses.
 */
export function isGain(gains: readonly number[]): boolean {
  const worst = gains.reduce((least, gain) => Math.min(least, gain), Number.POSITIVE_INFINITY)
  const sample = sampleOf(worst > 0 ? gains : [...gains, worst])
  return gains.length >= EPISODES.least && isBeyond(sample.mean, errorOf(sample), sample.count)
}
