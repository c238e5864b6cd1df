/** How long an iteration takes a group that averages gradients, from its members' speeds and the link between them. */
import type { GroupDescription } from '../ports/group.ts'

/** Values from which a gradient travels in 16 bits: its bytes then take longer than its message. */
export const HALVES_FROM_VALUES = 65_536

/** Values from which a second exchange costs less than the bytes that it saves, at 1 Gbit/s. */
const SCATTERED_FROM_VALUES = 32_768

/** CPU time of an exchange for each member, and for each value that a member sends: copies, encryption and sums, as measured between two processes. */
const MEMBER_MS = 0.5
const VALUE_MS = 0.000_035

export interface Link {
  /** One way. */
  readonly latencyMs: number
  readonly msPerByte: number
}

export interface GroupFacts extends GroupDescription {
  /** Of a gradient. */
  readonly values: number
  readonly link: Link
  /** What a whole iteration takes this peer, and each of the others, alone. */
  readonly ownMs: number
  readonly othersMs: readonly number[]
  /** What it takes the group, where this peer is a member. */
  readonly measuredMs?: number | undefined
  /** What it took this peer before it joined. `ownMs` can be more: members may share cores, and fewer environments step less efficiently. */
  readonly beforeMs?: number
}

/** Whether each member sums one range of a gradient for all. Two would send as much either way. */
export function isScattered(members: number, values: number): boolean {
  return members > 2 && values >= SCATTERED_FROM_VALUES
}

/** Of one iteration's exchanges and its roll call. */
export function exchangeMs(members: number, { values, updates, exchanges, link }: GroupFacts): number {
  if (members < 2) return 0
  const [copies, more] = isScattered(members, values) ? [(2 * (members - 1)) / members, updates] : [members - 1, 0]
  const valueMs = VALUE_MS + (values >= HALVES_FROM_VALUES ? 2 : 4) * link.msPerByte
  return (1 + exchanges + more) * (link.latencyMs + members * MEMBER_MS) + updates * copies * values * valueMs
}

function workMs(aloneMs: readonly number[]): number {
  return 1 / aloneMs.reduce((speed, ms) => speed + 1 / ms, 0)
}

/** For members that take `aloneMs` by themselves. */
export function groupMs(aloneMs: readonly number[], facts: GroupFacts): number {
  return workMs(aloneMs) + exchangeMs(aloneMs.length, facts)
}

/** How many times sooner the group would learn with another peer like this one, which waits for `waitingMs` of each iteration. */
export function soonerWithOneMore(facts: GroupFacts, waitingMs: number): number {
  const all = [facts.ownMs, ...facts.othersMs]
  const moreMs = exchangeMs(all.length + 1, facts) - exchangeMs(all.length, facts)
  return (workMs(all) + waitingMs) / (workMs([...all, facts.ownMs]) + waitingMs + moreMs)
}
