/** Predicts the iteration time of a group that averages gradients, from its members' speeds and the link between them. */
import type { GroupDescription } from '../ports/group.ts'

/**
 * A gradient with at least this many values is sent as float16. From this size on, transferring the bytes takes longer than the fixed cost
 * of a message.
 */
export const HALVES_FROM_VALUES = 65_536

/**
 * From this many gradient values on, reduce-scatter followed by all-gather is faster at 1 Gbit/s: the bytes saved outweigh the second round
 * of messages.
 */
const SCATTERED_FROM_VALUES = 32_768

/**
 * The CPU time of an all-reduce per member, and per value that a member sends. It covers copying, encryption and summing, as measured
 * between two processes.
 */
const MEMBER_MS = 0.5
const VALUE_MS = 0.000_035

export interface Link {
  /** The one-way latency. */
  readonly latencyMs: number
  readonly msPerByte: number
}

export interface GroupFacts extends GroupDescription {
  /** The number of values in a gradient. */
  readonly values: number
  readonly link: Link
  /** The time that this peer would need for a whole iteration alone. `othersMs` has the same for each other member. */
  readonly ownMs: number
  readonly othersMs: readonly number[]
  /** The group's measured iteration time, if this peer is a member. */
  readonly measuredMs?: number | undefined
  /**
   * This peer's iteration time before it joined. `ownMs` can be higher, because members may share cores, and stepping fewer environments is
   * less efficient.
   */
  readonly beforeMs?: number
}

/**
 * Whether the all-reduce uses reduce-scatter, in which each member sums one range of the gradient for all. With two members that would save
 * no bytes.
 */
export function isScattered(members: number, values: number): boolean {
  return members > 2 && values >= SCATTERED_FROM_VALUES
}

/** The predicted communication time of one iteration: its all-reduces, plus the exchange of the members' statuses. */
export function exchangeMs(members: number, { values, updates, exchanges, link }: GroupFacts): number {
  if (members < 2) return 0
  const [copies, more] = isScattered(members, values) ? [(2 * (members - 1)) / members, updates] : [members - 1, 0]
  const valueMs = VALUE_MS + (values >= HALVES_FROM_VALUES ? 2 : 4) * link.msPerByte
  return (1 + exchanges + more) * (link.latencyMs + members * MEMBER_MS) + updates * copies * values * valueMs
}

function workMs(aloneMs: readonly number[]): number {
  return 1 / aloneMs.reduce((speed, ms) => speed + 1 / ms, 0)
}

/** The predicted iteration time of a group whose members would each need `aloneMs` for an iteration alone. */
export function groupMs(aloneMs: readonly number[], facts: GroupFacts): number {
  return workMs(aloneMs) + exchangeMs(aloneMs.length, facts)
}

/** The group's speed-up from one more peer like this one. This peer currently waits for `waitingMs` in each iteration. */
export function soonerWithOneMore(facts: GroupFacts, waitingMs: number): number {
  const all = [facts.ownMs, ...facts.othersMs]
  const moreMs = exchangeMs(all.length + 1, facts) - exchangeMs(all.length, facts)
  return (workMs(all) + waitingMs) / (workMs([...all, facts.ownMs]) + waitingMs + moreMs)
}
