/**
 * For every stream, libp2p notes the protocol in its peer store: it takes a lock, and decodes, sorts and encodes the peer's whole record. Here a note
 * that was just made for the same connection is skipped.
 */
import type { Peer, PeerId, PeerStore } from '@libp2p/interface'
import type { Clock } from '../../ports/clock.ts'

/** After this a note is made again, which also keeps the record from expiring. */
const NOTED_MS = 60_000

export function skipKnownProtocols(store: Pick<PeerStore, 'merge'>, clock: Pick<Clock, 'now'>): void {
  const merge = store.merge.bind(store)
  // Each connection has a PeerId object of its own, so an entry goes with its connection.
  const noted = new WeakMap<PeerId, { readonly peer: Peer; readonly atMs: number }>()
  store.merge = async (id, data, options) => {
    const last = noted.get(id)
    const mayBeKnown = last !== undefined && clock.now() - last.atMs < NOTED_MS && Object.keys(data).length === 1
    if (mayBeKnown && data.protocols?.every((protocol) => last.peer.protocols.includes(protocol))) return last.peer
    const peer = await merge(id, data, options)
    noted.set(id, { peer, atMs: clock.now() })
    return peer
  }
}
