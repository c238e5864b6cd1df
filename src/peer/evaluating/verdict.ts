/** Conclusions from returns, as pure functions: whether a policy beats a baseline, and whether it is still improving. */
import { BEYOND_NOISE, LASTING, TREND } from './limits.ts'

export interface Sample {
  readonly mean: number
  /** The sample standard deviation. */
  readonly std: number
  readonly count: number
}

/** A mean return after `steps` environment steps. */
export interface Measured extends Sample {
  readonly steps: number
}

export function sampleOf(values: readonly number[]): Sample {
  const count = values.length
  const mean = values.reduce((sum, value) => sum + value, 0) / count
  return { count, mean, std: Math.sqrt(values.reduce((sum, value) => sum + (value - mean) * (value - mean), 0) / Math.max(1, count - 1)) }
}

function errorOf({ std, count }: Sample): number {
  return std / Math.sqrt(count)
}

/** The standard error of a sum or difference of independent terms with these `errors`. */
function combined(...errors: readonly number[]): number {
  return Math.sqrt(errors.reduce((sum, error) => sum + error * error, 0))
}

function isBeyond(difference: number, error: number, count: number): boolean {
  return count > 1 && difference > (BEYOND_NOISE.errors + BEYOND_NOISE.few / count) * error
}

/** Whether `own` is higher than `other` beyond noise, where the two were measured on different episodes. */
export function beats(own: Sample, other: Sample): boolean {
  return isBeyond(own.mean - other.mean, combined(errorOf(own), errorOf(other)), Math.min(own.count, other.count))
}

/** The same for returns of the same episodes in the same order, so that the luck of an episode cancels. */
export function beatsInPairs(own: readonly number[], other: readonly number[]): boolean {
  if (own.length !== other.length) return beats(sampleOf(own), sampleOf(other))
  const differences = sampleOf(own.map((value, i) => value - other[i]!))
  return isBeyond(differences.mean, errorOf(differences), differences.count)
}

/** The rise between the two spans of TREND, beyond the least that counts. `floor` is the return of a policy that has learned nothing. */
function riseOf(points: readonly Measured[], floor: number) {
  const steps = points.at(-1)?.steps ?? 0
  const span = (from: number, to: number) => {
    const inside = points.filter((point) => point.steps > from * steps && point.steps <= to * steps)
    return { ...sampleOf(inside.map(({ mean }) => mean)), error: combined(...inside.map(errorOf)) / inside.length }
  }
  const [early, late] = [span(TREND.early, TREND.late), span(TREND.late, 1)]
  return {
    rise: late.mean - early.mean - TREND.gain * Math.abs(late.mean - floor),
    error: combined(early.error, late.error),
    points: Math.min(early.count, late.count),
  }
}

/** Whether the return has risen lately, or null if there are too few points to say. */
export function isImproving(points: readonly Measured[], floor = points[0]?.mean ?? 0): boolean | null {
  const { rise, error, points: count } = riseOf(points, floor)
  return count === 0 ? null : rise > error
}

/** Whether the return has stopped rising. Unlike `!isImproving`, this needs evidence: noise counts against it. */
export function isPlateau(points: readonly Measured[], floor: number): boolean {
  const { rise, error, points: count } = riseOf(points, floor)
  return count >= TREND.points && rise + error / 2 <= 0
}

/** Whether there is a plateau now, and already was one when the run had made at most 1 / LASTING of its steps, with no rise in between. */
export function hasPlateauLasted(points: readonly Measured[], floor: number): boolean {
  if (!isPlateau(points, floor)) return false
  for (let count = points.length - 1; count > 0; count--) {
    const earlier = points.slice(0, count)
    if (isImproving(earlier, floor)) return false
    if (LASTING * earlier.at(-1)!.steps <= points.at(-1)!.steps && isPlateau(earlier, floor)) return true
  }
  return false
}
