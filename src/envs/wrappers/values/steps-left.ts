/**
 * Estimates from an observation how many steps of its episode have passed. Only a trained policy's `value` method needs this. If all
 * episodes terminate at the same step, training subtracts a constant from every reward, and `value` must add that constant back for each
 * remaining step. Training never reads these statistics.
 *
 * The statistics are means of samples [length, width, t, then x, x t and x t^2 for each watched element x], where t is the step, so peers
 * merge them like any normaliser. The result is exact for a step counter and for a one-hot step, and a linear estimate for other encodings.
 */
import type { ValueOffset } from '../../../ports/policy.ts'
import type { Moments } from '../moments.ts'

const [LENGTH, WIDTH, STEP, FIRST_ELEMENT] = [0, 1, 2, 3]
const PER_ELEMENT = 3

/**
 * The most observation elements that are watched. In a longer observation, half this many at each end are watched, because a step counter
 * is usually put before or after the other values.
 */
const MOST_WATCHED = 256

/** An element is used to estimate the step only if it leaves less than this share of the step's variance unexplained. */
const MOST_UNEXPLAINED = 0.75

/** The relative error of sums in float64 over elements in float32. */
const ROUNDING = 1e-7

/** The indices of the watched elements, for an observation of `width` elements. */
export function watchedElements(width: number): Int32Array {
  const length = Math.min(width, MOST_WATCHED)
  return Int32Array.from({ length }, (_, i) => (i < length / 2 ? i : width - length + i))
}

export function sampleSize(width: number): number {
  return FIRST_ELEMENT + PER_ELEMENT * Math.min(width, MOST_WATCHED)
}

/** Writes the sample for an `observation` that came after `steps` steps of an episode of `length` steps. */
export function writeSample(sample: Float64Array, observation: Float32Array, watched: Int32Array, steps: number, length: number): void {
  sample[LENGTH] = length
  sample[WIDTH] = observation.length
  sample[STEP] = steps
  for (let i = 0, at = FIRST_ELEMENT; i < watched.length; i++, at += PER_ELEMENT) {
    const x = observation[watched[i]!]!
    sample[at] = x
    sample[at + 1] = x * steps
    sample[at + 2] = x * steps * steps
  }
}

export function horizonOf({ count, mean, m2 }: Moments): Pick<ValueOffset, 'length' | 'clock' | 'flags'> {
  const [step, stepVariance] = [mean[STEP]!, m2[STEP]! / count]
  const elements = Array.from(watchedElements(Math.round(mean[WIDTH]!)), (index, i) => {
    const at = FIRST_ELEMENT + PER_ELEMENT * i
    const [x, xt, xtt, variance] = [mean[at]!, mean[at + 1]!, mean[at + 2]!, m2[at]! / count]
    const covariance = xt - x * step
    const tick = variance / covariance
    const isFlag = variance > 0 && Math.abs(variance - x * (1 - x)) < ROUNDING * variance
    // Each error is the variance of the step that remains unexplained: around the regression line for `clock`, or among the observations
    // whose flag is set for `flag`.
    return {
      clock: { index, start: x - tick * step, tick },
      clockError: variance > 0 ? stepVariance - covariance / tick : Number.POSITIVE_INFINITY,
      flag: { index, steps: xt / x },
      flagError: isFlag ? xtt / x - (xt / x) * (xt / x) : Number.POSITIVE_INFINITY,
    }
  })
  const best = elements.reduce((a, b) => (b.clockError < a.clockError ? b : a))
  const error = Math.min(best.clockError, MOST_UNEXPLAINED * stepVariance)
  const flags = elements.filter(({ flagError }) => flagError < error).sort((a, b) => a.flagError - b.flagError)
  const clock = stepVariance > 0 && best.clockError === error ? best.clock : null
  return { length: mean[LENGTH]!, clock, ...(flags.length > 0 && { flags: flags.map(({ flag }) => flag) }) }
}
