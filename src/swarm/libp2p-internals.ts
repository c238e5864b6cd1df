/**
 * Everything that Grapevine uses of libp2p beyond its public interfaces, and every cast that leads there. The compiler cannot see an upgrade break these;
 * test/swarm/libp2p-internals.test.ts looks at each on running nodes. Loads nothing, so that a browser tab uses it too.
 */
import type { Server, Socket } from 'node:net'
import type { GossipSub, Message, PublishResult } from '@chainsafe/libp2p-gossipsub'
import type { TopicScoreParams } from '@chainsafe/libp2p-gossipsub/score'
import type { PublishOpts } from '@chainsafe/libp2p-gossipsub/types'
import type {
  Connection,
  Listener,
  MessageStream,
  MultiaddrConnection,
  StreamMessageEvent,
  StreamMuxer,
  Transport,
} from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { PeerId } from '../ports/network.ts'

/**
 * The transport manager, which hands options on to the transport: `onSocket` is for ours, and `line` for that of browsers, where one of the two sides
 * that dial is no `initiator` of the handshake.
 */
export interface Dials {
  dial(address: Multiaddr, options: DialOptions): Promise<Connection>
}

interface DialOptions {
  readonly signal: AbortSignal
  readonly onSocket?: () => void
  readonly line?: object
  readonly initiator?: boolean
}

export function dialsOf(components: { readonly transportManager: unknown }): Dials {
  return components.transportManager as Dials
}

/** A timer that libp2p forgets when it stops: the next update of its stored addresses, a second after a listener closed. */
export interface Leftovers {
  readonly addressManager: { readonly _updatePeerStoreAddresses: { stop(): void } }
}

export function leftoversOf({ addressManager }: { readonly addressManager: unknown }): Leftovers {
  return { addressManager } as Leftovers
}

/** What lies under a direct connection. */
export function linkOf(connection: Connection): { readonly maConn: SocketConnection; readonly muxer: { ping(): Promise<number> } } {
  return connection as never
}

/** A TCP connection before it is upgraded. */
export interface SocketConnection {
  readonly socket: Socket
  sendData(pieces: Iterable<Uint8Array> & { readonly byteLength: number }): { readonly sentBytes: number; readonly canSendMore: boolean }
}

export function socketConnectionOf(connection: MultiaddrConnection): SocketConnection {
  return connection as never
}

/** The multiplexer reads the direction when the connection is upgraded. */
export function makeInbound(connection: MultiaddrConnection): void {
  Object.assign(connection, { direction: 'inbound' })
}

/** Of a TCP listener. */
export function serverOf(listener: Listener): Server {
  return (listener as unknown as { readonly server: Server }).server
}

/** The WebSocket transport, with the method that opens a socket for each dial. */
export function connectingOf(
  transport: Transport,
): Transport & { _connect(address: Multiaddr, options: { readonly signal?: AbortSignal; readonly line?: object }): Promise<WebSocket> } {
  return transport as never
}

/** What `_connect` opened. */
export function webSocketOf(connection: MultiaddrConnection): WebSocket {
  return (connection as unknown as { readonly websocket: WebSocket }).websocket
}

export type Bytes = StreamMessageEvent['data']

/** A connection that Noise has secured. Messages come one at a time. */
interface Cipher {
  readonly handshake: { decrypt(message: Bytes): Bytes }
  readonly decoder: { lengthDecoder: (bytes: Bytes) => number }
  encrypt(bytes: Bytes): Bytes
  decrypt(message: Bytes): Bytes
}

export function cipherOf(connection: MessageStream): Cipher {
  return connection as never
}

/** yamux's muxer takes bytes through `onData`; what that throws ends the connection. */
interface Yamux extends StreamMuxer {
  onData(bytes: Uint8Array | Iterable<Uint8Array>): void
  _newStream(...details: readonly unknown[]): YamuxStream
}

export function yamuxOf(muxer: StreamMuxer): Yamux {
  return muxer as Yamux
}

/** yamux's state of a stream that both sides know. Before it, window updates carry the flags that open the stream. */
export const ESTABLISHED = 3

/** The receiving side of a stream of yamux. */
export interface YamuxStream {
  readonly state: number
  /** Bytes that the other side may send in all, and of them those that are left. */
  readonly recvWindow: number
  readonly recvWindowCapacity: number
  sendWindowUpdate(): void
  abort(error: Error): void
}

/** And its sending side. */
export interface SendingStream {
  readonly writeBufferLength: number
  /** Bytes that the other side has room for: all that it gave, less what was sent and it has not taken in. */
  readonly sendWindowCapacity: number
  /** Milliseconds; negative before the first ping. */
  getRTT(): number
  /** The other side has room for more. */
  handleWindowUpdate(frame: unknown): void
}

/** How gossipsub sends. */
export interface Sending {
  readonly heartbeatTicks: number
  readonly streamsOutbound: ReadonlyMap<PeerId, { readonly rawStream: SendingStream }>
  sendRpc(neighbour: PeerId, frame: Frame): boolean
  sendRpcInBatch(neighbours: Set<PeerId>, frame: Frame): void
  readonly topics: ReadonlyMap<string, ReadonlySet<PeerId>>
  selectPeersToForward(topic: string, from?: PeerId, except?: ReadonlySet<PeerId>): Set<PeerId>
  forwardMessage(id: string, message: { readonly data?: Uint8Array }, from: PeerId | undefined, except?: ReadonlySet<PeerId>): void
  doEmitGossip(topic: string, neighbours: ReadonlySet<PeerId>, ids: Uint8Array[]): void
}

/** A frame of gossipsub, as far as it is written or read here. */
export interface Frame {
  readonly subscriptions: readonly []
  readonly messages: readonly { readonly data?: Uint8Array }[]
  readonly control?: Readonly<Record<'ihave' | 'iwant' | 'graft' | 'prune', readonly []>> & {
    readonly idontwant: readonly { readonly messageIDs: readonly Uint8Array[] }[]
  }
}

/** Gossipsub with the options of one publication, parameters of topics that are learned later, and the timer of its next heartbeat. */
export interface Gossiping extends Omit<GossipSub, 'publish'>, Sending {
  readonly mesh: ReadonlyMap<string, ReadonlySet<string>>
  readonly msgIdFn: (message: Message) => Uint8Array | Promise<Uint8Array>
  publish(topic: string, bytes: Uint8Array, options: PublishOpts): Promise<PublishResult>
  readonly score: { readonly params: { readonly topics: Record<string, TopicScoreParams> } }
  readonly status: { readonly heartbeatTimeout?: NodeJS.Timeout }
}

export function gossipingOf(service: GossipSub): Gossiping {
  return service as never
}
