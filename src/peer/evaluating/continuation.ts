/**
 * Estimates what two policies would earn after the time limit that truncated their episodes, as pure functions of those episodes' traces.
 *
 * One value function is fitted to the episodes of both policies, and rates the final observations of both. It is not a policy's own critic,
 * which would be least reliable just when training has gone wrong. Where both policies have been, it follows the first one's episodes.
 * [Fitted value iteration with trees: Ernst, Geurts and Wehenkel 2005]
 *
 *     value(observation) = discounted rewards up to the episode's end + discount * value(final observation), or + 0 after a termination
 */
import type { Outcome, Trace } from '../../ports/evaluator.ts'
import { pow } from '../../util/maths.ts'
import { meanOf } from '../../util/numbers.ts'
import { seededRandom } from '../../util/random.ts'
import { CONTINUATION } from './limits.ts'
import { growTree, leafOf } from './regression-tree.ts'

/** How much more one policy earns than another in the same episode: `within` the time limit, and by estimate `beyond` it. */
export interface Gain {
  readonly within: number
  readonly beyond: number
}

type Episodes = readonly (Outcome | null)[]
type Point = Trace['points'][number]

/**
 * The gains of `own` over `rival` in the episodes that both have traced. `beyond` is 0 unless both episodes were truncated in a task that
 * goes on, and is also 0 where only `rival` succeeded. Empty if `beyond` would be 0 throughout, or if `own` has broken an
 * episode that `rival` has not, because a broken episode has no trace and must not be left out.
 */
export function gainsWithContinuation(own: Episodes, rival: Episodes, gamma: number): Gain[] {
  if (own.some((ours, episode) => ours?.isBroken && !rival[episode]?.isBroken)) return []
  const pairs = own
    .flatMap((ours, episode) => {
      const theirs = rival[episode]
      if (!isUsable(ours?.trace) || !isUsable(theirs?.trace)) return []
      return { ours: ours.trace, theirs: theirs.trace, succeedsLess: (ours.success ?? 0) < (theirs.success ?? 0) }
    })
    .slice(0, CONTINUATION.episodes)
  const goesOn = steadyStates(
    pairs.map(({ ours }) => ours),
    pairs.map(({ theirs }) => theirs),
  )
  const counts = pairs.map(({ ours, theirs, succeedsLess }) => ours.isTruncated && theirs.isTruncated && !succeedsLess && goesOn(ours))
  if (!counts.includes(true)) return []
  const traces = [...pairs.map(({ ours }) => ours), ...pairs.map(({ theirs }) => theirs)]
  const horizon = CONTINUATION.horizon * Math.max(...traces.map((trace) => endOf(trace).step))
  const values = finalValues(traces, pairs.length, Math.min(gamma, 1 - 1 / horizon))
  return pairs.map(({ ours, theirs }, i) => ({
    within: endOf(ours).earned - endOf(theirs).earned,
    beyond: counts[i] ? values[i]! - values[pairs.length + i]! : 0,
  }))
}

function isUsable(trace: Trace | undefined): trace is Trace {
  return trace?.points.every(({ earned, features }) => Number.isFinite(earned) && features.every(Number.isFinite)) === true
}

function endOf({ points }: Trace): Point {
  return points.at(-1)!
}

/**
 * Returns a test of whether an episode ends where the policy of the episodes `own` has been in their first halves. Only then do they show
 * what follows. The test fails if the observation has a clock that runs out, or if the policy is still on its way to a goal that a faster
 * one has used up.
 */
function steadyStates(own: readonly Trace[], others: readonly Trace[]): (trace: Trace) => boolean {
  const early = rangesOf(own.flatMap((trace) => trace.points.filter(({ step }) => 2 * step <= endOf(trace).step)))
  const whole = rangesOf([...own, ...others].flatMap(({ points }) => points))
  return (trace) =>
    endOf(trace).features.every((value, feature) => {
      const [{ low, high }, all] = [early[feature]!, whole[feature]!]
      const slack = Math.max(CONTINUATION.drift.ofOwn * (high - low), CONTINUATION.drift.ofBoth * (all.high - all.low))
      return value >= low - slack && value <= high + slack
    })
}

function rangesOf(points: readonly Point[]): { readonly low: number; readonly high: number }[] {
  return (points[0]?.features ?? []).map((_, feature) => ({
    low: points.reduce((least, { features }) => Math.min(least, features[feature]!), Number.POSITIVE_INFINITY),
    high: points.reduce((most, { features }) => Math.max(most, features[feature]!), Number.NEGATIVE_INFINITY),
  }))
}

/** A point's discounted `rewards` up to the end of its episode, and the `discount` of what follows that end. */
interface Row {
  readonly features: readonly number[]
  readonly episode: number
  readonly rewards: number
  readonly discount: number
}

function rowsOf({ points, isTruncated }: Trace, episode: number, gamma: number): Row[] {
  const rows: Row[] = []
  let [rewards, discount] = [0, Number(isTruncated)]
  for (let i = points.length - 2; i >= 0; i--) {
    const [point, next] = [points[i]!, points[i + 1]!]
    const steps = next.step - point.step
    const decay = pow(gamma, steps)
    // The reward between two points is taken as spread evenly over their steps.
    rewards = (((next.earned - point.earned) / steps) * (1 - decay)) / (1 - gamma) + decay * rewards
    discount *= decay
    rows.push({ features: point.features, episode, rewards, discount })
  }
  return rows
}

/** The value of each trace's final observation. The first `followed` traces are those that count where they can. `gamma` must be below 1. */
function finalValues(traces: readonly Trace[], followed: number, gamma: number): number[] {
  const random = seededRandom(0, 'continuation')
  const all = traces.flatMap((trace, episode) => rowsOf(trace, episode, gamma))
  const share = CONTINUATION.numbers / (all.length * all[0]!.features.length)
  const rows = all.filter(() => random.uniform() < share)
  const features = rows.map((row) => row.features)
  const meanReward = meanOf(traces.map((trace) => endOf(trace).earned / endOf(trace).step))
  let values = traces.map(() => meanReward / (1 - gamma))
  const targetOf = ({ rewards, discount, episode }: Row): number => rewards + discount * values[episode]!
  for (let fit = 0; fit < CONTINUATION.fits; fit++) {
    const targets = rows.map(targetOf)
    const trees = Array.from({ length: CONTINUATION.trees }, () => growTree(features, targets, random))
    const leaves = traces.map((trace) => trees.map((tree) => leafOf(tree, endOf(trace).features)))
    const reached = [...new Set(leaves.flat())].map((leaf) => {
      const members = leaf.map((row) => rows[row]!)
      const preferred = members.filter(({ episode }) => episode < followed)
      return { leaf, members: preferred.length > 0 ? preferred : members }
    })
    for (let sweep = 0; sweep < CONTINUATION.sweeps; sweep++) {
      const means = new Map(reached.map(({ leaf, members }) => [leaf, meanOf(members.map(targetOf))]))
      values = leaves.map((own) => meanOf(own.map((leaf) => means.get(leaf)!)))
    }
  }
  return values
}
