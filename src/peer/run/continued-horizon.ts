/**
 * A run that is continued with a larger budget gets the schedules that it would have had with that budget from its start. The manifest
 * keeps the first horizon.
 */
import type { Horizon, RunBudget } from '../../ports/learner-settings.ts'
import { horizonAtEnd, secondsOf } from '../../settings/horizon.ts'
import type { Until } from '../../settings/settings.ts'
import { hasGoal } from '../../settings/until.ts'

/** Undefined if the manifest's horizon `stated` cannot have come from a budget. `until` is the creator's. */
export function budgetOf(stated: Horizon, until: Until): RunBudget | undefined {
  const { horizonSteps, horizonCounts, horizonSeconds } = stated
  if (horizonCounts === undefined && horizonSeconds === undefined) return undefined
  const limits = until.kind === 'forever' || hasGoal(until) ? undefined : until
  const end = horizonAtEnd(limits, {})
  // Only a run whose first budget was a time keeps a clock.
  const seconds = horizonSeconds !== undefined && limits?.minutes !== undefined ? secondsOf(limits.minutes) : undefined
  const isStated = seconds === horizonSeconds && (horizonCounts === undefined || end?.horizonSteps === horizonSteps)
  return { isStated, horizon: seconds === undefined ? (end ?? null) : { horizonSteps, ...end, horizonSeconds: seconds } }
}
