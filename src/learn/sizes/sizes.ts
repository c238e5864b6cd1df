/**
 * Pure functions that give the sizes of an iteration: the rollout, its fragments (the consecutive steps of one environment, `n_steps`) and
 * its minibatches.
 *
 * The run's budget decides the minibatch and the smallest rollout, by a formula called the rule. A run without a rule has fixed sizes. A
 * peer with more cores steps more environments. Its fragments then get shorter, down to a minimum called the floor. Beyond that, the
 * rollout grows and has more minibatches. A group whose all-reduces take too long also enlarges the minibatches. The members of a group
 * call these functions with numbers that they agree on, and so get the same rollout and the same number of minibatches.
 */
import type { Growing } from '../../ports/group.ts'
import type { Division } from '../../ports/learner.ts'
import type { Horizon } from '../../ports/learner-settings.ts'
import { MAX_ROLLOUT_BYTES } from '../limits.ts'

/**
 * A rollout has about this many times the square root of the run's steps, so that a longer run gets both more iterations and less noise in
 * each. Convolutional networks need more updates, and so get smaller rollouts.
 */
export const ROLLOUT_PER_ROOT = { dense: 1.6, convolutional: 0.8 }
/**
 * With a camera, a rollout has at least this many steps. In shorter ones, rare rewards are often missing, and the policy learns to avoid a
 * small cost, such as a shot in ViZDoom, before the convolutions have learned to see when that cost pays.
 */
export const LEAST_CAMERA_ROLLOUT = 1_024
/**
 * The smallest sizes that `sizesByRule` gives, in steps. In shorter fragments, advantages depend mostly on the critic's estimate.
 * `leastRollout` is lowered so that a run has about `iterations` iterations.
 */
const LEAST = { rollout: 128, fragment: 16, minibatch: 64, iterations: 10 }
/** The upper limit of the hyperparameters `rolloutLength` and `batchSize`. */
export const MOST_STEPS = 65_536

/**
 * The shortest fragment to which more environments may lead. It is `traces` times GAE's span of 1 / (1 - gamma lambda) steps, which holds
 * 85 % of an advantage's weight, kept between `least` and `most` steps. Fragments longer than `most` do not improve the advantages, whereas
 * more environments step faster.
 */
const FLOOR = { traces: 1.9, least: 32, most: 128 }
/**
 * A shard or member that is slower than the others may shorten its fragments to this fraction of `fragmentFloor`. The others' fragments
 * then get longer.
 */
export const SLOW_FRAGMENT_SHARE = 0.625

/**
 * More environments may enlarge the rollout of a run of more than `fromSteps` steps, by the factor sqrt(steps / fromSteps), capped at
 * `most`. The run then keeps about 100 iterations or more. On HalfCheetah, a rollout four times as large reached the same return with the
 * same number of updates.
 */
const GROWTH = { fromSteps: 40_000, most: 4 }

/**
 * The factors by which a group may enlarge its minibatches, as long as the run keeps `leastIterations` iterations. A shard's part of
 * a minibatch is at most `room` times the usual minibatch.
 */
const GROUP_GROWTH = { factors: [1, 1.5, 2, 3, 4, 6, 8, 12, 16, 24], leastIterations: 100, room: 2 }

/**
 * Enlarging the rollout adds about this many times the added steps to the steps that a run needs, because an iteration can move the policy
 * only a limited distance. Making fewer and larger updates is assumed to cost the same again.
 */
export const SERIAL_ITERATIONS = 30

/**
 * With a tuned preset, a gossip peer collects at least this many minibatches per iteration. A preset makes many epochs on small
 * minibatches, and eight peers with one minibatch each learned HalfCheetah hardly better than one peer.
 */
const PRESET_MINIBATCHES = 4

/**
 * A long run begins with the sizes for a run of `steps` steps, because it may be stopped early. Later it uses the sizes for a run of
 * `times` the steps made so far. It therefore reaches the sizes for its whole budget after a quarter of that budget.
 */
const SMALL_START = { steps: 100_000, times: 4 }

/** The learner hears of the run's elapsed time up to this many seconds late. */
const CLOCK_DELAY_SECONDS = 1

export interface Sizes {
  readonly fragment: number
  /** The minibatch size in samples. Each agent's step is one sample. */
  readonly minibatch: number
}

/** The formula by which the sizes follow a run's length: a rollout has about `perRoot` * sqrt(steps) samples. `most` caps the sizes. */
export interface Rule {
  readonly perRoot: number
  /** The number of minibatches per rollout, unless additional environments have enlarged the rollout. */
  readonly minibatches: number
  /** A rollout is enlarged to this many steps, and then has more minibatches of the same size. */
  readonly leastRollout?: number | undefined
  /** Replaces the usual lower limit of a minibatch. */
  readonly leastMinibatch?: number | undefined
  readonly most: Sizes
}

/** The sizes that a run's manifest (the settings that all its peers share) states. */
export interface RunSizes extends Sizes {
  readonly environments: number
  readonly agents: number
  /** The span of GAE in steps, 1 / (1 - gamma lambda). Infinite if lambda is adapted or the network is recurrent. */
  readonly traceSteps: number
  readonly isRecurrent: boolean
  /** How the sizes follow the run's length. Null if `fragment` and `minibatch` are fixed for the whole run. */
  readonly rule: (Rule & { readonly keepsMinibatch: boolean }) | null
}

/** A peer's numbers of environments and of shards (threads that each step some of those environments). */
export interface Layout {
  readonly environments: number
  readonly shards: number
}

/**
 * The number of environments that a member's hardware can keep busy, and the fewest that it can step. A group adds up the demands of its
 * members.
 */
export type Demand = readonly [wanted: number, least: number]

export interface IterationSizes extends Sizes {
  /** The environment steps of all shards and members together. */
  readonly rollout: number
  readonly minibatches: number
  /** The number of shards that take part in this iteration. The others are idle. */
  readonly shards: number
  /** The steps that stay together in a minibatch: 1 unless the network is recurrent. */
  readonly sequence: number
  /** This peer's fragment length when it trains alone. */
  readonly usualFragment: number
  /** If fragments would be shorter than this, the peer steps fewer environments instead. It is 0 if the peer always steps all of them. */
  readonly shortFragment: number
  /** The shortest fragment that a member collects, even if its share of the rollout is smaller. */
  readonly leastFragment: number
  /** Set if gossip peers divide a rollout. `rollout` then counts only this peer's steps, which are this fraction of the whole rollout. */
  readonly fraction?: number
}

/** The rule's sizes for a run of `steps` steps that collects `rows` samples at a time. */
export function sizesByRule(rule: Rule, rows: number, steps: number): Sizes {
  const { perRoot, minibatches, leastRollout = 0, leastMinibatch = LEAST.minibatch, most } = rule
  const fragmentOf = (rollout: number) => Math.min(most.fragment, Math.max(LEAST.fragment, Math.round(rollout / rows)))
  const rollout = Math.max(LEAST.rollout, nearestPowerOfTwo(perRoot * Math.sqrt(steps)))
  return {
    fragment: fragmentOf(Math.max(rollout, Math.min(leastRollout, nearestPowerOfTwo(steps / LEAST.iterations)))),
    minibatch: Math.min(most.minibatch, Math.max(leastMinibatch, Math.ceil((rows * fragmentOf(rollout)) / minibatches))),
  }
}

/** The longest fragment whose observations fit into MAX_ROLLOUT_BYTES. */
export function fragmentInMemory(observationBytes: number, rows: number): number {
  return within(Math.floor(MAX_ROLLOUT_BYTES / observationBytes / rows), 1, MOST_STEPS)
}

/** The sizes with the manifest's number of environments, in a run of `steps` steps. */
export function baseSizes(run: RunSizes, steps: number): Sizes {
  const rows = run.environments * run.agents
  const { fragment, minibatch } = run.rule === null ? run : sizesByRule(run.rule, rows, steps)
  return { fragment, minibatch: Math.min(rows * fragment, run.rule?.keepsMinibatch ? run.minibatch : minibatch) }
}

export function traceStepsOf({ gamma = 1, lambda = 1 }: Readonly<Record<string, unknown>>): number {
  return 1 / (1 - Number(gamma) * Number(lambda))
}

/** The shortest fragment to which additional environments may lead (see FLOOR). It never exceeds the given `fragment`. */
export function fragmentFloor(run: RunSizes, { fragment }: Sizes): number {
  return Math.min(fragment, within(Math.ceil(FLOOR.traces * run.traceSteps), FLOOR.least, FLOOR.most))
}

/** The most environments that a run of `steps` steps can use. If the run has a `rule`, the number rises continuously with `steps`. */
export function mostEnvironments(run: RunSizes, steps: number): number {
  if (run.rule === null) return (run.environments * run.fragment) / fragmentFloor(run, run)
  const atFloor = (run.rule.perRoot * Math.sqrt(steps)) / run.agents / FLOOR.most
  return Math.max(run.environments, atFloor) * within(Math.sqrt(steps / GROWTH.fromSteps), 1, GROWTH.most)
}

/**
 * The steps that the replica will have learned from when the run ends, or without a budget, the `steps` that it has learned from so far.
 * `scheduleAt` is the schedules' position, which tells how much of the budget those steps took.
 */
export function expectedSteps(horizon: Horizon, steps: number, scheduleAt: number): number {
  const { horizonSteps, horizonCounts, horizonSeconds, horizonOpen } = horizon
  if (horizonOpen) return steps
  // The steps exceed the schedules' position if each of several peers has the whole budget, or if the run was resumed with a larger one.
  const times = horizonCounts !== undefined && scheduleAt > 0 ? Math.max(1, steps / scheduleAt) : 1
  if (horizonSeconds === undefined) return times * horizonSteps
  const inTime = steps / Math.min(1, scheduleAt / horizonSteps + CLOCK_DELAY_SECONDS / horizonSeconds)
  return horizonCounts === 'total' ? Math.min(inTime, horizonSteps) : inTime
}

/** The run length for which sizes are chosen after `steps` of the `expected` steps have been made (see SMALL_START). */
export function grownSteps(expected: number, steps: number): number {
  return Math.min(expected, Math.max(SMALL_START.steps, SMALL_START.times * steps))
}

/** The number of environments in the first `shards` shards together. */
export function environmentsOf(layout: Layout, shards: number): number {
  return Math.floor((shards * layout.environments) / layout.shards)
}

/** The sizes of a peer that is in no group, in a run of `steps` steps. */
export function sizesAlone(run: RunSizes, layout: Layout, steps: number, shrink = 1): IterationSizes {
  const base = baseSizes(run, steps)
  const shardsOf = (environments: number): number => (environments * layout.shards) / layout.environments
  const usable = run.rule === null ? layout.shards : Math.floor(shardsOf(mostEnvironments(run, steps)))
  const shards = within(usable, Math.ceil(shardsOf(run.environments)), layout.shards)
  const environments = environmentsOf(layout, shards)
  const usualFragment = Math.max(fragmentFloor(run, base), Math.floor((run.environments * base.fragment) / environments))
  // `shrink` was chosen for the manifest's fragment length, so a fragment that is already shorter needs a lower limit.
  const shortest = usualFragment < run.fragment ? Math.min(usualFragment, LEAST.fragment) : 1
  const fragment = Math.max(shortest, Math.round(usualFragment / shrink))
  const minibatch = Math.max(1, Math.round(base.minibatch / Math.min(shrink, usualFragment / shortest)))
  const batching = minibatchSizes(run, environments * fragment, { fragment, minibatch })
  return { shards, fragment, usualFragment, shortFragment: 0, leastFragment: 1, ...batching }
}

/**
 * The sizes of a gossip peer, which collects its part of the rollout that a single learner would collect. The peer keeps all its shards, at
 * least `leastEach` environments in each, and the same minimum fragment length as a group's member. A fragment length that the user gave is
 * not changed. Minibatches keep their full size, because fewer and larger minibatches learn more, in less time.
 */
export function sizesInGossip(run: RunSizes, layout: Layout, steps: number, division: Division, leastEach: number): IterationSizes {
  const [whole, base] = [sizesAlone(run, layout, steps), baseSizes(run, steps)]
  const leastSteps = Math.max(division.leastSteps, division.shortens ? PRESET_MINIBATCHES * base.minibatch : 0)
  const wanted = Math.max(whole.rollout / division.peers, leastSteps / run.agents)
  if (wanted >= whole.rollout) return whole
  const all = environmentsOf(layout, whole.shards)
  const isFixed = run.rule === null && (run.isRecurrent || !division.shortens)
  const floor = isFixed ? whole.fragment : Math.ceil(SLOW_FRAGMENT_SHARE * fragmentFloor(run, base))
  const sizes = { ...whole, fragment: wanted / all, shortFragment: floor, leastFragment: floor }
  const stepped = whole.shards * steppedEnvironments(sizes, all / whole.shards, leastEach)
  const rollout = Math.round(
    stepped * within(Math.round(wanted / stepped), floor, run.isRecurrent || isFixed ? whole.fragment : MOST_STEPS),
  )
  return { ...sizes, ...minibatchSizes(run, rollout, base), fragment: rollout / all, fraction: rollout / whole.rollout }
}

/**
 * The factor by which `peers` peers shorten their rollouts: the largest power of two that exceeds neither `peers` nor the manifest's limit
 * `shrink`.
 */
export function shrinkFor(peers: number, shrink: number): number {
  let times = 1
  while (2 * times <= Math.min(peers, shrink)) times *= 2
  return times
}

/**
 * The limits on how far a group may enlarge its minibatches. Undefined if the run's minibatch size is fixed. `leastEach` is as in
 * `Membership`, and `own` is this peer's demand for environments.
 */
export function growingOf(run: RunSizes, layout: Layout, steps: number, leastEach: number, own: Demand = [0, 0]): Growing | undefined {
  if (run.rule?.keepsMinibatch !== false) return undefined
  const base = baseSizes(run, steps)
  const { shards } = sizesInGroup(run, layout, steps, { share: 1, demand: [0, 0], leastEach })
  const mostEach = Math.min(run.rule.most.minibatch, GROUP_GROWTH.room * base.minibatch)
  const room = run.isRecurrent ? 1 : Math.min((shards * mostEach) / base.minibatch, run.rule.most.fragment / base.fragment)
  const leastSteps = SLOW_FRAGMENT_SHARE * own[1] * run.agents * fragmentFloor(run, base)
  return { rollout: run.environments * run.agents * base.fragment, runSteps: steps, room, leastSteps }
}

/**
 * The factor by which a group of `members` peers needs more steps for the same return. It exceeds 1 if the fewest steps that each member
 * can collect add up to more than `growth` times the usual rollout.
 */
export function rolloutCostOf(growing: Growing | undefined, members: number, growth: number): number {
  if (growing === undefined) return 1
  const { rollout, runSteps, leastSteps = 0 } = growing
  return 1 + (SERIAL_ITERATIONS * Math.max(0, members * leastSteps - growth * rollout)) / Math.max(rollout, runSteps)
}

/**
 * The factors up to `most` by which a group may enlarge its minibatches, ascending from 1. With each, `cost` is the factor by which the run
 * then needs more steps for the same return.
 */
export function growthsOf(growing: Growing | undefined, most: number): { readonly growth: number; readonly cost: number }[] {
  const iterations = growing ? Math.max(1, growing.runSteps / growing.rollout) : 1
  return groupGrowths(Math.min(most, iterations / GROUP_GROWTH.leastIterations)).map((growth) => ({
    growth,
    cost: 1 + (2 * SERIAL_ITERATIONS * (growth - 1)) / iterations,
  }))
}

/** The factors up to `most` that groups use, ascending from 1. */
export function groupGrowths(most: number): number[] {
  return GROUP_GROWTH.factors.filter((growth) => growth <= Math.max(1, most))
}

export interface Membership {
  /** The factor by which the group enlarges the minibatch and the least rollout. The default is 1. */
  readonly growth?: number
  /** This member's share of the rollout. */
  readonly share: number
  /** The sum of all members' demands for environments. */
  readonly demand: Demand
  /** This member's part of `demand`. */
  readonly ownDemand?: Demand
  /** The fewest environments that one of this member's shards can step. */
  readonly leastEach: number
  /** Whether the member steps all the environments that it would step alone. */
  readonly keepsAll?: boolean
}

/**
 * The sizes of a member of a group. The returned `fragment` may be fractional, and assumes that the member's shards step all their
 * environments. `fragmentWith` gives the real length.
 */
export function sizesInGroup(run: RunSizes, layout: Layout, steps: number, membership: Membership): IterationSizes {
  const { share, demand, ownDemand, leastEach, keepsAll = false, growth = 1 } = membership
  const base = baseSizes(run, steps)
  const floor = fragmentFloor(run, base)
  const { usualFragment, shards: mostShards } = sizesAlone(run, layout, steps)
  const demanded = run.rule === null ? 0 : Math.max(Math.min(demand[0], mostEnvironments(run, steps)), SLOW_FRAGMENT_SHARE * demand[1])
  const rollout = Math.max(Math.floor(growth * run.environments * base.fragment), Math.floor(demanded) * floor)
  const kept = run.rule !== null ? floor : run.isRecurrent ? usualFragment : Math.min(usualFragment, FLOOR.most)
  const shortFragment = SLOW_FRAGMENT_SHARE * kept
  const shards = keepsAll ? mostShards : within(Math.floor((share * rollout) / shortFragment / leastEach), 1, mostShards)
  const fragment = (share * rollout) / environmentsOf(layout, shards)
  // A slow member that cannot step fewer environments collects shorter fragments, because otherwise all members would wait for it. The
  // other members' fragments get longer to make up for that.
  const pace = ownDemand && demand[1] > 0 ? Math.min(1, (share * demand[1]) / ownDemand[1]) : 1
  const leastFragment = run.rule === null && !keepsAll ? 1 : Math.ceil(pace * SLOW_FRAGMENT_SHARE * floor)
  const batching = minibatchSizes(run, rollout, { ...base, minibatch: Math.ceil(growth * base.minibatch) })
  return { shards, fragment, usualFragment, shortFragment: keepsAll ? 0 : shortFragment, leastFragment, ...batching }
}

/**
 * How many of its `all` environments a shard steps. The number is halved while fragments would be shorter than `shortFragment`, but never
 * falls below `least`.
 */
export function steppedEnvironments({ fragment, shortFragment }: IterationSizes, all: number, least: number): number {
  let count = all
  while (count >= 2 * least && (fragment * all) / count < shortFragment) count = Math.ceil(count / 2)
  return count
}

/** The fragment length of a shard that steps `count` of its `all` environments. */
export function fragmentWith({ fragment, leastFragment, rollout, sequence }: IterationSizes, all: number, count: number): number {
  const longest = sequence > 1 ? sequence : Math.floor(rollout / count)
  return Math.max(leastFragment, Math.min(longest, Math.round((fragment * all) / count)))
}

function minibatchSizes(
  run: RunSizes,
  rollout: number,
  sizes: Sizes,
): Pick<IterationSizes, 'rollout' | 'minibatch' | 'minibatches' | 'sequence'> {
  const samples = rollout * run.agents
  const sequence = run.isRecurrent ? sizes.fragment : 1
  const minibatch = Math.min(samples, sizes.minibatch)
  const minibatches = Math.ceil(samples / sequence / Math.max(1, Math.floor(minibatch / sequence)))
  // An enlarged rollout need not be a multiple of the minibatch. Equal minibatches avoid a last one of a few samples.
  const isEven = run.rule?.keepsMinibatch === false && !run.isRecurrent
  return { rollout, minibatch: isEven ? Math.ceil(samples / minibatches) : minibatch, sequence, minibatches }
}

/** The nearest power of two on a logarithmic scale, and at least 1. */
function nearestPowerOfTwo(value: number): number {
  let power = 1
  while (power * Math.SQRT2 < value) power *= 2
  return power
}

/** Clamps `value` to [least, most]. If `most` is below `least`, the result is `most`. */
function within(value: number, least: number, most: number): number {
  return Math.min(most, Math.max(least, value))
}
