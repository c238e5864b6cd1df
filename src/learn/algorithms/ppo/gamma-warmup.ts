/**
 * Raises gamma gradually in a run with short episodes. The horizon 1 / (1 - gamma) starts at the mean episode length, and grows
 * geometrically to its full length. A horizon of many episodes harms a new policy in two ways. After a truncation, a value target is mostly
 * the critic's own estimate, whose errors the policy learns to exploit. And a failure costs nearly the same whenever it comes, so ending
 * the episode at once looks best. Episodes that all terminate at the same step have neither problem, and keep the full horizon. The horizon
 * never starts below the episode length, because tasks with late rewards would then fail.
 */
import { pow } from '../../../util/maths.ts'

/** The shortest horizon, in steps. */
const LEAST_HORIZON = 30

/** The gamma to use when the warm-up has made this `progress`, from 0 to 1. `episodeSteps` is the mean episode length. */
export function warmedGamma(gamma: number, episodeSteps: number, progress: number): number {
  const full = 1 / (1 - gamma)
  const first = Math.max(LEAST_HORIZON, episodeSteps)
  if (progress >= 1 || first >= full || gamma === 1) return gamma
  return 1 - 1 / (first * pow(full / first, progress))
}
