/**
 * Adapts the averaging period to how far the replicas are apart. The measure is the relative consensus distance: the replicas' root mean
 * square distance from their mean, relative to the size of that mean. It is taken just before an averaging step, and grows with the period.
 * Below the target distance, rounds become less frequent, which saves bandwidth; above it, they become more frequent. Beyond the danger
 * level, learning suffers. Each algorithm's definition gives both levels.
 */

import { findAlgorithm } from '../learn/algorithms/registry.ts'
import type { ConsensusLevels } from '../ports/learner.ts'
import { pow } from '../util/maths.ts'
import { CONTROL_GAIN, CONTROL_MAX_STEP, OTHER_CONSENSUS_LEVELS } from './limits.ts'

export interface PeriodBounds {
  /** The minimum and maximum number of updates between rounds. */
  readonly least: number
  readonly most: number
}

/** This algorithm's target for the relative consensus distance, and the level at which learning starts to suffer. */
export function consensusLevels(algorithm: string): ConsensusLevels {
  return findAlgorithm(algorithm)?.consensus ?? OTHER_CONSENSUS_LEVELS
}

/**
 * Returns period (target / distance)^CONTROL_GAIN, limited to a change by a factor of CONTROL_MAX_STEP and to `bounds`. The result is not
 * rounded, so that small corrections accumulate; the caller rounds it. A distance that is 0 or not finite leaves the period unchanged.
 */
export function nextPeriod(period: number, distance: number, target: number, bounds: PeriodBounds): number {
  if (!(distance > 0) || !Number.isFinite(distance)) return period
  const step = pow(target / distance, CONTROL_GAIN)
  const limited = Math.min(CONTROL_MAX_STEP, Math.max(1 / CONTROL_MAX_STEP, step))
  return Math.min(bounds.most, Math.max(bounds.least, period * limited))
}
