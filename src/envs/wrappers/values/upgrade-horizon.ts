/**
 * Reads the third statistic of normaliseValues as early 0.4.0 kept it. A stored policy computes its values from that statistic. A learner
 * begins it anew (learn/upgrade-horizon.ts), because today's has a size that only the loaded environment tells.
 */
import type { ValueOffset } from '../../../ports/policy.ts'
import type { Moments } from '../moments.ts'

/**
 * The numbers that were kept for each episode: its length, the index of the observation element that counts the steps, that element's first
 * value, and its increase in each step. Today's size is a multiple of 3.
 */
export const STORED_HORIZON_SIZE = 4

/** Null if `horizon` has today's form. */
export function storedHorizon({ mean }: Moments): Pick<ValueOffset, 'length' | 'clock'> | null {
  if (mean.length !== STORED_HORIZON_SIZE) return null
  const [length = 0, index = -1, start = 0, tick = 0] = mean
  // The index is a mean over episodes, so it is a whole number only if they all had their step counter in the same observation element.
  return { length, clock: Number.isInteger(index) && index >= 0 && tick !== 0 ? { index, start, tick } : null }
}
