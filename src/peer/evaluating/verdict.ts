/** Significance tests for whether one policy has higher returns than another, as pure functions. */
import { errorOf, type Sample, sampleOf } from '../../util/statistics.ts'
import { BEYOND_NOISE, EPISODES } from './limits.ts'

/** The standard error of a sum or difference of independent terms with these `errors`. */
export function combined(...errors: readonly number[]): number {
  return Math.sqrt(errors.reduce((sum, error) => sum + error * error, 0))
}

function isBeyond(difference: number, error: number, count: number): boolean {
  return count > 1 && difference > (BEYOND_NOISE.errors + BEYOND_NOISE.few / (count - 1)) * error
}

/** An unpaired test of whether the mean of `own` is significantly above that of `other`, for samples from different episodes. */
export function beats(own: Sample, other: Sample): boolean {
  return isBeyond(own.mean - other.mean, combined(errorOf(own), errorOf(other)), Math.min(own.count, other.count))
}

/**
 * A paired test of whether the mean of `gains` is significantly above 0. Each gain is the difference between two policies' returns in the
 * same episode. The worst loss or tie counts twice, because a small sample tends to miss rare losses.
 */
export function isGain(gains: readonly number[]): boolean {
  const worst = gains.reduce((least, gain) => Math.min(least, gain), Number.POSITIVE_INFINITY)
  const sample = sampleOf(worst > 0 ? gains : [...gains, worst])
  return gains.length >= EPISODES.least && isBeyond(sample.mean, errorOf(sample), sample.count)
}
