/**
 * Finds continuous actions whose bounds are far wider than is useful, by playing the same random steps in ever narrower ranges. A policy that
 * explores the whole of such bounds only learns to avoid ruin, which it does by leaving its mean far beyond a bound.
 */
import { seededRandom } from '../../util/random.ts'
import { sizeOf } from '../spaces.ts'
import type { Space, VectorEnvironment } from '../types.ts'
import { actionBounds, boundsWithin } from '../wrappers/actions.ts'
import { RunningMoments } from '../wrappers/moments.ts'
import { type Sampling, sampleVector } from './sample.ts'

/** Bounds up to this width are trusted. Those of Gymnasium's own environments are at most 6 wide. */
const TRUSTED_WIDTH = 8
/** The ranges that are played, as divisors of the widest. The first two must both be ruinous, and the last must not be needed. */
const DIVISORS = [1, 9, 27, 81, 243, 729]
const STEPS = 128
export const REACH_STEPS = STEPS * DIVISORS.length
/** A range is ruinous if its mean reward is this many standard deviations of the best range's rewards below that range's mean. */
const RUINOUS = 3

export function hasWideActions(space: Space): boolean {
  return actionBounds(space).some((pair) => pair !== null && pair[1] - pair[0] > TRUSTED_WIDTH)
}

/** The option `reach` of the wrapper rescaleAction, or undefined if the bounds serve as they are. */
export function usefulReach(vector: VectorEnvironment, sampling: Pick<Sampling, 'seed' | 'nowMs'>): number | undefined {
  if (!hasWideActions(vector.actionSpace)) return undefined
  const bounds = actionBounds(vector.actionSpace).filter((pair) => pair !== null)
  const widest = Math.max(...bounds.map(([low, high]) => Math.min(high - low, Math.max(-low, high))))
  const played = DIVISORS.map((divisor) => rewardsWithin(vector, Number((widest / divisor).toPrecision(2)), sampling))
  const best = played.reduce((one, other) => (other.mean > one.mean ? other : one))
  const loss = best.mean - played[0]!.mean
  // Where rewards are bounded, no range loses many standard deviations, so a range is also ruinous if it has half of the whole loss.
  const first = played.findIndex(({ mean }) => best.mean - mean <= Math.min(RUINOUS * best.std, loss / 2))
  // If rewards hardly vary without the noise, as when effort costs and the goal is far, nothing shows which range is useful.
  const isShown = best.std > 0 && loss > best.std && first > 1 && first < played.length - 1
  return isShown ? played[first]!.reach : undefined
}

function rewardsWithin(vector: VectorEnvironment, reach: number, sampling: Pick<Sampling, 'seed' | 'nowMs'>) {
  const [ranges, width] = [boundsWithin(vector.actionSpace, reach), sizeOf(vector.actionSpace)]
  const [random, moments] = [seededRandom(sampling.seed, 'reach'), new RunningMoments(1)]
  sampleVector(vector, {
    ...{ ...sampling, random, steps: STEPS, continues: () => true },
    choose(actions) {
      for (let i = 0; i < actions.length; i++) {
        const range = ranges[(i % width) - (width - ranges.length)]
        if (range) actions[i] = range[0] + (range[1] - range[0]) * random.uniform()
      }
    },
    hear: ({ rewards }) => rewards.every(Number.isFinite) && moments.add(rewards, rewards.length),
  })
  const { count, mean, m2 } = moments.own()
  return { reach, mean: mean[0]!, std: Math.sqrt(m2[0]! / count) }
}
