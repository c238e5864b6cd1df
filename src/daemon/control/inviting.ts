/**
 * Builds the invite token of a running peer. The token lists the peer's own addresses, and then one address each of two other peers, in
 * case the inviting peer has left.
 */

import { isLoopback, peerOf, readAddress } from '../../util/addresses/address.ts'
import { GrapevineError } from '../../util/errors.ts'
import { encodeInvitation } from '../../wire/invitation.ts'
import { MAX_INVITATION_ADDRESSES } from '../../wire/limits.ts'
import type { AccessControl } from './keeping-out.ts'

/** The number of other peers that a token lists. */
const OTHER_PEERS = 2

/**
 * Returns the invite token, which includes `swarmKey` only if `withKey` is set. Without the run's `secret`, peers that join with the token
 * are untrusted. Throws `no_swarm_key` if `withKey` is set and the swarm has no key.
 */
export function invitation(
  { peer, network }: AccessControl,
  withKey: boolean,
  swarmKey: Uint8Array | null,
  secret?: Uint8Array | null,
): string {
  if (withKey && swarmKey === null) throw new GrapevineError('no_swarm_key', 'local', 'This swarm has no key: leave out --with-key.')
  // List only trusted peers, because a joiner takes its first parameters from whichever peer answers first.
  const others = peer.membership.addressBook().filter((address) => peer.trusted.may(peerOf(address) ?? '', 'give', 'requested replica'))
  const addresses = tokenAddresses(network.addresses(), others)
  return encodeInvitation({ run: peer.run.id, addresses, swarmKey: withKey ? swarmKey : null, secret: secret ?? undefined })
}

/** The addresses for the token. Loopback addresses are left out if there are others, because they are useless on another machine. */
function tokenAddresses(own: readonly string[], known: readonly string[]): readonly string[] {
  const mine = reachable(own)
  const self = new Set(own.map(peerOf))
  const onlyHere = mine.every(isLoopback)
  const byPeer = new Map<string, string>()
  for (const address of known) {
    const peer = peerOf(address)
    if (peer === null || self.has(peer) || byPeer.has(peer) || (isLoopback(address) && !onlyHere)) continue
    if ('fault' in readAddress(address, 'dial')) continue
    byPeer.set(peer, address)
  }
  const others = [...byPeer.values()].slice(0, OTHER_PEERS)
  return [...mine.slice(0, MAX_INVITATION_ADDRESSES - others.length), ...others]
}

function reachable(addresses: readonly string[]): readonly string[] {
  const usable = addresses.filter((address) => !('fault' in readAddress(address, 'dial')))
  const beyond = usable.filter((address) => !isLoopback(address))
  return beyond.length > 0 ? beyond : usable
}
