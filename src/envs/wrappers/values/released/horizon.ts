/** Reads the statistics that runs of version 0.4.0 keep of episodes that terminate at a fixed step. */
import type { ValueOffset } from '../../../../ports/policy.ts'
import type { Moments } from '../../moments.ts'

/**
 * The numbers that are kept for each episode: its length, the index of the observation element that counts the steps, that element's first
 * value, and its increase in each step.
 */
export const GUESSED_HORIZON_SIZE = 4

export function guessedHorizon({ mean: [length = 0, index = -1, start = 0, tick = 0] }: Moments): Pick<ValueOffset, 'length' | 'clock'> {
  // The index is a mean over episodes, so it is a whole number only if they all had their step counter in the same observation element.
  return { length, clock: Number.isInteger(index) && index >= 0 && tick !== 0 ? { index, start, tick } : null }
}
