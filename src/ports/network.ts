/**
 * The peer's interface to the network: publishing messages to topics, requests with one response each, and the list of connected peers.
 * `swarm` implements it with libp2p, and `sim` implements it in memory on virtual time.
 *
 * A request either returns its complete response or fails. Large data is fetched in ranges by the side that wants it.
 * A peer is identified by its libp2p peer id as text (Ed25519 only). Every id that the network passes on has been authenticated.
 */
export type PeerId = string

/**
 * A topic validator's decision about one message:
 * - `accept` delivers and forwards the message.
 * - `ignore` drops it without a penalty.
 * - `reject` drops it and lowers the score of the neighbour that sent it.
 * - `excess` drops a message far over its publisher's rate limit. The neighbour is penalised only if it is the publisher, and not if it
 *   merely forwarded the message.
 */
export type Verdict = 'accept' | 'ignore' | 'reject' | 'excess'

/**
 * Called once per message, before it is forwarded. It must return quickly and must not throw. `publisher` is the peer that signed the
 * message, and not the neighbour that forwarded it. It can be this peer, if our own message comes back or another process uses our key;
 * such a message is never forwarded, whatever the verdict.
 */
export type Validator = (publisher: PeerId, bytes: Uint8Array) => Verdict

/** A message, either whole or as a list of buffers that are sent in order without being concatenated first. */
export type Body = Uint8Array | readonly Uint8Array[]

/** Answers one request. If the handler throws, the stream is reset and the requester gets the error `reset`. */
export type RequestHandler = (peer: PeerId, body: Uint8Array) => Promise<Body>

export interface RequestOptions {
  /** Longest answer that will be read; a longer one fails with `too_large`. */
  readonly maxResponseBytes: number
  /** Total time for the request. */
  readonly timeoutMs: number
  /** Extra time for the other side to compute its response, added to the timeout for the first byte. */
  readonly workMs?: number
  readonly signal?: AbortSignal
  /** Allows the request to use a relayed connection. Only for small messages. */
  readonly overRelay?: boolean
  /**
   * Buffers for the response. If its length equals their total length, the network may fill them in order, and then resolves with the first
   * buffer.
   */
  readonly into?: readonly Uint8Array[]
}

export interface RemotePeer {
  readonly id: PeerId
  /** The addresses at which the peer was reached, or that it announced. */
  readonly addresses: readonly string[]
  /** The multiaddr that the peer's connection actually comes from. Absent if there is none, as with a relayed connection. */
  readonly observed?: string
  /** Set if the peer is reachable only through a relay. It can then receive heartbeats, but nothing larger. */
  readonly relayed?: true
}

export interface ServeOptions {
  /** Also serves requests over relayed connections. Only for small messages. */
  readonly overRelay?: boolean
}

export interface ChannelOptions {
  /** The largest allowed message. */
  readonly maxBytes: number
  /** Whether to accept a message from `peer`. It is called before each message is read. */
  readonly admits: (peer: PeerId) => boolean
  /** Whether the channel depends on its connection to `peer`, which is then never closed to make room for others. */
  readonly needs?: (peer: PeerId) => boolean
  /** Must not throw, nor change `bytes`. */
  readonly onMessage: (peer: PeerId, bytes: Uint8Array) => void
}

/**
 * Frequent one-way messages to directly connected peers. Messages arrive whole and in order, but can be lost without the sender being told.
 */
export interface Channel {
  /** `bytes` must not change afterwards. */
  send(peer: PeerId, bytes: Uint8Array): void
}

/** Why a peer was turned away: the allow-list lacks it, its major version differs, or a connected peer has the same identity. */
export type TurnedAway = 'not_allowed' | 'protocol_version' | 'same_identity'

export type PeerChange = { readonly id: PeerId; readonly state: 'connected' | 'disconnected' }

/**
 * The `GrapevineError` codes with which `dial` and `request` fail:
 * - `refused`: nothing listens at the address, or the peer is not connected.
 * - `timeout`: no response arrived in time.
 * - `other_network`: the remote program is not Grapevine.
 * - `protocol_version`: the remote peer has a different major version.
 * - `wrong_peer`: the remote peer's id differs from the one in the address.
 * - `self`: the address leads to this peer.
 * - `swarm_key`: one side is in a private swarm, and the other does not have its key.
 * - `not_admitted`: the remote peer disconnected as soon as it learned our id.
 * - `unwelcome`: this peer does not admit the remote peer.
 * - `malformed`: the address cannot be parsed.
 * - `too_large`: the response exceeds the limit.
 * - `reset`: the other side aborted the request.
 * - `relayed`: the peer is reachable only through a relay, which this request may not use.
 * - `closed`: the network is stopping.
 */
export type NetworkErrorCode =
  | 'refused'
  | 'timeout'
  | 'other_network'
  | 'protocol_version'
  | 'wrong_peer'
  | 'self'
  | 'swarm_key'
  | 'not_admitted'
  | 'unwelcome'
  | 'malformed'
  | 'too_large'
  | 'reset'
  | 'relayed'
  | 'closed'

export interface NetworkCounters {
  readonly bytesIn: number
  readonly bytesOut: number
}

/**
 * The traffic in large gossip messages over an interval of `ms`: the bytes that should have been sent to all responsive neighbours, and the
 * bytes actually sent.
 */
export interface Load {
  readonly ms: number
  readonly wantedBytes: number
  readonly sentBytes: number
}

export interface Network {
  readonly id: PeerId
  /** Addresses others can dial, each ending in /p2p/<id>. */
  addresses(): readonly string[]
  start(signal: AbortSignal): Promise<void>
  /** Closes all connections gracefully and releases every handle. Idempotent. */
  stop(): Promise<void>
  /**
   * Sends a message to all subscribers, and resolves with the number of peers that it was sent to, which may be 0. Throws `too_large` if
   * the message exceeds the topic's limit.
   */
  publish(topic: string, bytes: Uint8Array): Promise<number>
  /** Messages over `maxBytes` are rejected before `validator` sees them. */
  subscribe(topic: string, maxBytes: number, validator: Validator): void
  /** Connected peers known to be subscribed. */
  subscribers(topic: string): readonly PeerId[]
  request(peer: PeerId, protocol: string, body: Uint8Array, options: RequestOptions): Promise<Uint8Array>
  serve(protocol: string, maxRequestBytes: number, handler: RequestHandler, options?: ServeOptions): void
  /** Opens a channel. Call it only once per protocol, while the network is running. Absent if the network does not support channels. */
  readonly channel?: ((protocol: string, options: ChannelOptions) => Channel) | undefined
  /** Connects to an address (multiaddr with or without peer id, or host:port) and resolves with the identity found there. */
  dial(address: string, signal: AbortSignal): Promise<PeerId>
  hangUp(peer: PeerId): Promise<void>
  /**
   * Sends other peers' addresses to a connected peer, so that it can connect to them and not depend on us. Never rejects. Absent if the
   * network does not need introductions.
   */
  introduce?(peer: PeerId): Promise<void>
  peers(): readonly RemotePeer[]
  /** The returned function unsubscribes. */
  onPeer(listener: (change: PeerChange) => void): () => void
  /** Reports each peer that dials this one and is turned away. The returned function unsubscribes. Absent if the network admits all. */
  onTurnedAway?(listener: (peer: PeerId, why: TurnedAway) => void): () => void
  counters(): NetworkCounters
  /**
   * Whether other peers can dial us directly, according to those that tried, or null if none has tried yet. Absent if every peer is always
   * reachable.
   */
  reachable?(): boolean | null
  /** How many connections and requests the network itself refused, by error code. Absent if it never refuses any. */
  refusals?(): Readonly<Record<string, number>>
  /** The load in the last complete minute, or null during the first. Absent if the network has no bandwidth limits. */
  load?(): Load | null
  /** Whether earlier gossip is still queued for most neighbours. Absent if the network has no bandwidth limits. */
  isCongested?(): boolean
  /**
   * Forwards the accepted messages of `topic` without delay to each of the `neighbours` that lists the message's publisher, and counts the
   * bytes in that neighbour's entry. A copy is dropped if it would queue for long. The caller may keep changing the map. `isForwarder` says
   * whether a neighbour forwards in the same way for this peer; the queue to such a neighbour does not count as congestion.
   */
  forwardAtOnce?(topic: string, neighbours: ReadonlyMap<PeerId, Forwarded>, isForwarder: (peer: PeerId) => boolean): void
}

/** The publishers whose messages a neighbour gets only through this peer, and the bytes of those messages that were due and sent. */
export interface Forwarded {
  readonly publishers: ReadonlySet<PeerId>
  wantedBytes: number
  sentBytes: number
}
