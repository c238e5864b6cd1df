/**
 * Schedules over the environment steps behind a replica. After `horizonSteps` they keep their final value, so a run never stops learning.
 */

/** Linear from `initial` at step 0 to `final` at `horizonSteps`, then constant. */
export function linearSchedule(initial: number, final: number, horizonSteps: number, step: number): number {
  if (step >= horizonSteps) return final
  return initial + (final - initial) * (step / horizonSteps)
}

/** The least share of one peer's learning rate that a swarm keeps. Most presets end at a tenth, so it only holds up those that end near 0. */
const LEAST_SWARM_RATE = 0.1

/**
 * The learning rate of peers that take common steps, after `step` of all of them. `factor` raises its start only: at the end their steps, which add
 * up, are no noisier than one peer's. N peers are there N times sooner but have not always learned as much, so the rate does not vanish before it would
 * after this peer's `ownStep`.
 */
export function swarmSchedule(initial: number, final: number, horizonSteps: number, step: number, ownStep: number, factor: number): number {
  const least = LEAST_SWARM_RATE * linearSchedule(initial, final, horizonSteps, ownStep)
  return Math.max(least, linearSchedule(factor * initial, final, horizonSteps, step))
}
