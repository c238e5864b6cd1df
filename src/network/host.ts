/**
 * Implements the `Network` interface with libp2p: TCP, Noise, yamux and gossipsub. `createNetwork` opens nothing, and `start` begins
 * listening. `stop` closes all connections within a second, and leaves no socket, stream or timer behind. A network can be started and
 * stopped only once.
 *
 * The work is delegated: `Admission` checks and lists the connected peers, `Traversal` gets through NATs, `Introductions` passes addresses
 * to neighbours, `Meetings` connects browser tabs by WebRTC, and `Room` closes surplus connections, except to peers that recently exchanged
 * requests or channel messages with this peer.
 */

import { setMaxListeners } from 'node:events'
import type { Clock } from '../ports/clock.ts'
import type { Log } from '../ports/log.ts'
import type {
  Channel,
  ChannelOptions,
  Forwarded,
  Load,
  Network,
  NetworkCounters,
  PeerChange,
  PeerId,
  RemotePeer,
  RequestHandler,
  RequestOptions,
  ServeOptions,
  TurnedAway,
  Validator,
} from '../ports/network.ts'
import type { Random } from '../ports/random.ts'
import { byReach } from '../util/addresses/address-reach.ts'
import { messageOf } from '../util/errors.ts'
import { Gossip, notRunning } from './gossipsub/gossipsub.ts'
import { keyFromSeed, peerIdOfKey } from './identity.ts'
import { type Dials, dialsOf } from './libp2p-internals.ts'
import { Admission, closeConnection } from './links/admission.ts'
import { bridgeHosts } from './links/bridges.ts'
import { dialAgain } from './links/dial-again.ts'
import { Discovery } from './links/discovery.ts'
import { INTRODUCTION_PROTOCOL, Introductions, MAX_INTRODUCTION_BYTES } from './links/introductions.ts'
import { MAX_MEETING_BYTES } from './links/limits.ts'
import { type Lines, MEETING_PROTOCOL, Meetings } from './links/meetings.ts'
import { Room } from './links/room.ts'
import { DIAL_BACK_PROTOCOL, MAX_DIAL_BACK_BYTES, Traversal } from './links/traversal.ts'
import { keepUp, type UpkeepContext } from './links/upkeep.ts'
import { cannotListen, createNode, stopNode } from './node.ts'
import { Refusals } from './refusals.ts'
import { openChannel } from './streams/channels.ts'
import { RequestRates } from './streams/request-rates.ts'
import { request, type Served, serve } from './streams/requests.ts'
import type { HttpHandler } from './streams/shared-port.ts'
import { CountedTcp } from './streams/transport.ts'

export interface NetworkOptions {
  /** This peer's secret key, 32 bytes. Any process that has it can use this peer's identity. */
  readonly identitySeed: Uint8Array
  /** Multiaddrs to listen on. */
  readonly listen: readonly string[]
  /** Multiaddrs, without a peer id, to advertise instead of the listening addresses. If empty, the listening addresses are advertised. */
  readonly announce: readonly string[]
  /** Use multicast DNS to find peers of the same run on the local network, and to be found by them. */
  readonly mdns: boolean
  /** Act as a relay: accept reservations from peers behind NAT, and forward their control messages. */
  readonly relay?: boolean
  /** Ask the router to open our port. */
  readonly upnp?: boolean
  /** The 32-byte key of a private swarm, whose peers can connect only to peers with the same key. Null if the swarm is not private. */
  readonly swarmKey?: Uint8Array | null
  /** Handles browsers that connect to the libp2p port. If null or absent, they are refused. */
  readonly web?: HttpHandler | null
  /** Creates WebRTC links for a peer that cannot be dialled, such as a browser tab. Null or absent for a peer that can be dialled. */
  readonly lines?: Lines | null
  /**
   * Whether to admit a peer. It is called for every connection and for the publisher of every gossip message. If absent, all peers are
   * admitted.
   */
  readonly admits?: (peer: PeerId) => boolean
  /** Whether the user has banned a peer. Such a peer is turned away without a report. */
  readonly isBanned?: (peer: PeerId) => boolean
  readonly clock: Clock
  readonly random: Random
  readonly log: Log
}

/** In addition to the errors that the `Network` interface documents, the network's `start` throws `address_in_use` or `cannot_listen`. */
export function createNetwork(options: NetworkOptions): Network {
  return new Libp2pNetwork(options)
}

class Libp2pNetwork implements Network {
  readonly id: PeerId
  readonly #options: NetworkOptions
  readonly #tcp: CountedTcp
  readonly #refusals = new Refusals()
  readonly #gossip: Gossip
  readonly #discovery: Discovery
  readonly #topics = new Set<string>()
  readonly #found = new Map<string, PeerId>()
  readonly #handlers = new Map<string, Served>()
  readonly #traversal: Traversal
  readonly #introductions = new Introductions()
  readonly #meetings: Meetings
  readonly #room = new Room()
  readonly #listeners = new Set<(change: PeerChange) => void>()
  readonly #turnedAwayListeners = new Set<(peer: PeerId, why: TurnedAway) => void>()
  readonly #stopping = new AbortController()
  #started: Promise<void> | null = null
  #stopped: Promise<void> | null = null
  #running: UpkeepContext | null = null
  #dials: Dials | null = null

  constructor(options: NetworkOptions) {
    this.#options = options
    this.#tcp = new CountedTcp(options.web)
    this.id = peerIdOfKey(keyFromSeed(options.identitySeed))
    this.#gossip = new Gossip({
      ...options,
      admits: options.admits ?? everyone,
      tabs: () => this.#running?.admission.tabs ?? new Set(),
      self: this.id,
      stopping: this.#stopping.signal,
    })
    this.#discovery = new Discovery({
      ...options,
      self: this.id,
      connected: (peer) => this.#running?.admission.has(peer) ?? false,
      dial: (address, signal) => this.dial(address, signal),
    })
    this.#traversal = new Traversal({ ...options, dial: (address, signal) => this.dial(address, signal) })
    this.#register(DIAL_BACK_PROTOCOL, MAX_DIAL_BACK_BYTES, (peer, body) => this.#traversal.dialBack(peer, body))
    this.#register(INTRODUCTION_PROTOCOL, MAX_INTRODUCTION_BYTES, (peer, body) => this.#introductions.answer(this.#context(), peer, body))
    this.#meetings = new Meetings(options.lines ?? null)
    this.#register(MEETING_PROTOCOL, MAX_MEETING_BYTES, (peer, body) => this.#meetings.answer(this.#context(), peer, body))
    setMaxListeners(Number.POSITIVE_INFINITY, this.#stopping.signal)
  }

  addresses(): readonly string[] {
    const addresses = this.#running?.node.getMultiaddrs().map(String) ?? []
    return byReach(addresses, bridgeHosts())
  }

  start(signal: AbortSignal): Promise<void> {
    this.#started ??= this.#start(signal)
    return this.#started
  }

  stop(): Promise<void> {
    this.#stopped ??= this.#stop()
    return this.#stopped
  }

  publish(topic: string, bytes: Uint8Array): Promise<number> {
    return this.#gossip.publish(topic, bytes)
  }

  subscribe(topic: string, maxBytes: number, validator: Validator): void {
    this.#gossip.subscribe(topic, maxBytes, validator)
    this.#topics.add(topic)
    if (this.#running !== null) this.#discover()
  }

  subscribers(topic: string): readonly PeerId[] {
    return this.#gossip.subscribers(topic)
  }

  async request(peer: PeerId, protocol: string, body: Uint8Array, options: RequestOptions): Promise<Uint8Array> {
    options.signal?.throwIfAborted()
    const context = this.#context()
    this.#room.spoke(peer, context.clock.now())
    return request(context, peer, protocol, body, options)
  }

  channel(protocol: string, options: ChannelOptions): Channel {
    const onMessage: ChannelOptions['onMessage'] = (peer, bytes) => {
      this.#room.spoke(peer, this.#options.clock.now())
      options.onMessage(peer, bytes)
    }
    if (options.needs) this.#room.protect(options.needs)
    return openChannel(this.#context(), protocol, { ...options, onMessage })
  }

  serve(protocol: string, maxRequestBytes: number, handler: RequestHandler, options: ServeOptions = {}): void {
    const recordingHandler: RequestHandler = (peer, body) => {
      this.#room.spoke(peer, this.#options.clock.now())
      return handler(peer, body)
    }
    this.#register(protocol, maxRequestBytes, recordingHandler, options)
  }

  async dial(address: string, signal: AbortSignal): Promise<PeerId> {
    signal.throwIfAborted()
    const { swarmKey = null, admits = everyone } = this.#options
    return dialAgain({ ...this.#context(), self: this.id, found: this.#found, hasKey: swarmKey !== null, admits }, address, signal)
  }

  async hangUp(peer: PeerId): Promise<void> {
    await this.#running?.admission.hangUp(peer)
  }

  peers(): readonly RemotePeer[] {
    return this.#running?.admission.peers() ?? []
  }

  onPeer(listener: (change: PeerChange) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  onTurnedAway(listener: (peer: PeerId, why: TurnedAway) => void): () => void {
    this.#turnedAwayListeners.add(listener)
    return () => this.#turnedAwayListeners.delete(listener)
  }

  #turnedAway(peer: PeerId, why: TurnedAway): void {
    if (this.#options.isBanned?.(peer) !== true) for (const listener of this.#turnedAwayListeners) listener(peer, why)
  }

  counters(): NetworkCounters {
    return this.#tcp.counters()
  }

  reachable(): boolean | null {
    return this.#traversal.reachable
  }

  refusals(): Readonly<Record<string, number>> {
    return this.#refusals.counts()
  }

  forwardAtOnce(topic: string, neighbours: ReadonlyMap<PeerId, Forwarded>, isForwarder: (peer: PeerId) => boolean): void {
    this.#gossip.forwardAtOnce(topic, neighbours, isForwarder)
  }

  isCongested(): boolean {
    return this.#gossip.isCongested
  }

  load(): Load | null {
    return this.#gossip.load
  }

  async #start(signal: AbortSignal): Promise<void> {
    signal.throwIfAborted()
    this.#stopping.signal.throwIfAborted()
    const { identitySeed, listen, announce, clock, log, swarmKey = null, admits = everyone, relay, upnp } = this.#options
    const node = await createNode({
      privateKey: keyFromSeed(identitySeed),
      swarmKey,
      admits,
      clock,
      refused: (code) => this.#refusals.add(code),
      onUnwelcome: (peer) => this.#turnedAway(peer, 'not_allowed'),
      listen,
      announce,
      transport: (components) => this.#tcp.transport(components),
      gossip: (components) => this.#gossip.service(components),
      onComponents: (components) => {
        this.#discovery.attach(components)
        this.#traversal.attach(components)
        this.#dials = dialsOf(components)
      },
      relay: relay === true,
      upnp: upnp === true,
      observed: () => this.#traversal.observed(),
    })
    const stopping = this.#stopping.signal
    const admission = new Admission({
      node,
      self: this.id,
      clock,
      log,
      stopping,
      listeners: this.#listeners,
      onTurnedAway: (peer, why) => this.#turnedAway(peer, why),
      onAdmitted: (connection, result) => {
        this.#traversal.admitted(connection, result)
        this.#room.came(node.getConnections().length)
      },
    })
    const running: UpkeepContext = {
      node,
      clock,
      log,
      admission,
      rates: new RequestRates(clock),
      refusals: this.#refusals,
      stopping,
      random: this.#options.random,
      gossip: this.#gossip,
      dials: this.#dials!,
      room: this.#room,
      introductions: this.#introductions,
      dial: (address, signal) => this.dial(address, signal),
    }
    for (const served of this.#handlers.values()) await serve(running, served)
    try {
      await node.start()
    } catch (error) {
      throw cannotListen(error, listen)
    }
    if (signal.aborted || stopping.aborted) {
      await stopNode(node)
      throw signal.aborted ? signal.reason : stopping.reason
    }
    this.#running = running
    this.#gossip.started()
    void this.#traversal.run(running)
    void this.#meetings.run(running)
    this.#discover()
    keepUp(running)
  }

  async #stop(): Promise<void> {
    this.#stopping.abort(notRunning())
    await this.#started?.catch(() => {})
    const running = this.#running
    if (running === null) return
    await this.#discovery.stop()
    await Promise.all(running.node.getConnections().map((connection) => closeConnection(connection, this.#options.clock)))
    this.#gossip.stopping()
    await stopNode(running.node)
  }

  #register(protocol: string, maxRequestBytes: number, handler: RequestHandler, options: ServeOptions = {}): void {
    const served = { ...options, protocol, maxRequestBytes, handler }
    this.#handlers.set(protocol, served)
    if (this.#running === null) return
    serve(this.#running, served).catch((error) =>
      this.#options.log.error('a protocol cannot be served', { protocol, error: String(error) }),
    )
  }

  async introduce(peer: PeerId): Promise<void> {
    try {
      await this.#introductions.introduce(this.#context(), peer)
    } catch (error) {
      // The peer has left, or will learn addresses from other peers, so the failure is harmless.
      this.#options.log.debug('not introduced', { peer, reason: messageOf(error) })
    }
  }

  #context(): UpkeepContext {
    if (this.#running === null || this.#stopping.signal.aborted) throw notRunning()
    return this.#running
  }

  #discover(): void {
    if (!this.#options.mdns) return
    for (const topic of this.#topics) void this.#discovery.begin(topic)
  }
}

const everyone = () => true
