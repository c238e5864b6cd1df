/**
 * Predicts the iteration time of a synchronous group of peers that average gradients, from its members' speeds and the link between them.
 * For comparison, it also predicts the time that the same peers would need if they gossiped parameter deltas asynchronously.
 */
import type { GroupDescription, Speedup } from '../ports/group.ts'
import { log } from '../util/maths.ts'
import { MAX_STREAM_WINDOW_BYTES } from '../wire/limits.ts'

/**
 * A gradient with at least this many values is sent as float16 on any link. From this size on, encrypting and copying the bytes takes
 * longer than the fixed cost of a message.
 */
const HALVES_FROM_VALUES = 65_536

/**
 * A gradient below HALVES_FROM_VALUES is sent as float16 if that saves this many milliseconds on the link, which is well above the noise of
 * a link probe.
 */
const HALVES_FROM_MS = 2

/**
 * The CPU time of an all-reduce per member, and per value that a member sends. It covers copying, encryption and summing, as measured
 * between two processes.
 */
const MEMBER_MS = 0.5
const VALUE_MS = 0.000_035

/** A gossiped snapshot takes about this many times the CPU time of a gradient, because it is also signed, hashed and forwarded. */
const SNAPSHOT_COST = 4

/**
 * The share by which gossip needs more steps than a group for the same return, for each doubling of the peers. It is an estimate: on two
 * tasks real peers need no more steps (scripts/bench/own-machines.ts), but gossip ends lower on average (scripts/bench/worth.ts).
 */
const GOSSIP_STEPS_PER_DOUBLING = 0.1

export interface Link {
  /** The one-way latency. */
  readonly latencyMs: number
  readonly msPerByte: number
}

/**
 * `GroupDescription` gives the size of an iteration: environment `steps`, gradient `updates`, and all-reduces of any kind (`exchanges`).
 */
export interface GroupFacts extends GroupDescription {
  /** The number of values in a gradient. */
  readonly values: number
  readonly link: Link
  /** The time that this peer would need for a whole iteration alone. `othersMs` has the same for each other member. */
  readonly ownMs: number
  readonly othersMs: readonly number[]
  /** The fraction of a member's work that can be done while its all-reduces travel. */
  readonly overlap: number
  /** The group's measured iteration time, if this peer is a member. */
  readonly measuredMs?: number | undefined
  /**
   * This peer's iteration time before it joined. `ownMs` can be higher, because members may share cores, and stepping fewer environments is
   * less efficient.
   */
  readonly beforeMs?: number | undefined
  /** The factor by which minibatches are enlarged. The default is 1. */
  readonly growth?: number
  /** The factor by which `growth` raises the environment steps needed to reach a given return. The default is 1. */
  readonly cost?: number
  /** The same factor for a rollout that is enlarged to give all members' environments their fragments. The default is 1. */
  readonly rolloutCost?: number
  /** True if the same peers would otherwise gossip parameter deltas with PPO's general defaults. */
  readonly gossips?: boolean
}

/** How an all-reduce is sent, and its predicted time: `cpuMs` of each member, and `linkMs` in which a member only waits. */
interface AllReduce {
  /** Whether the values are sent as float16. */
  readonly inHalves: boolean
  /** Whether each member sums one range of the values for all (reduce-scatter, then all-gather): fewer bytes, in twice the messages. */
  readonly isScattered: boolean
  readonly cpuMs: number
  readonly linkMs: number
}

/**
 * The time until `bytes` have reached each of `peers` other peers. After each full flow-control window, a stream waits for a round trip.
 */
export function transferMs(bytes: number, peers: number, { latencyMs, msPerByte }: Link): number {
  return latencyMs + Math.max(peers * bytes * msPerByte, 2 * latencyMs * Math.floor(bytes / MAX_STREAM_WINDOW_BYTES))
}

/** The fastest way to all-reduce `values` numbers. All members that call this with the same `link` get the same result. */
export function allReduceOf(members: number, values: number, link: Link): AllReduce {
  const { latencyMs, msPerByte } = link
  const inHalves = values >= HALVES_FROM_VALUES || 2 * values * (members - 1) * msPerByte >= HALVES_FROM_MS
  const width = inHalves ? 2 : 4
  const timed = (trips: number, copies: number): { trips: number; cpuMs: number; ms: number } => {
    const cpuMs = trips * members * MEMBER_MS + copies * values * VALUE_MS
    return { trips, cpuMs, ms: cpuMs + (trips * latencyMs + copies * values * width * msPerByte) }
  }
  // The stream's window enters only the predicted time, and not this choice.
  const [direct, scattered] = [timed(1, members - 1), timed(2, (2 * (members - 1)) / members)]
  const isScattered = scattered.ms < direct.ms
  const { trips, cpuMs } = isScattered ? scattered : direct
  return { inHalves, isScattered, cpuMs, linkMs: trips * transferMs((values * width) / (isScattered ? members : 1), members - 1, link) }
}

/**
 * The predicted time that communication adds to one iteration: the all-reduces and the exchange of the members' statuses, minus the
 * transfer time that overlaps with rollout collection. `aloneMs` has the time that each member would need for an iteration alone.
 */
export function exchangeMs(aloneMs: readonly number[], { values, updates, exchanges, link, overlap }: GroupFacts): number {
  const members = aloneMs.length
  if (members < 2) return 0
  const [gradient, small] = [allReduceOf(members, values, link), allReduceOf(members, 0, link)]
  const all = (kind: 'cpuMs' | 'linkMs') => updates * gradient[kind] + (1 + exchanges - updates) * small[kind]
  return all('cpuMs') + Math.max(0, all('linkMs') - overlap * workMs(aloneMs))
}

/** A group's iteration time without any communication. `aloneMs` has the time that each member would need for an iteration alone. */
export function workMs(aloneMs: readonly number[]): number {
  return 1 / aloneMs.reduce((speed, ms) => speed + 1 / ms, 0)
}

/** The predicted iteration time of a group whose members would each need `aloneMs` for an iteration alone. */
export function groupMs(aloneMs: readonly number[], facts: GroupFacts): number {
  return workMs(aloneMs) + exchangeMs(aloneMs, facts)
}

/**
 * The predicted time that a group's members would need with asynchronous gossip to learn as much as the group does in one iteration. With
 * gossip no peer waits, but learning takes more environment steps. A link that limits gossip is left out, because it slows a group far more.
 */
export function gossipMs(aloneMs: readonly number[], { values }: GroupFacts): number {
  const peers = aloneMs.length
  const steps = 1 + (GOSSIP_STEPS_PER_DOUBLING * log(peers)) / Math.LN2
  return steps * workMs(aloneMs) + (peers - 1) * SNAPSHOT_COST * (MEMBER_MS + values * VALUE_MS)
}

/** The group's speed-up from one more peer like this one. This peer currently waits for `waitingMs` in each iteration. */
export function soonerWithOneMore(facts: GroupFacts, waitingMs: number): number {
  const all = [facts.ownMs, ...facts.othersMs]
  if (!Number.isFinite(facts.link.latencyMs + facts.link.msPerByte)) return 1
  const moreMs = exchangeMs([...all, facts.ownMs], facts) - exchangeMs(all, facts)
  return (workMs(all) + waitingMs) / (workMs([...all, facts.ownMs]) + waitingMs + moreMs)
}

/** A cause of slowdown is reported as a group's bottleneck only if it lowers the group's speed below this fraction. */
const NOTABLE_EFFICIENCY = 0.9

/**
 * The main reason why a group's speed-up is less than linear. For each member, `iterationMs` is the time for a whole iteration at its
 * current speed, and `aloneMs` is the time that it needed before it joined. `measuredMs` is the group's time.
 */
export function bottleneckOf(
  members: readonly { iterationMs: number; aloneMs?: number | undefined }[],
  measuredMs: number,
): Speedup['limit'] {
  // The first iterations of a process are slow, so the time from before joining can be too long.
  const aloneMs = members.map(({ iterationMs, aloneMs = iterationMs }) => Math.min(iterationMs, aloneMs))
  const [fastestMs, busyMs] = [Math.min(...aloneMs), workMs(members.map(({ iterationMs }) => iterationMs))]
  const efficiencies: [Speedup['limit'], number][] = [
    ['members', NOTABLE_EFFICIENCY],
    ['slower_members', fastestMs / members.length / workMs(aloneMs)],
    ['slower_together', workMs(aloneMs) / busyMs],
    ['waiting', busyMs / measuredMs],
  ]
  return efficiencies.reduce((least, each) => (each[1] < least[1] ? each : least))[0]
}
