/**
 * A newcomer's side of joining a gradient-averaging group (group.ts). The newcomer sends every member a join request (`knock`) with its
 * status, and waits for a `welcome` message with the plan of the next iteration.
 *
 * A status has a random `serial` that identifies it, and lists the directly connected peers in `reaches`. `view()` lists the live peers,
 * including this one.
 */
import type { PeerId } from '../../ports/network.ts'
import { MAX_GROUP_PEERS, type MemberStatus, type Message, type Plan } from '../../wire/group/messages.ts'
import type { CooperationContext } from '../way.ts'
import { REDIAL_MS } from './limits.ts'
import type { Mailbox } from './mailbox.ts'
import type { Presence } from './presence.ts'

interface Context extends Pick<CooperationContext, 'view' | 'clock'> {
  readonly mailbox: Mailbox
  readonly presence: Presence
  /** Holds the peers whose connections must stay open during the request. */
  readonly expected: Set<PeerId>
}

/**
 * Asks the members of `group` to admit this peer, and returns the plan from their welcome. `plan` is null if no welcome arrived within
 * `ms`, or if meanwhile the group filled up or another group became the better choice.
 */
export async function requestToJoin(
  { mailbox, presence, view, clock, expected }: Context,
  group: readonly PeerId[],
  status: MemberStatus,
  ms: number,
): Promise<{ readonly plan: Plan | null; readonly isInTime: boolean }> {
  const isWelcome = (message: Message): message is Message<'welcome'> =>
    message.kind === 'welcome' && message.plan.statuses.some(({ id, serial }) => id === status.id && serial === status.serial)
  const asked = new Set<PeerId>()
  const dialledAtMs = new Map<PeerId, number>()
  let sent = status
  let plan = null as Plan | null

  // A newcomer is admitted only if it reaches every member and the other newcomers. So the request lists as many connected peers as fit
  // into it, and is repeated when there are more. It also goes to the members that have joined meanwhile.
  const ask = (members: readonly PeerId[], peers: readonly PeerId[]): void => {
    const reaches = presence.reached([...new Set([...peers, ...view()])]).slice(0, 2 * MAX_GROUP_PEERS)
    const dialled = peers.filter((id) => !reaches.includes(id) && clock.now() - (dialledAtMs.get(id) ?? -REDIAL_MS) >= REDIAL_MS)
    for (const id of peers) expected.add(id)
    for (const id of dialled) dialledAtMs.set(id, clock.now())
    if (dialled.length > 0) void presence.connect(dialled).then(() => mailbox.wake())
    const reachesMore = peers.some((id) => reaches.includes(id) && !sent.reaches.includes(id))
    if (reachesMore) sent = { ...status, reaches }
    const due = members.filter((id) => reaches.includes(id) && (reachesMore || !asked.has(id)))
    if (due.length > 0) mailbox.send(due, { kind: 'knock', status: sent })
    for (const id of due) asked.add(id)
  }
  const isOver = (): boolean => {
    for (const id of asked) plan ??= mailbox.take(id, isWelcome)?.plan ?? null
    // `prospect` gives the best group to join at present, and all the `peers` that are expected to be in it.
    const now = plan === null ? presence.prospect([status.id]) : null
    if (!now?.group?.some((id) => group.includes(id))) return true
    ask(now.group, now.peers)
    return false
  }

  const isInTime = await mailbox.until(isOver, ms)
  expected.clear()
  // A null `status` withdraws the request from the peers that did not end up in this peer's group.
  const members = plan?.statuses.map(({ id }) => id) ?? []
  mailbox.send(
    [...asked].filter((id) => !members.includes(id)),
    { kind: 'knock', status: null },
  )
  return { plan, isInTime }
}
