/**
 * A gamma that rises during a run of short episodes. The horizon 1 / (1 - gamma) starts at the mean length of an episode, and grows
 * geometrically to its full length. A horizon of many episodes harms a new policy in two ways. After a truncation, a value target is mostly
 * the critic's own guess, whose errors the policy learns to exploit. And a failure costs nearly the same whenever it comes, so quitting at
 * once looks best. Episodes that all terminate at one step have neither problem, and keep the full horizon.
 * A start below the length of an episode would make tasks with late rewards fail.
 */
import { pow } from '../../../util/maths.ts'

/** The shortest horizon, in steps. */
const LEAST_HORIZON = 30

/** `progress` runs from 0 to 1 during the warm-up. */
export function warmedGamma(gamma: number, episodeSteps: number, progress: number): number {
  const full = 1 / (1 - gamma)
  const first = Math.max(LEAST_HORIZON, episodeSteps)
  if (progress >= 1 || first >= full || gamma === 1) return gamma
  return 1 - 1 / (first * pow(full / first, progress))
}
