/**
 * Schedules run from step 0 to `horizonSteps`, and then keep their final value. A run that ends at a time, or has no end, is mapped onto
 * those steps.
 */
import type { Horizon } from '../../ports/learner-settings.ts'

/** Linear from `initial` at step 0 to `final` at `horizonSteps`, then constant. */
export function linearSchedule(initial: number, final: number, horizonSteps: number, step: number): number {
  if (step >= horizonSteps) return final
  return initial + (final - initial) * (step / horizonSteps)
}

/** The schedules' position, in steps, after `steps` environment steps and `runMs` of the run's time. */
export function schedulePosition(
  { horizonSteps, horizonCounts, horizonSeconds, horizonOpen }: Horizon,
  steps: number,
  runMs: number,
): number {
  if (horizonOpen) return openPosition(horizonSteps, steps)
  if (horizonSeconds === undefined) return steps
  return Math.max(horizonCounts === undefined ? 0 : steps, Math.floor((horizonSteps * runMs) / (1_000 * horizonSeconds)))
}

/**
 * The schedules' position in a run without an end. It equals `steps` for the first half of `horizonSteps`. From there, starting with the
 * same slope, the remaining part of a schedule falls as the inverse square root of the steps: to 29 % at `horizonSteps`, 8 % at ten times
 * as many, and 2.5 % at a hundred times.
 */
export function openPosition(horizonSteps: number, steps: number): number {
  if (2 * steps <= horizonSteps) return steps
  return horizonSteps * (1 - 0.5 / Math.sqrt((4 * steps) / horizonSteps - 1))
}
