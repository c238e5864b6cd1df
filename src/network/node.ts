/** Creates the libp2p node, configured with the constants in `limits.ts`. Nothing runs until the node's `start` is called. */

import type { GossipSub, GossipSubComponents } from '@chainsafe/libp2p-gossipsub'
import type { CircuitRelayService, CircuitRelayTransportComponents } from '@libp2p/circuit-relay-v2'
import { type Identify, identify } from '@libp2p/identify'
import { type Ed25519PrivateKey, FaultTolerance, type Libp2p, type Logger, type PeerId, type Transport } from '@libp2p/interface'
import type { MulticastDNSComponents } from '@libp2p/mdns'
import { type Ping, ping } from '@libp2p/ping'
import type { TCPComponents } from '@libp2p/tcp'
import { type YamuxMuxerInit, yamux } from '@libp2p/yamux'
import { createLibp2p } from 'libp2p'
import type { Clock } from '../ports/clock.ts'
import { encodeSwarmKey } from '../store/formats/swarm-key.ts'
import { GrapevineError } from '../util/errors.ts'
import { MAX_STREAM_WINDOW_BYTES } from '../wire/limits.ts'
import { AGENT_VERSION } from '../wire/protocol.ts'
import { gossipingOf, type Leftovers, leftoversOf } from './libp2p-internals.ts'
import * as limits from './limits.ts'
import { type Relaying, relayServices, relayTransports } from './links/relaying.ts'
import { leanNoise } from './streams/encryption.ts'
import { guarded } from './streams/frame-guard.ts'
import { skipKnownProtocols } from './streams/known-protocols.ts'

export type Node = Libp2p<{ identify: Identify; ping: Ping; gossip: GossipSub; leftovers: Leftovers; relay?: CircuitRelayService }>

/** Thrown if this peer dialled a peer that is banned here or is not on the allow-list. */
export class UnwelcomeError extends Error {
  override readonly name = 'UnwelcomeError'
}

/** Thrown if this peer dialled a peer whose key type is not Ed25519, and which therefore cannot be a Grapevine peer. */
export class ForeignIdentityError extends Error {
  override readonly name = 'ForeignIdentityError'
}

export interface NodeParts extends Relaying {
  readonly privateKey: Ed25519PrivateKey
  /** The 32-byte key of a private swarm, or null. */
  readonly swarmKey: Uint8Array | null
  /** False for a peer that is banned here, or is not on the allow-list. */
  readonly admits: (peer: string) => boolean
  readonly clock: Clock
  /** Called with a code for every connection that is refused, or closed because of invalid data. */
  readonly refused: (code: string) => void
  /** Called for each peer that dials this one and that `admits` rejects. */
  readonly onUnwelcome: (peer: string) => void
  readonly listen: readonly string[]
  readonly announce: readonly string[]
  readonly transport: (components: TCPComponents) => Transport
  readonly gossip: (components: GossipSubComponents) => GossipSub
  /** Called once with libp2p's components, before anything starts. */
  readonly onComponents: (components: Components) => void
}

/** The internal components of libp2p that Grapevine needs. */
export type Components = MulticastDNSComponents & Pick<CircuitRelayTransportComponents, 'transportManager'>

/** A logger that does nothing. libp2p's own prints only if DEBUG is set, but creates three more loggers for every stream regardless. */
const SILENT: Logger = Object.assign(() => {}, { enabled: false, error() {}, trace() {}, newScope: () => SILENT })

export async function createNode(parts: NodeParts): Promise<Node> {
  // Only Ed25519 keys are accepted. No version of Grapevine uses others, and RSA and other types cost more to verify and have enabled
  // attacks.
  const isOther = (peer: PeerId) => peer.type !== 'Ed25519'
  const isUnwelcome = (peer: PeerId) => isOther(peer) || !parts.admits(peer.toString())
  const denyInbound = (peer: PeerId) => {
    const denied = isUnwelcome(peer)
    if (denied) parts.refused(isOther(peer) ? 'other_identity' : 'not_admitted')
    if (denied && !isOther(peer)) parts.onUnwelcome(peer.toString())
    return denied
  }
  const denyOutbound = (peer: PeerId) => {
    // Throws instead of returning true, because libp2p's error for a denied connection does not give the reason.
    if (isOther(peer)) throw new ForeignIdentityError()
    if (!parts.admits(peer.toString())) throw new UnwelcomeError()
    return false
  }
  const node = await createLibp2p({
    start: false,
    ...(globalThis.process?.env.DEBUG ? {} : { logger: { forComponent: () => SILENT } }),
    privateKey: parts.privateKey,
    nodeInfo: { userAgent: AGENT_VERSION },
    addresses: { listen: [...parts.listen], announce: [...parts.announce] },
    transports: [parts.transport, ...relayTransports()],
    connectionEncrypters: [leanNoise()],
    streamMuxers: [
      watchedYamux(parts, {
        maxInboundStreams: limits.MAX_STREAMS,
        maxOutboundStreams: limits.MAX_STREAMS,
        maxEarlyStreams: limits.MAX_EARLY_STREAMS,
        enableKeepAlive: true,
        keepAliveInterval: limits.KEEP_ALIVE_MS,
        streamOptions: {
          initialStreamWindowSize: limits.STREAM_WINDOW_BYTES,
          maxStreamWindowSize: MAX_STREAM_WINDOW_BYTES,
          maxReadBufferLength: limits.MAX_READ_BUFFER_BYTES,
          maxWriteBufferLength: limits.MAX_WRITE_BUFFER_BYTES,
        },
      }),
    ],
    transportManager: { faultTolerance: FaultTolerance.FATAL_ALL },
    connectionGater: {
      // By default, libp2p in a browser refuses to dial private addresses and addresses without TLS.
      denyDialMultiaddr: () => false,
      denyInboundEncryptedConnection: denyInbound,
      denyOutboundEncryptedConnection: denyOutbound,
      denyInboundRelayReservation: isUnwelcome,
      denyOutboundRelayedConnection: (from, to) => isUnwelcome(from) || isUnwelcome(to),
      denyInboundRelayedConnection: (_relay, from) => isUnwelcome(from),
    },
    ...(parts.swarmKey === null ? {} : { connectionProtector: await protector(parts.swarmKey) }),
    connectionManager: {
      maxConnections: limits.MAX_CONNECTIONS + limits.MAX_EXCESS_CONNECTIONS,
      inboundConnectionThreshold: limits.INBOUND_CONNECTIONS_PER_SECOND,
      maxIncomingPendingConnections: limits.MAX_PENDING_INBOUND,
      maxParallelDials: limits.MAX_PARALLEL_DIALS,
      maxDialQueueLength: limits.MAX_QUEUED_DIALS,
      maxPeerAddrsToDial: limits.MAX_ADDRESSES_PER_PEER,
      dialTimeout: limits.DIAL_BACKSTOP_MS,
      addressDialTimeout: limits.DIAL_BACKSTOP_MS,
      connectionCloseTimeout: limits.CLOSE_TIMEOUT_MS,
      inboundUpgradeTimeout: limits.HANDSHAKE_TIMEOUT_MS,
      inboundStreamProtocolNegotiationTimeout: limits.HANDSHAKE_TIMEOUT_MS,
      outboundStreamProtocolNegotiationTimeout: limits.HANDSHAKE_TIMEOUT_MS,
      // Grapevine decides itself which connections to keep and when to redial.
      reconnectRetries: 0,
    },
    // libp2p's monitor closes a connection after a few seconds of silence. links/silence.ts replaces it and is more tolerant.
    connectionMonitor: { enabled: false },
    services: {
      // `Admission` runs identify itself, because it needs the result.
      identify: identify({
        runOnConnectionOpen: false,
        runOnLimitedConnection: true,
        timeout: limits.IDENTIFY_TIMEOUT_MS,
        maxMessageSize: limits.MAX_IDENTIFY_BYTES,
      }),
      ping: ping({ maxInboundStreams: limits.MAX_PINGS }),
      gossip: parts.gossip,
      ...(await relayServices(parts)),
      // Not a real service: it captures libp2p's components, including the timer that `stopNode` must cancel.
      leftovers: (components: Components): Leftovers => {
        parts.onComponents(components)
        return leftoversOf(components)
      },
    },
  })
  skipKnownProtocols(node.peerStore, parts.clock)
  return node
}

/** Imports the private-network module on demand, because most swarms do not use a key. */
async function protector(swarmKey: Uint8Array) {
  const { preSharedKey } = await import('@libp2p/pnet')
  return preSharedKey({ psk: encodeSwarmKey(swarmKey) })
}

function watchedYamux({ clock, refused }: NodeParts, init: YamuxMuxerInit): ReturnType<typeof yamux> {
  const create = yamux(init)
  return () => guarded(create(), clock, () => refused('bad_multiplexing')) as ReturnType<ReturnType<typeof yamux>>
}

/** Stops the node, and cancels the timers that libp2p leaves behind, which would keep the process alive for up to a second. */
export async function stopNode(node: Node): Promise<void> {
  const { status } = gossipingOf(node.services.gossip)
  await node.stop()
  clearTimeout(status.heartbeatTimeout)
  node.services.leftovers.addressManager._updatePeerStoreAddresses.stop()
}

/** Turns a failed start of the node into an error for the user. */
export function cannotListen(error: unknown, listen: readonly string[]): GrapevineError {
  const text = String(error)
  const where = listen.find((address) => text.includes(address)) ?? listen.join(', ')
  if (text.includes('EADDRINUSE')) {
    return new GrapevineError(
      'address_in_use',
      'local',
      `The port of ${where} is in use by another program; choose another one or end that program.`,
      { where },
    )
  }
  return new GrapevineError(
    'cannot_listen',
    'local',
    `Listening on ${where} failed; check that it is an address of this machine that you may use.`,
    {
      where,
      cause: text.slice(0, 500),
    },
  )
}
