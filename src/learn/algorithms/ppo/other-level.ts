/** Tells from the statistics of observations whether a gossip peer plays another level of the task than most other peers. */
import type { Moments } from '../../../envs/wrappers/moments.ts'

/** How many of this peer's standard deviations the others' mean of an input must lie from this peer's mean. */
const DEVIATIONS = 5

/** An input may be constant within each episode, so its variance is known only after this many episodes. */
const LEAST_EPISODES = 8

/** Means that differ by less than this fraction are equal. Pooling the statistics of a constant input may round its mean. */
const ROUNDING = 1e-9

/**
 * Whether some input tells this peer's observations (`own`), from its `episodes` finished episodes, from most of the `others`'. The others'
 * variance counts too, so that a rare value which this peer has not seen yet is no difference.
 */
export function playsOtherLevel(own: Moments, others: Moments, episodes: number): boolean {
  if (episodes < LEAST_EPISODES) return false
  return own.mean.some((mean, i) => {
    const spread = Math.sqrt((DEVIATIONS * DEVIATIONS * own.m2[i]!) / own.count + others.m2[i]! / others.count)
    return Math.abs(mean - others.mean[i]!) > spread + ROUNDING * Math.abs(mean)
  })
}
