/** Conclusions from a learning curve, as pure functions: whether the return is still rising, and whether it has reached a plateau. */

import { errorOf, type Sample, sampleOf } from '../../util/statistics.ts'
import { FLAT, LASTING, RISING, TREND } from './limits.ts'
import { combined } from './verdict.ts'

/** A mean return after `steps` environment steps. The points of a curve share no episodes. */
export interface Measured extends Sample {
  readonly steps: number
}

/**
 * Statistics of the points between the fractions `from` and `to` of the run's steps. `error` is the standard error of their mean due to the
 * variance between episodes.
 */
function spanOf(points: readonly Measured[], from: number, to: number): Sample & { readonly error: number } {
  const steps = points.at(-1)?.steps ?? 0
  const inside = points.filter((point) => point.steps > from * steps && point.steps <= to * steps)
  return { ...sampleOf(inside.map(({ mean }) => mean)), error: combined(...inside.map(errorOf)) / inside.length }
}

/**
 * The rise in mean return from the earlier to the later span that TREND defines, minus the smallest rise that counts as progress. `floor`
 * is the return of a policy that has learned nothing.
 */
function riseOf(points: readonly Measured[], floor: number): { rise: number; error: number; count: number } {
  const [early, late] = [spanOf(points, TREND.early, TREND.late), spanOf(points, TREND.late, 1)]
  return {
    rise: late.mean - early.mean - TREND.gain * Math.abs(late.mean - floor),
    error: combined(early.error, late.error),
    count: Math.min(early.count, late.count),
  }
}

/**
 * Whether the return has risen lately. A policy that only wanders falls as far as it rises, so the rise must also exceed the curve's
 * deepest fall.
 */
export function isImproving(points: readonly Measured[], floor = points[0]?.mean ?? 0): boolean {
  const { rise, error, count } = riseOf(points, floor)
  const spans = Array.from({ length: RISING.spans }, (_, i) => spanOf(points, i / RISING.spans, (i + 1) / RISING.spans))
  const means = spans.flatMap((span) => (span.count > 0 ? span.mean : []))
  const fall = Math.max(...means.map((mean, i) => mean - Math.min(...means.slice(i))))
  return count > 0 && means.length >= RISING.leastSpans && rise > Math.max(RISING.errors * error, RISING.falls * fall)
}

/**
 * Whether the return was already at its final level while the learning rate was high, which it was for the first `highSteps` steps.
 * Annealing flattens any curve, so a flat end alone shows nothing. The result is false if the curve is too noisy to tell, or never rose
 * above `floor`.
 */
export function wasFlat(points: readonly Measured[], highSteps: number, floor = points[0]?.mean ?? 0): boolean {
  const high = Math.min(1, highSteps / (points.at(-1)?.steps ?? 1))
  const early = spanOf(points, TREND.early * high, TREND.late * high)
  return [spanOf(points, TREND.late * high, high), spanOf(points, TREND.late, 1)].every(
    ({ count, mean, error }) =>
      count * early.count > 0 && Math.abs(mean - early.mean) + combined(early.error, error) < FLAT.gain * (mean - floor),
  )
}

/** Whether the return has stopped rising. The result is false if there are too few points, or they are too noisy to rule out a rise. */
export function isPlateau(points: readonly Measured[], floor: number): boolean {
  const { rise, error, count } = riseOf(points, floor)
  return count >= TREND.points && rise + error / 2 <= 0
}

/** Whether there is a plateau now, and already was one when the run had made at most 1 / LASTING of its steps, with no rise in between. */
export function hasPlateauLasted(points: readonly Measured[], floor: number): boolean {
  if (!isPlateau(points, floor)) return false
  for (let count = points.length - 1; count > 0; count--) {
    const earlier = points.slice(0, count)
    const { rise, error } = riseOf(earlier, floor)
    if (rise > error) return false
    if (LASTING * earlier.at(-1)!.steps <= points.at(-1)!.steps && isPlateau(earlier, floor)) return true
  }
  return false
}
