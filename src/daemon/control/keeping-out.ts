/** The control commands about peers: list, ban and unban. */

import type { PeerRow } from '../../observe/terminal/peers-text.ts'
import type { Peer } from '../../peer/peer.ts'
import type { Network, PeerId } from '../../ports/network.ts'
import { peerIdBytes } from '../../util/addresses/peer-id.ts'
import { usageError } from '../../util/errors.ts'
import { MAX_BAN_SECONDS, MAX_BAN_WHY, MIN_PEER_SUFFIX } from '../limits.ts'
import type { Bans } from './bans.ts'

export interface AccessControl {
  readonly peer: Peer
  readonly network: Network
  readonly bans: Bans
}

/** All peers that are known or banned. */
export function listPeers({ peer, network, bans }: AccessControl): readonly PeerRow[] {
  const connected = new Map(network.peers().map(({ id, addresses }) => [id, addresses]))
  const banned = new Map(bans.list().map(({ peer: id, ...ban }) => [id, ban]))
  const names = peer.membership.names()
  const remotes = new Map(peer.remotes.listed().map((remote) => [remote.id, remote]))
  return [...new Set([...remotes.keys(), ...banned.keys()])].map((id) => {
    const remote = remotes.get(id)
    return {
      id,
      name: (remote && names.get(id)) ?? null,
      trusted: peer.trusted.has(id) && !banned.has(id),
      state: banned.has(id) ? 'banned' : remote!.state,
      ...(remote?.joinFailure && !banned.has(id) && { joinFailure: remote.joinFailure }),
      addresses: (remote && connected.get(id)) ?? remote?.heartbeat?.addresses ?? [],
      steps: remote?.heartbeat?.steps ?? null,
      returnMean: remote?.heartbeat?.returnMean ?? null,
      mixes: remote?.mixes ?? 0,
      refused: Object.fromEntries(remote?.refusals ?? []),
      ban: banned.get(id) ?? null,
    }
  })
}

/** Bans a peer and disconnects it. The unvalidated `request` has `peer` (an id or a suffix of one), `why`, and `seconds` (or null). */
export async function banPeer(access: AccessControl, request: Readonly<Record<string, unknown>>): Promise<{ readonly peer: PeerId }> {
  const { why, seconds } = request
  const id = namedPeer(access, request.peer)
  if (id === access.network.id) throw usageError('A peer cannot ban itself; give the id of another one.')
  if (typeof why !== 'string' || why.length > MAX_BAN_WHY) throw usageError(`--why is a text of at most ${MAX_BAN_WHY} characters.`)
  if (seconds !== null && !(typeof seconds === 'number' && Number.isSafeInteger(seconds) && seconds > 0 && seconds <= MAX_BAN_SECONDS)) {
    throw usageError(`--for is a time of at most ${MAX_BAN_SECONDS / 86_400} days; leave it out for a ban without an end.`)
  }
  await access.bans.ban(id, why, seconds)
  access.peer.membership.shutOut(id)
  await access.network.hangUp(id)
  return { peer: id }
}

export async function unbanPeer(access: AccessControl, request: Readonly<Record<string, unknown>>): Promise<{ readonly peer: PeerId }> {
  const id = namedPeer(access, request.peer)
  if (!(await access.bans.lift(id))) throw usageError(`Peer ${id} is not banned.`)
  return { peer: id }
}

/** The full id of the peer that `text` names, either by its id or by the last characters of its id. */
function namedPeer(access: AccessControl, text: unknown): PeerId {
  if (typeof text !== 'string') throw usageError('No peer was named.')
  if (peerIdBytes(text) !== null) return text
  const ending = text.replace(/^\.+/, '')
  const matches = ending.length < MIN_PEER_SUFFIX ? [] : listPeers(access).filter(({ id }) => id.endsWith(ending))
  const [only, ...others] = matches
  if (only === undefined || others.length > 0) {
    const what = only === undefined ? 'No peer is' : `${matches.length} peers are`
    throw usageError(`${what} known by an id that ends in "${text}"; give the whole id, as grapevine peers prints it.`)
  }
  return only.id
}
