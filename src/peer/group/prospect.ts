/**
 * Chooses the gradient-averaging group that a peer should join, as a pure function of the groups that other peers announce. Peers with the
 * same announcements assign the free slots in the same way. Many peers that start together thus form all their groups at once, and none
 * connects to more peers than fit into one group.
 */
import type { PeerId } from '../../ports/network.ts'
import { MAX_GROUP_PEERS } from '../../wire/group/messages.ts'

export interface Prospect {
  /**
   * The members of the best other group (see `outranks`) that has room, or null if there is none. A peer that is in no group counts as a
   * group of one.
   */
  readonly group: readonly PeerId[] | null
  /** The members of `group`, followed by the other peers that are expected to join it. */
  readonly peers: readonly PeerId[]
}

/** `own` lists the members of this peer's group. `announced` maps each other peer, in id order, to the group members that it announces. */
export function prospectOf(own: readonly PeerId[], announced: ReadonlyMap<PeerId, readonly PeerId[]>): Prospect {
  const others = [...announced.keys()].filter((id) => !own.includes(id))
  const membersOf = (id: PeerId): PeerId[] => announced.get(id)!.filter((member) => !own.includes(member))
  const best = (among: readonly PeerId[]): readonly PeerId[] | null =>
    among
      .map((id) => among.filter((member) => member === id || announced.get(id)?.includes(member)))
      .reduce<readonly PeerId[] | null>((first, group) => (first === null || outranks(group, first) ? group : first), null)
  // One member's message shows that a group is full, even if the messages of the other members are older or still under way.
  const full = new Set(others.map(membersOf).flatMap((members) => (members.length + own.length > MAX_GROUP_PEERS ? members : [])))
  const free = others.filter((id) => !full.has(id))

  // Fill the groups one by one, best first, with the ungrouped peers that have the lowest ids, until this peer has a slot.
  for (let left = own.length === 1 && free.length >= MAX_GROUP_PEERS ? [...own, ...free].sort() : []; left.length > 1;) {
    const group = best(left)!
    const single = left.filter((id) => !group.includes(id) && (announced.get(id)?.length ?? 1) === 1)
    const taken = [...group, ...single].slice(0, MAX_GROUP_PEERS)
    const peers = taken.filter((id) => id !== own[0])
    if (peers.length < taken.length) return { group: best(peers.toSorted()), peers }
    left = left.filter((id) => !taken.includes(id))
  }
  // A peer that was assigned no slot still asks to join, because one of the assigned peers may decide to stay out.
  const group = best(free)
  return { group, peers: [...new Set([...(group ?? []), ...free])].slice(0, MAX_GROUP_PEERS) }
}

/**
 * Whether the members of `other` should move to `group`: the larger group wins, and then the one with the lowest peer id. Both lists must
 * be sorted.
 */
export function outranks(group: readonly PeerId[], other: readonly PeerId[]): boolean {
  return group.length === other.length ? group[0]! < other[0]! : group.length > other.length
}
