/** Connects the maintenance loops to libp2p: detecting silent connections, closing surplus connections, and repairing gossip streams. */
import type { Connection } from '@libp2p/interface'
import type { PeerId } from '../../ports/network.ts'
import type { Random } from '../../ports/random.ts'
import type { Gossip } from '../gossipsub/gossipsub.ts'
import { type Dials, linkOf } from '../libp2p-internals.ts'
import type { Node } from '../node.ts'
import type { RequestContext } from '../streams/requests.ts'
import { isDirect } from './admission.ts'
import { dialAnew } from './dial-anew.ts'
import type { Introductions } from './introductions.ts'
import { gossipsBothWays, repairLinks } from './repair.ts'
import type { Room } from './room.ts'
import { watchSilence } from './silence.ts'

export interface UpkeepContext extends RequestContext {
  readonly node: Node
  readonly random: Random
  readonly gossip: Gossip
  /** Dials through libp2p's transports directly, which can open a second connection to a connected peer. */
  readonly dials: Dials
  /** Closes surplus connections. */
  readonly room: Room
  /** Gives a neighbour other peers' addresses before it is disconnected. */
  readonly introductions: Introductions
  readonly dial: (address: string, signal: AbortSignal) => Promise<PeerId>
}

/** Starts the maintenance loops, which run until the network stops. */
export function keepUp(context: UpkeepContext): void {
  const { node, clock, random, log, admission, gossip, dials, dial, stopping } = context
  const addresses = (peer: PeerId) => admission.peers().find(({ id }) => id === peer)?.addresses ?? []
  const silence = {
    clock,
    log,
    connections: () => node.getConnections().filter((connection) => connection.status === 'open' && isDirect(connection)),
    heard: (connection: Connection) => linkOf(connection).maConn.socket.bytesRead,
    ping: (connection: Connection) => linkOf(connection).muxer.ping(),
    anew: (connection: Connection, onSocket: () => void, signal: AbortSignal) =>
      dialAnew(connection, { clock, dials, addresses: addresses(connection.remotePeer.toString()), onSocket, signal }),
    end: (connection: Connection, reason: Error) => connection.abort(reason),
  }
  void watchSilence(silence, stopping)
  const hangUp = (peer: PeerId) => admission.hangUp(peer)
  // Maps each direct peer to whether its connection must be kept.
  const neighbours = () => {
    const relays = relaysOf(node)
    return new Map(admission.directPeers().map(({ id }) => [id, gossip.isInMesh(id) || relays.has(id)]))
  }
  const introduce = (peer: PeerId) => context.introductions.introduce(context, peer)
  void context.room.run({ clock, log, neighbours, introduce, hangUp }, stopping)
  const repair = {
    clock,
    random,
    log,
    // Gossip never runs through a relay.
    links: () => new Map(admission.directPeers().map(({ id }) => [id, gossip.knows(id) && gossipsBothWays(admission.connections(id))])),
    addresses,
    connected: (peer: PeerId) => admission.has(peer),
    hangUp,
    dial,
  }
  void repairLinks(repair, stopping)
}

/** The relays on which we have a reservation, and the peers that have a reservation with us. */
function relaysOf(node: Node): ReadonlySet<PeerId> {
  const ours = node.getMultiaddrs().flatMap((address) => /\/p2p\/([^/]+)\/p2p-circuit/.exec(address.toString())?.[1] ?? [])
  return new Set([...ours, ...[...(node.services.relay?.reservations.keys() ?? [])].map(String)])
}
