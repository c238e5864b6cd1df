/** Compares two players in one episode. */
import type { Outcome } from '../../ports/evaluator.ts'

/**
 * The return of `ours` minus that of `theirs`. If an episode was cut, its remaining rewards are assumed to have the sign of its return so
 * far, and a positive difference counts only if they could not reverse it. A policy is thus not beaten merely because its reward comes at
 * the end of a long episode. A broken episode never gains.
 */
export function certainGain(ours: Outcome, theirs: Outcome): number {
  const mayBeUndone = ours.isBroken || (ours.isCut && ours.value <= 0) || (theirs.isCut && theirs.value >= 0)
  return Math.min(ours.value - theirs.value, mayBeUndone ? 0 : Number.POSITIVE_INFINITY)
}
