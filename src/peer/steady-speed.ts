/**
 * The speed that is shown to people. Steps arrive in batches, so a short interval holds a batch more or less, and its rate jumps although
 * the speed is steady. This file averages the intervals since the speed last changed markedly.
 */
import { STEADY_SPEED_FACTOR, STEADY_SPEED_MS } from './limits.ts'

/** The steps that were `made` between two readings of the step count, and the time between those readings. */
export interface Interval {
  readonly made: number
  readonly tookMs: number
}

/** The intervals to average once `latest` has ended, oldest first. */
export function steadyIntervals(earlier: readonly Interval[], latest: Interval): readonly Interval[] {
  const ratio = meanSpeed([latest]) / meanSpeed(earlier)
  if (!(ratio <= STEADY_SPEED_FACTOR && ratio >= 1 / STEADY_SPEED_FACTOR)) return [latest]
  const kept = [...earlier, latest]
  while (totalMs(kept.slice(1)) >= STEADY_SPEED_MS) kept.shift()
  return kept
}

/** The steps per second over `intervals`, or null if there are none or no step has come for longer (`idleMs`) than any of them took. */
export function steadySpeed(intervals: readonly Interval[], idleMs: number): number | null {
  return intervals.some(({ tookMs }) => tookMs >= idleMs) ? meanSpeed(intervals) : null
}

function meanSpeed(intervals: readonly Interval[]): number {
  return (1_000 * intervals.reduce((sum, { made }) => sum + made, 0)) / totalMs(intervals)
}

function totalMs(intervals: readonly Interval[]): number {
  return intervals.reduce((sum, { tookMs }) => sum + tookMs, 0)
}
