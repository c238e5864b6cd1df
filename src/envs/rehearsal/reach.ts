/**
 * Finds continuous actions whose bounds are far wider than is useful, by playing the same random episodes with actions from ever narrower
 * ranges. The "reach" of a range is its largest distance from the allowed action nearest to 0. A "play" is one such rollout, and a range is
 * "ruinous" if its rewards are far worse than those of the best range.
 *
 * A policy that explores the whole of such bounds learns only to avoid the large losses, by leaving its mean far beyond a bound. But a
 * policy that explores a narrow range hardly ever finds a large action. So an action keeps its whole range unless whole episodes show that
 * large values never earn more reward.
 */
import { seededRandom } from '../../util/random.ts'
import { sizeOf } from '../contract/spaces.ts'
import type { Space, VectorEnvironment } from '../contract/types.ts'
import { actionBounds, boundsWithin, type Reach } from '../wrappers/actions.ts'
import { type Sampling, sampleVector } from './random-play.ts'

/** Action bounds up to this width are used as they are, without a search. The bounds of Gymnasium's own environments are at most 6 wide. */
const TRUSTED_WIDTH = 8
/**
 * The action ranges that are tried, as divisors of the widest range. The bounds are narrowed only if the first two ranges both give far
 * worse rewards than the best range, and a range before the last gives good rewards.
 */
const DIVISORS = [1, 9, 27, 81, 243, 729]
/**
 * Each action range is played for at least `least` steps, and then until an episode has ended. If no episode ends within `most` steps, the
 * search gives up.
 */
const STEPS = { least: 128, most: 2_000 }
/**
 * The number of steps that the search takes if episodes are short, not counting the further steps that test each action dimension
 * separately.
 */
export const REACH_STEPS = STEPS.least * DIVISORS.length
/**
 * An action range counts as ruinous if its mean reward lies below the best range's mean by more than this many standard deviations of the
 * best range's rewards.
 */
const RUINOUS = 3
/**
 * Large actions count as useful in a step if their reward exceeds that of every narrow range by a margin. The margin is the larger of
 * `spreads` interquartile ranges of the narrow range's rewards, and the share `ofLoss` of the mean reward that large actions lose per step.
 * The margin is needed because a bad action can win a single step: an overstocked shop also sells a little more now and then.
 */
const PAYS = { spreads: 4, ofLoss: 0.1 }

type Search = Pick<Sampling, 'seed' | 'nowMs'> & Partial<Pick<Sampling, 'continues'>>

/** The rewards of random actions from one range, step by step, with their mean and standard deviation. */
interface Play {
  readonly rewards: readonly number[]
  readonly mean: number
  readonly std: number
  /**
   * The lengths of the episodes that ended, joined as text for comparison. Null if the steps or the time ran out before the rollout was
   * complete.
   */
  readonly lengths: string | null
}

export function hasWideActions(space: Space): boolean {
  return actionBounds(space).some((pair) => pair !== null && pair[1] - pair[0] > TRUSTED_WIDTH)
}

/**
 * Searches for the useful range of wide continuous actions. Returns the option `reach` for the wrapper rescaleAction, or undefined if the
 * bounds should be used as they are.
 */
export function usefulReach(vector: VectorEnvironment, search: Search): Reach | undefined {
  if (!hasWideActions(vector.actionSpace)) return undefined
  const widths = actionBounds(vector.actionSpace).map((pair) => (pair ? Math.min(pair[1] - pair[0], Math.max(-pair[0], pair[1])) : 0))
  const reaches = DIVISORS.map((divisor) => Number((Math.max(...widths) / divisor).toPrecision(2)))
  const played: Play[] = []
  for (const reach of reaches) {
    played.push(playWithin(vector, reach, search))
    // If the actions decide when episodes end, a better policy would reach states that these random rollouts have not seen, so give up.
    if (played[0]!.lengths === null || played.at(-1)!.lengths !== played[0]!.lengths) return undefined
  }
  const best = played.reduce((one, other) => (other.mean > one.mean ? other : one))
  const loss = best.mean - played[0]!.mean
  // Find the widest range that is not ruinous. With bounded rewards no range loses many standard deviations, so a range also counts as
  // ruinous if it loses more than half as much as the widest range.
  const first = played.findIndex(({ mean }) => best.mean - mean <= Math.min(RUINOUS * best.std, loss / 2))
  // If rewards hardly vary without the action noise, as when effort is penalised and the goal is far away, the rewards do not show which
  // range is useful.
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
  // Large actions may earn more only in a few episodes, so many more episodes are played, as far as time allows.
  const long = (index: number): Play =>
    playWithin(
      vector,
      each.map((one) => one && reaches[index]!),
      search,
      STEPS.most,
    )
  const usual = long(first)
  const wide = long(0)
  // Large actions must also beat the next wider range, because a policy that starts in the narrow range still finds the actions in that
  // range.
  if (pays(wide, [usual], usual) && pays(wide, [usual, long(first - 1)], usual)) return undefined
  return each.includes(null) ? each : reach
}

/**
 * Whether there is a step in which the reward of `wide` far exceeds the rewards of all `narrow` rollouts. `usual` is the rollout that sets
 * the margin (see PAYS).
 */
function pays(wide: Play, narrow: readonly Play[], usual: Play): boolean {
  const margin = Math.max(PAYS.spreads * spreadOf(usual.rewards), PAYS.ofLoss * (usual.mean - wide.mean))
  return wide.rewards.some((reward, step) => narrow.every(({ rewards }) => reward > rewards[step]! + margin))
}

/** The interquartile range of the rewards. Unlike the standard deviation, it is not inflated by a short costly phase of an episode. */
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
