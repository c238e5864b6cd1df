/**
 * All uses of libp2p's non-public internals, and the casts that reach them. The compiler cannot detect an upgrade that breaks them, so
 * test/network/libp2p-internals.test.ts checks each one on running nodes. This module imports only types, so browser tabs can use it too.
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
 * libp2p's transport manager, which passes dial options through to the transport. `onSocket` is for our TCP transport, and `line` (a WebRTC
 * link) for the browser's. When both sides dial, one of them sets `initiator` to false and answers the handshake.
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

/**
 * Access to a timer that libp2p fails to cancel when it stops. The timer updates the stored addresses one second after a listener closes.
 */
export interface Leftovers {
  readonly addressManager: { readonly _updatePeerStoreAddresses: { stop(): void } }
}

export function leftoversOf({ addressManager }: { readonly addressManager: unknown }): Leftovers {
  return { addressManager } as Leftovers
}

/** The socket and the multiplexer underneath a direct connection. */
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

/** Marks a dialled connection as inbound. The multiplexer reads the direction when the connection is upgraded. */
export function makeInbound(connection: MultiaddrConnection): void {
  Object.assign(connection, { direction: 'inbound' })
}

/** The Node server behind a libp2p TCP listener. */
export function serverOf(listener: Listener): Server {
  return (listener as unknown as { readonly server: Server }).server
}

/** The WebSocket transport, with the method that opens a socket for each dial. */
export function connectingOf(
  transport: Transport,
): Transport & { _connect(address: Multiaddr, options: { readonly signal?: AbortSignal; readonly line?: object }): Promise<WebSocket> } {
  return transport as never
}

/** The WebSocket that the transport's `_connect` opened for this connection. */
export function webSocketOf(connection: MultiaddrConnection): WebSocket {
  return (connection as unknown as { readonly websocket: WebSocket }).websocket
}

export type Bytes = StreamMessageEvent['data']

/** The internals of a connection encrypted by Noise. `decrypt` is called with one Noise message at a time. */
interface Cipher {
  readonly handshake: { decrypt(message: Bytes): Bytes }
  readonly decoder: { lengthDecoder: (bytes: Bytes) => number }
  encrypt(bytes: Bytes): Bytes
  decrypt(message: Bytes): Bytes
}

export function cipherOf(connection: MessageStream): Cipher {
  return connection as never
}

/** The internals of the yamux multiplexer. It receives bytes through `onData`, and an exception thrown there closes the connection. */
interface Yamux extends StreamMuxer {
  onData(bytes: Uint8Array | Iterable<Uint8Array>): void
  _newStream(...details: readonly unknown[]): YamuxStream
}

export function yamuxOf(muxer: StreamMuxer): Yamux {
  return muxer as Yamux
}

/**
 * The yamux state of a stream that both sides have acknowledged. In earlier states, window updates carry the flags that open the stream.
 */
export const ESTABLISHED = 3

/** The receiving side of a stream of yamux. */
export interface YamuxStream {
  readonly state: number
  /** The size of the receive window in bytes. `recvWindowCapacity` is how much of it the sender has not yet used. */
  readonly recvWindow: number
  readonly recvWindowCapacity: number
  sendWindowUpdate(): void
  abort(error: Error): void
}

/** The sending side of a yamux stream. */
export interface SendingStream {
  readonly writeBufferLength: number
  /** The bytes that the receiver still has room for: its window, minus what was sent but not yet acknowledged. */
  readonly sendWindowCapacity: number
  /** The round-trip time in milliseconds. It is negative before the first ping. */
  getRTT(): number
  /** Called when the receiver grants more window space. */
  handleWindowUpdate(frame: unknown): void
}

/** The private members through which gossipsub sends. */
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

/** The fields of a gossipsub RPC frame that Grapevine reads or writes. */
export interface Frame {
  readonly subscriptions: readonly []
  readonly messages: readonly { readonly data?: Uint8Array }[]
  readonly control?: Readonly<Record<'ihave' | 'iwant' | 'graft' | 'prune', readonly []>> & {
    readonly idontwant: readonly { readonly messageIDs: readonly Uint8Array[] }[]
  }
}

/**
 * Gossipsub with the private members that we use: per-message publish options, score parameters of topics added after the start, and the
 * heartbeat timer.
 */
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
