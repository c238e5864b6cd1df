/**
 * Avoids redundant writes to libp2p's peer store. For every new stream, libp2p records the protocol there, which takes a lock and decodes,
 * sorts and encodes the peer's whole record. That write is skipped if the protocol was recently recorded for the same connection.
 */
import type { Peer, PeerId, PeerStore } from '@libp2p/interface'
import type { Clock } from '../../ports/clock.ts'

/** After this many milliseconds a protocol is recorded again, which also keeps the peer's record from expiring. */
const NOTED_MS = 60_000

export function skipKnownProtocols(store: Pick<PeerStore, 'merge'>, clock: Pick<Clock, 'now'>): void {
  const merge = store.merge.bind(store)
  // Each connection has its own PeerId object, so an entry is garbage-collected with its connection.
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
