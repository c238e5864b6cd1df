/**
 * Finds continuous actions whose bounds are far wider than is useful, by playing the same random episodes in ever narrower ranges. A policy
 * that explores the whole of such bounds only learns to avoid ruin, which it does by leaving its mean far beyond a bound. A policy in a
 * narrow range hardly finds a large action, so an action keeps its whole range unless whole episodes show that large values never pay.
 */
import { seededRandom } from '../../util/random.ts'
import { sizeOf } from '../spaces.ts'
import type { Space, VectorEnvironment } from '../types.ts'
import { actionBounds, boundsWithin, type Reach } from '../wrappers/actions.ts'
import { type Sampling, sampleVector } from './sample.ts'

/** Bounds up to this width are trusted. Those of Gymnasium's own environments are at most 6 wide. */
const TRUSTED_WIDTH = 8
/** The ranges that are played, as divisors of the widest. The first two must both be ruinous, and the last must not be needed. */
const DIVISORS = [1, 9, 27, 81, 243, 729]
/** A play has the `least` steps, and more until an episode has ended. Nothing is known about an episode that outlasts the `most`. */
const STEPS = { least: 128, most: 2_000 }
/** The steps of a search in short episodes, without those that judge single actions. */
export const REACH_STEPS = STEPS.least * DIVISORS.length
/** A range is ruinous if its mean reward is this many standard deviations of the best range's rewards below that range's mean. */
const RUINOUS = 3
/**
 * Large values pay in a step if they beat every narrow range by so many `spreads` of the usual rewards, and by the share `ofLoss` of what
 * they lose in a mean step. A store that is ruinously full also sells a little more now and then.
 */
const PAYS = { spreads: 4, ofLoss: 0.1 }

type Search = Pick<Sampling, 'seed' | 'nowMs'> & Partial<Pick<Sampling, 'continues'>>

interface Play {
  readonly rewards: readonly number[]
  readonly mean: number
  readonly std: number
  /** The lengths of the episodes that ended, or null if the play was cut short. */
  readonly lengths: string | null
}

export function hasWideActions(space: Space): boolean {
  return actionBounds(space).some((pair) => pair !== null && pair[1] - pair[0] > TRUSTED_WIDTH)
}

/** The option `reach` of the wrapper rescaleAction, or undefined if the bounds serve as they are. */
export function usefulReach(vector: VectorEnvironment, search: Search): Reach | undefined {
  if (!hasWideActions(vector.actionSpace)) return undefined
  const widths = actionBounds(vector.actionSpace).map((pair) => (pair ? Math.min(pair[1] - pair[0], Math.max(-pair[0], pair[1])) : 0))
  const reaches = DIVISORS.map((divisor) => Number((Math.max(...widths) / divisor).toPrecision(2)))
  const played: Play[] = []
  for (const reach of reaches) {
    played.push(playWithin(vector, reach, search))
    // If the actions decide when episodes end, a better policy reaches states that no play has seen.
    if (played[0]!.lengths === null || played.at(-1)!.lengths !== played[0]!.lengths) return undefined
  }
  const best = played.reduce((one, other) => (other.mean > one.mean ? other : one))
  const loss = best.mean - played[0]!.mean
  // Where rewards are bounded, no range loses many standard deviations, so a range is also ruinous if it has half of the whole loss.
  const first = played.findIndex(({ mean }) => best.mean - mean <= Math.min(RUINOUS * best.std, loss / 2))
  // If rewards hardly vary without the noise, as when effort costs and the goal is far, nothing shows which range is useful.
  if (!(best.std > 0 && loss > best.std && first > 1 && first < played.length - 1)) return undefined

  const reach = reaches[first]!
  const isRuinous = (wide: Play): boolean =>
    wide.lengths === best.lengths && wide.mean < played[first]!.mean && !pays(wide, played.slice(first - 1), best)
  if (!played.slice(0, first - 1).every(isRuinous)) return undefined
  const alone = (action: number): Play =>
    playWithin(
      vector,
      widths.map((_, i) => (i === action ? null : reach)),
      search,
    )
  const each = widths.map((width, action) => (width <= reach || widths.length === 1 || isRuinous(alone(action)) ? reach : null))
  if (each.every((one, action) => one === null || widths[action]! <= reach)) return undefined
  // Large values may pay only in a few episodes, so many more are played, as far as there is time.
  const long = (index: number): Play =>
    playWithin(
      vector,
      each.map((one) => one && reaches[index]!),
      search,
      STEPS.most,
    )
  const usual = long(first)
  const wide = long(0)
  // A policy still finds values in the next wider range.
  if (pays(wide, [usual], usual) && pays(wide, [usual, long(first - 1)], usual)) return undefined
  return each.includes(null) ? each : reach
}

/** Whether `wide` is far better than all `narrow` plays in any one step. */
function pays(wide: Play, narrow: readonly Play[], usual: Play): boolean {
  const margin = Math.max(PAYS.spreads * spreadOf(usual.rewards), PAYS.ofLoss * (usual.mean - wide.mean))
  return wide.rewards.some((reward, step) => narrow.every(({ rewards }) => reward > rewards[step]! + margin))
}

/** The distance between the quartiles, which a short costly phase of an episode does not change. */
function spreadOf(rewards: readonly number[]): number {
  const sorted = rewards.toSorted((a, b) => a - b)
  return sorted[Math.floor(0.75 * sorted.length)]! - sorted[Math.floor(0.25 * sorted.length)]!
}

function playWithin(vector: VectorEnvironment, reach: Reach, { continues = () => true, ...search }: Search, least = STEPS.least): Play {
  const ranges = boundsWithin(vector.actionSpace, reach)
  const width = sizeOf(vector.actionSpace)
  const random = seededRandom(search.seed, 'reach')
  const rewards: number[] = []
  let hasEnded = false
  const isWhole = (): boolean => hasEnded && rewards.length >= least * vector.count
  const { lengths } = sampleVector(vector, {
    ...search,
    random,
    steps: STEPS.most,
    continues: () => !isWhole() && continues(),
    choose(actions) {
      for (let i = 0; i < actions.length; i++) {
        const range = ranges[(i % width) - (width - ranges.length)]
        if (range) actions[i] = range[0] + (range[1] - range[0]) * random.uniform()
      }
    },
    hear(out) {
      if (out.rewards.every(Number.isFinite)) rewards.push(...out.rewards)
      hasEnded ||= out.terminated.includes(1) || out.truncated.includes(1)
    },
  })
  const mean = rewards.reduce((sum, reward) => sum + reward, 0) / rewards.length
  const squares = rewards.reduce((sum, reward) => sum + (reward - mean) * (reward - mean), 0)
  return { rewards, mean, std: Math.sqrt(squares / rewards.length), lengths: isWhole() ? String(lengths) : null }
}
