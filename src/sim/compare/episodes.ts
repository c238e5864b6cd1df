/**
 * Decides whether the episodes of two settings show the lead of the first. The test over seeds (ranking.ts) cannot: runs that have all
 * missed a rare loss agree perfectly.
 */
import { meanOf } from '../../util/numbers.ts'
import { episodesNeeded, intervalOf, LEAST_EPISODES, sampleOf } from '../../util/statistics.ts'
import { MAX_EPISODES, UNSEEN_LOSSES } from './limits.ts'

/** The returns of two policies in the same episodes. Either list may be the longer one. */
export type Paired = readonly [first: readonly number[], other: readonly number[]]

/** The episodes that each run should play, or null if those of `pairs`, one pair for each seed, show the lead. */
export function episodesWanted(pairs: readonly Paired[]): number | null {
  const gains = pairs.flatMap(gainsOf)
  if (gains.length < LEAST_EPISODES) return Math.ceil(LEAST_EPISODES / pairs.length)
  const needed = episodesNeeded(gains)
  // The interval of skewed gains is too narrow, so the lead must also survive further episodes like its worst one.
  const worst = gains.reduce((least, gain) => Math.min(least, gain))
  const unseen = Array<number>(gains.length < needed ? UNSEEN_LOSSES : 0).fill(worst)
  if (intervalOf(sampleOf([...gains, ...unseen]))![0] > 0) return null
  return Math.min(MAX_EPISODES, Math.ceil(Math.max(needed, 2 * gains.length) / pairs.length))
}

/** Whether the other policy has the higher mean return in the episodes that both have played. */
export function isReversed(pair: Paired): boolean {
  return meanOf(gainsOf(pair)) < 0
}

function gainsOf([first, other]: Paired): number[] {
  return first.slice(0, other.length).map((value, episode) => value - other[episode]!)
}
