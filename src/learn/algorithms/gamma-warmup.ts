/**
 * Raises gamma gradually: the horizon 1 / (1 - gamma) grows geometrically from a first length to its full one. A long horizon harms a new
 * policy in two ways. A value target is mostly the critic's own estimate, whose errors the policy learns to exploit. And a failure costs
 * nearly the same whenever it comes, so the policy either ends the episode at once or never risks a move.
 */
import { pow } from '../../util/maths.ts'

/** The gamma to use when the warm-up has made this `progress`, from 0 to 1. `firstHorizon` is in steps. */
export function warmedGamma(gamma: number, firstHorizon: number, progress: number): number {
  const full = 1 / (1 - gamma)
  if (progress >= 1 || firstHorizon >= full || gamma === 1) return gamma
  return 1 - 1 / (firstHorizon * pow(full / firstHorizon, progress))
}
