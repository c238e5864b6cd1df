/**
 * A gamma that rises during a run of short, truncated episodes. Where the horizon 1 / (1 - gamma) spans many such episodes, a value target
 * is mostly the critic's own guess at a final observation, and the policy learns to exploit the errors of that guess. So the horizon starts
 * at the length of an episode, and grows geometrically to its full length.
 */
import { pow } from '../../../util/maths.ts'

/** The shortest horizon, in steps. */
const LEAST_HORIZON = 30

/** `progress` runs from 0 to 1 during the warm-up. */
export function warmedGamma(gamma: number, stepsPerTruncation: number, progress: number): number {
  const full = 1 / (1 - gamma)
  const first = Math.max(LEAST_HORIZON, stepsPerTruncation)
  if (progress >= 1 || first >= full || gamma === 1) return gamma
  return 1 - 1 / (first * pow(full / first, progress))
}
