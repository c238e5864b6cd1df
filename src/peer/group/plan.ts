/**
 * Plans the next iteration of a gradient-averaging group from its peers' statuses: its members, their shares of the rollout, and whose
 * state they start from. The function is pure, so members that received the same statuses compute the same plan.
 *
 * In a status, `serial` is a random number that identifies it, `digest` is a hash of the peer's training state, and `reaches` lists the
 * peers with which it can form a group.
 */
import { digestOf } from '../../util/digest.ts'
import { MAX_GROUP_PEERS, type MemberStatus, type Plan } from '../../wire/group/messages.ts'
import { SHARE } from './limits.ts'

/** What a member reports between iterations: its own status, and the statuses of the peers that asked it to join. */
export interface StatusReport {
  readonly status: MemberStatus
  readonly newcomers: readonly MemberStatus[]
}

/**
 * `last` is the plan of the iteration that has just ended. It is null for a peer that was in no group, and `reports` then holds only that
 * peer's report.
 */
export function nextPlan(reports: readonly StatusReport[], last: Plan | null): Plan {
  const members = connected([], byId(reports.map(({ status }) => status)))
  const heard = reports.filter(({ status }) => members.includes(status))
  const isKnownToAll = ({ id, serial }: MemberStatus) =>
    heard.every(({ newcomers }) => newcomers.some((status) => status.id === id && status.serial === serial))
  // A newcomer repeats its request when it reaches more peers. Members may hold different copies, so all use the first member's.
  const { newcomers } = heard.find(({ status }) => status === members[0])!
  const all = byId(connected(members, byId(newcomers.filter(isKnownToAll))))
  // True if the members differ from those of the last iteration.
  const isNew = all.length > members.length || all.length !== last?.statuses.length
  const source = sourceOf(members, all)
  // The tag identifies this iteration in the members' messages.
  const tag = {
    iteration: (last?.tag.iteration ?? 0) + 1,
    members: digestOf(Float64Array.from(all, ({ serial }) => serial)),
    digest: source.digest,
  }
  const shares = sharesOf(all, isNew)
  return { tag, source: source.id, isNew, statuses: all.map((status, i) => ({ ...status, reaches: [], share: shares[i]! })) }
}

function byId(statuses: readonly MemberStatus[]): MemberStatus[] {
  return statuses.toSorted((a, b) => (a.id < b.id ? -1 : 1))
}

/**
 * Extends `taken` with each peer of `more`, in order, that can reach and be reached by all peers taken so far, up to the group's size
 * limit.
 */
function connected(taken: readonly MemberStatus[], more: readonly MemberStatus[]): MemberStatus[] {
  const all = [...taken]
  for (const status of more) {
    const fits = all.every(({ id, reaches }) => id !== status.id && reaches.includes(status.id) && status.reaches.includes(id))
    if (fits && all.length < MAX_GROUP_PEERS) all.push(status)
  }
  return all
}

/**
 * The peer whose state the group uses: the first member that has the most common state, unless a newcomer's state has more training steps.
 */
function sourceOf(members: readonly MemberStatus[], all: readonly MemberStatus[]): MemberStatus {
  const holders = (status: MemberStatus) => members.filter(({ digest }) => digest === status.digest).length
  const usual = members.reduce((best, status) => (holders(status) > holders(best) ? status : best))
  return all.reduce((best, status) => (!members.includes(status) && status.steps > best.steps ? status : best), usual)
}

/** The members' shares of the rollout, in proportion to their speeds. */
function sharesOf(statuses: readonly MemberStatus[], isNew: boolean): number[] {
  const inProportion = (values: number[]) => values.map((value) => value / values.reduce((sum, each) => sum + each))
  const bySpeed = inProportion(statuses.map(({ iterationMs }) => 1 / iterationMs))
  const wanted = inProportion(bySpeed.map((share) => Math.max(share, SHARE.least / statuses.length)))
  const stay = !isNew && statuses.every(({ share }, i) => Math.abs(share / wanted[i]! - 1) < SHARE.tolerance)
  return stay ? statuses.map(({ share }) => share) : wanted
}
