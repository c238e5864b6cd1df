/**
 * One peer of the in-memory network. The hub's simulated links (`Wires`) decide whether and when a message arrives; nothing else takes
 * time. A gossip message goes from its publisher to all connected subscribers, which forward it after a delay to those that lack it. Each
 * hop validates a message before forwarding it, and ignores a neighbour after a few invalid messages. Beyond KEPT_CONNECTIONS, each new
 * connection closes the longest-idle connection that no channel (a long-lived stream of one-way messages) depends on. The byte counters
 * cover messages, requests and responses, without framing.
 */

import type { Clock } from '../../ports/clock.ts'
import type {
  Channel,
  ChannelOptions,
  Forwarded,
  Network,
  NetworkCounters,
  NetworkErrorCode,
  PeerChange,
  PeerId,
  RemotePeer,
  RequestHandler,
  RequestOptions,
  ServeOptions,
  Validator,
} from '../../ports/network.ts'
import { joined } from '../../util/bytes.ts'
import { type Fault, GrapevineError } from '../../util/errors.ts'
import { MAX_HEARTBEAT_BYTES } from '../../wire/limits.ts'
import { FLOOD_NEIGHBOURS, FORWARD_HOLD_MS, FORWARD_TICK_MS, KEEP_ALIVE_MS, KEPT_CONNECTIONS, MESH_DEGREE, QUEUE_MS } from '../limits.ts'
import { Pending } from './pending.ts'
import { Rejections } from './rejections.ts'
import type { StreamFate, Wires } from './wires.ts'

/** Runs the handler of something that reached a peer: immediately, or when a paused peer resumes. */
export type Admit = (act: () => void) => void

/** The shared network that a `MemoryPeer` belongs to. */
export interface Hub {
  readonly clock: Clock
  readonly wires: Wires
  /** Whether the two peers reach each other only through a relay. */
  isRelayed(a: PeerId, b: PeerId): boolean
  /** Whether the peer in this slot accepts connections. */
  accepts(slot: number): boolean
  /** The peer in this slot, which is the number in its `/memory/` address. */
  at(slot: number): MemoryPeer | undefined
}

/** For how long a message counts as seen, in milliseconds. Gossipsub also uses 2 minutes. */
const SEEN_MS = 120_000

interface Message {
  /** When each peer first saw the message. This is stored on the message, so that it is garbage-collected with the last copy. */
  readonly seenAtMs: Map<MemoryPeer, number>
  /** The peers to which a copy has been sent without being lost. */
  readonly underWay: Set<MemoryPeer>
  readonly publisher: PeerId
  readonly topic: string
  readonly bytes: Uint8Array
  /** The time that the publisher's link needs to send all copies of the message. */
  sendingMs: number
}

export interface Topic {
  readonly maxBytes: number
  readonly validator: Validator
}

interface Link {
  readonly peer: MemoryPeer
  readonly rejections: Rejections
  /** When the connection was opened, or last carried a request or a channel message. */
  usedAtMs: number
}

export class MemoryPeer implements Network {
  readonly id: PeerId
  readonly slot: number
  readonly #hub: Hub
  readonly #admit: Admit
  readonly #links = new Map<PeerId, Link>()
  readonly #topics = new Map<string, Topic>()
  readonly #handlers = new Map<string, ServeOptions & { readonly maxRequestBytes: number; readonly handler: RequestHandler }>()
  readonly #channels = new Map<string, ChannelOptions>()
  readonly #listeners = new Set<(change: PeerChange) => void>()
  readonly #pending: Pending
  #state: 'new' | 'running' | 'stopped' = 'new'
  /** The number of gossip copies, requests, responses and channel messages sent. */
  messagesOut = 0
  #urgent: { readonly topic: string; readonly neighbours: ReadonlyMap<PeerId, Forwarded> } | null = null
  #turn = 0
  #bytesIn = 0
  #bytesOut = 0

  constructor(hub: Hub, id: PeerId, slot: number, admit: Admit) {
    this.#hub = hub
    this.id = id
    this.slot = slot
    this.#admit = admit
    this.#pending = new Pending(hub.clock)
  }

  get running(): boolean {
    return this.#state !== 'stopped'
  }

  neighbours(): MemoryPeer[] {
    return [...this.#links.values()].map(({ peer }) => peer)
  }

  /** Closes the connection to `peer` after it was found to be dead. */
  lose(peer: MemoryPeer): void {
    this.#admit(() => this.#disconnect(peer))
  }

  addresses(): readonly string[] {
    return this.#state === 'running' ? [`/memory/${this.slot}/p2p/${this.id}`] : []
  }

  async start(signal: AbortSignal): Promise<void> {
    signal.throwIfAborted()
    if (this.#state === 'stopped') throw failure('closed', 'The network was stopped.')
    this.#state = 'running'
  }

  async stop(): Promise<void> {
    if (this.#state === 'stopped') return
    this.#state = 'stopped'
    this.#pending.failAll(failure('closed', 'The network is stopping.'))
    for (const peer of [...this.#links.keys()]) await this.hangUp(peer)
  }

  async publish(topic: string, bytes: Uint8Array): Promise<number> {
    const maxBytes = this.#topics.get(topic)?.maxBytes ?? Number.POSITIVE_INFINITY
    if (bytes.length > maxBytes)
      throw failure(
        'too_large',
        `A message of ${bytes.length} bytes was not published: ${topic} carries at most ${maxBytes} bytes.`,
        'local',
      )
    this.#mustRun()
    const message: Message = { seenAtMs: new Map(), underWay: new Set(), publisher: this.id, topic, bytes: bytes.slice(), sendingMs: 0 }
    this.#isFirst(message, this.#hub.clock.now())
    const subscribers = this.neighbours().filter((peer) => this.#mayGet(peer, message))
    for (const peer of hasParameters(message) ? this.#rotated(subscribers) : subscribers) this.#sendGossip(message, peer)
    message.sendingMs = Math.max(0, this.#queuedMs)
    return subscribers.length
  }

  subscribe(topic: string, maxBytes: number, validator: Validator): void {
    this.#topics.set(topic, { maxBytes, validator })
  }

  subscribers(topic: string): readonly PeerId[] {
    return [...this.#links.values()].filter(({ peer }) => peer.#topics.has(topic) && !this.#isRelayed(peer)).map(({ peer }) => peer.id)
  }

  async request(peer: PeerId, protocol: string, body: Uint8Array, options: RequestOptions): Promise<Uint8Array> {
    options.signal?.throwIfAborted()
    this.#mustRun()
    const link = this.#links.get(peer)
    if (link === undefined) throw failure('refused', `There is no connection to peer ${peer}.`)
    if (this.#isRelayed(link.peer) && options.overRelay !== true)
      throw failure('relayed', `Peer ${peer} is reached through a relay only, and ${protocol} never travels through one.`)
    link.usedAtMs = this.#hub.clock.now()
    const operation = this.#pending.begin<Uint8Array>({ timeoutMs: options.timeoutMs, signal: options.signal, peer })
    const broken = () => operation.fail(failure('reset', `Peer ${peer} broke off a request on ${protocol}.`))
    this.#count(body)
    const sent = body.slice()
    const back = (bytes: number, act: () => void) => link.peer.#send(this, bytes, act, broken)
    const receive = (answer: Uint8Array) => {
      if (this.#links.get(peer) !== link) return
      if (answer.length > options.maxResponseBytes) {
        const limit = `The answer has ${answer.length} bytes where at most ${options.maxResponseBytes} are allowed.`
        operation.fail(failure('too_large', limit, 'peer'))
        return
      }
      this.#bytesIn += answer.length
      operation.succeed(answer)
    }
    const arrive = () =>
      link.peer.#answer(this.id, protocol, sent).then(
        (answer) => back(answer.length, () => receive(answer)),
        () => back(0, broken),
      )
    this.#send(link.peer, body.length, arrive, broken)
    return operation.promise
  }

  channel(protocol: string, options: ChannelOptions): Channel {
    this.#channels.set(protocol, options)
    const send = (peer: PeerId, bytes: Uint8Array) => {
      const link = this.#links.get(peer)
      if (link === undefined || this.#isRelayed(link.peer)) return
      link.usedAtMs = this.#hub.clock.now()
      this.#count(bytes)
      this.#send(
        link.peer,
        bytes.length,
        () => link.peer.#receiveOnChannel(this.id, protocol, bytes),
        () => undefined,
        true,
      )
    }
    return { send }
  }

  #receiveOnChannel(from: PeerId, protocol: string, bytes: Uint8Array): void {
    const channel = this.#channels.get(protocol)
    if (!this.#links.has(from) || !channel?.admits(from) || bytes.length > channel.maxBytes) return
    this.#bytesIn += bytes.length
    channel.onMessage(from, bytes)
  }

  serve(protocol: string, maxRequestBytes: number, handler: RequestHandler, options: ServeOptions = {}): void {
    this.#handlers.set(protocol, { ...options, maxRequestBytes, handler })
  }

  async dial(address: string, signal: AbortSignal): Promise<PeerId> {
    signal.throwIfAborted()
    this.#mustRun()
    const match = /^\/memory\/(\d{1,6})(?:\/p2p\/([^/\s]+))?$/.exec(address)
    if (match === null) throw failure('malformed', `"${address}" is not an address of this network: write it like /memory/3.`, 'local')
    const [, slot, expected] = match
    const target = this.#hub.at(Number(slot))
    if (target === this || expected === this.id) throw failure('self', `${address} is this very peer.`, 'local')
    const operation = this.#pending.begin<PeerId>({ timeoutMs: null, signal, peer: null })
    const refused = () => operation.fail(failure('refused', `${address} refused the connection: nobody listens there.`))
    if (target === undefined || (!this.#hub.accepts(target.slot) && !this.#links.has(target.id))) {
      this.#hub.clock.after(0, refused)
      return operation.promise
    }
    const greeted = () => {
      if (this.#state === 'running' && target.#links.get(this.id)?.peer === this) {
        this.#connect(target)
        operation.succeed(target.id)
      } else operation.fail(new GrapevineError('refused', 'network', `${address} closed the connection at once.`, { inHandshake: true }))
    }
    const otherwise = () => operation.fail(failure('wrong_peer', `${address} is answered by peer ${target.id}.`))
    const arrive = () => {
      const right = expected === undefined || expected === target.id
      const reachable = target.#state === 'running'
      if (reachable && right) target.#connect(this)
      target.#send(this, 0, !reachable ? refused : right ? greeted : otherwise, refused)
    }
    this.#send(target, 0, arrive, refused)
    return operation.promise
  }

  async hangUp(peer: PeerId): Promise<void> {
    const link = this.#links.get(peer)
    if (link === undefined) return
    this.#disconnect(link.peer)
    const notice = () => link.peer.#disconnect(this)
    const fate = this.#hub.wires.stream(this.slot, link.peer.slot, 0)
    // If the close notification is lost, the other side notices after the keep-alive timeout.
    this.#hub.clock.after(typeof fate === 'number' ? fate : KEEP_ALIVE_MS, () => link.peer.#admit(notice))
  }

  peers(): readonly RemotePeer[] {
    return [...this.#links.values()].map(({ peer }) => ({
      id: peer.id,
      addresses: [`/memory/${peer.slot}/p2p/${peer.id}`],
      ...(this.#isRelayed(peer) ? { relayed: true as const } : {}),
    }))
  }

  onPeer(listener: (change: PeerChange) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  counters(): NetworkCounters {
    return { bytesIn: this.#bytesIn, bytesOut: this.#bytesOut }
  }

  isCongested(): boolean {
    return this.#queuedMs > (this.#urgent?.neighbours.size ? QUEUE_MS.most : QUEUE_MS.congested)
  }

  forwardAtOnce(topic: string, neighbours: ReadonlyMap<PeerId, Forwarded>): void {
    this.#urgent = { topic, neighbours }
  }

  get #queuedMs(): number {
    return this.#hub.wires.queuedMs?.(this.slot) ?? 0
  }

  #mustRun(): void {
    if (this.#state !== 'running') throw failure('closed', 'The network is not running: it was not started, or it is stopping.')
  }

  async #answer(from: PeerId, protocol: string, body: Uint8Array): Promise<Uint8Array> {
    const served = this.#handlers.get(protocol)
    const link = this.#links.get(from)
    if (this.#state !== 'running' || link === undefined || served === undefined) throw new Error('not served')
    link.usedAtMs = this.#hub.clock.now()
    if (body.length > served.maxRequestBytes) throw new Error('request too large')
    if (this.#hub.isRelayed(this.id, from) && served.overRelay !== true) throw new Error('not over a relay')
    this.#bytesIn += body.length
    const answer = joined(await served.handler(from, body))
    if (this.#state !== 'running' || !this.#links.has(from)) throw new Error('gone')
    this.#count(answer)
    return answer
  }

  /** Sends one direction of a stream. Either `arrive` runs at `to`, `broken` runs here, or the stream stalls and neither does. */
  #send(to: MemoryPeer, bytes: number, arrive: () => void, broken: () => void, retransmits = false): void {
    const fate: StreamFate = this.#hub.wires.stream(this.slot, to.slot, bytes, retransmits)
    if (typeof fate === 'number') this.#hub.clock.after(fate, () => to.#admit(arrive))
    else if (fate === 'reset') this.#hub.clock.after(0, () => this.#admit(broken))
  }

  #count(sent: Uint8Array): void {
    this.#bytesOut += sent.length
    this.messagesOut++
  }

  #mayGet(neighbour: MemoryPeer, { publisher, topic }: Message): boolean {
    return neighbour.id !== publisher && neighbour.#topics.has(topic) && !this.#isRelayed(neighbour)
  }

  #isFirst({ seenAtMs }: Message, nowMs: number): boolean {
    if (nowMs - (seenAtMs.get(this) ?? Number.NEGATIVE_INFINITY) < SEEN_MS) return false
    seenAtMs.set(this, nowMs)
    return true
  }

  /**
   * Forwards a gossip message to the neighbours that lack it. The delay stands for the time in which real neighbours report that they
   * already have the message.
   */
  #forward(message: Message): void {
    const served = this.#forwardAtOnce(message)
    const lacks = (peer: MemoryPeer): boolean => !message.seenAtMs.has(peer) && this.#mayGet(peer, message) && !served.includes(peer)
    if (!this.neighbours().some(lacks)) return
    if (this.#links.size <= FLOOD_NEIGHBOURS && !message.topic.endsWith('/changes')) {
      for (const peer of this.neighbours()) if (lacks(peer) && !message.underWay.has(peer)) this.#sendGossip(message, peer)
      return
    }
    this.#hub.clock.after(this.#holdMs(message), () => {
      if (this.#state !== 'running') return
      const degree = this.#links.size <= FLOOD_NEIGHBOURS ? FLOOD_NEIGHBOURS : MESH_DEGREE
      // Messages with parameters go to a subset of neighbours (the mesh) that is chosen without regard to who has them. Other messages go
      // to neighbours that lack them, which stands in for gossipsub's announcements.
      const mesh = this.#rotated(this.neighbours().filter((peer) => hasParameters(message) || lacks(peer))).slice(0, degree)
      if (hasParameters(message) && this.#urgent?.neighbours.size && this.#queuedMs > QUEUE_MS.congested) return
      for (const peer of mesh.filter(lacks)) this.#sendGossip(message, peer)
    })
  }

  /** Sends the message without delay to the neighbours that asked for its publisher's messages, and returns those neighbours. */
  #forwardAtOnce(message: Message): MemoryPeer[] {
    if (this.#urgent?.topic !== message.topic || this.#urgent.neighbours.size === 0) return []
    const { neighbours } = this.#urgent
    const due = this.#rotated(this.neighbours().filter(({ id }) => neighbours.get(id)?.publishers.has(message.publisher)))
    for (const peer of due) {
      const counts = neighbours.get(peer.id)!
      counts.wantedBytes += message.bytes.length
      if (this.#queuedMs > QUEUE_MS.forwarded) continue
      counts.sentBytes += message.bytes.length
      this.#sendGossip(message, peer)
    }
    return due
  }

  /** Rotates the list by one more position on each call, so that no peer is always last or left out. */
  #rotated(peers: readonly MemoryPeer[]): MemoryPeer[] {
    const first = this.#turn++
    return peers.map((_, i) => peers[(first + i) % peers.length]!)
  }

  #holdMs(message: Message): number {
    if (hasParameters(message)) return FORWARD_HOLD_MS + Math.min(QUEUE_MS.most, message.sendingMs)
    if (message.bytes.length > MAX_HEARTBEAT_BYTES) return FORWARD_HOLD_MS
    // 617 is coprime with the period, so the peers' timers are spread evenly over it.
    return 2 * FORWARD_TICK_MS - ((this.#hub.clock.now() + 617 * this.slot) % FORWARD_TICK_MS)
  }

  #sendGossip(message: Message, peer: MemoryPeer): void {
    if (hasParameters(message) && this.#queuedMs > QUEUE_MS.most) return
    const { clock, wires } = this.#hub
    this.#count(message.bytes)
    const arrivals = wires.gossip(this.slot, peer.slot, message.bytes.length)
    if (arrivals.length > 0) message.underWay.add(peer)
    // A lost message with parameters is marked as seen, so that no forwarded copy replaces it. That would hide the simulated loss.
    if (arrivals.length === 0 && hasParameters(message) && !wires.isCut?.(this.slot, peer.slot)) message.seenAtMs.set(peer, clock.now())
    for (const [copy, afterMs] of arrivals.entries())
      clock.after(afterMs, () => peer.#admit(() => peer.#receive(message, this.id, copy > 0)))
  }

  /** `again` marks an injected duplicate, which is delivered as if the first copy had expired from the seen cache. */
  #receive(message: Message, from: PeerId, again: boolean): void {
    const nowMs = this.#hub.clock.now()
    const link = this.#links.get(from)
    const topic = this.#topics.get(message.topic)
    if (this.#state !== 'running' || link === undefined || link.rejections.tooMany(nowMs)) return
    this.#bytesIn += message.bytes.length
    if (topic === undefined || (!this.#isFirst(message, nowMs) && !again)) return
    const verdict = message.bytes.length > topic.maxBytes ? 'reject' : judge(topic.validator, message)
    if (verdict === 'reject') link.rejections.add(nowMs)
    if (verdict === 'accept') this.#forward(message)
  }

  #isRelayed(peer: MemoryPeer): boolean {
    return this.#hub.isRelayed(this.id, peer.id)
  }

  #connect(peer: MemoryPeer): void {
    if (this.#links.has(peer.id)) return
    this.#links.set(peer.id, { peer, rejections: new Rejections(), usedAtMs: this.#hub.clock.now() })
    this.#announce({ id: peer.id, state: 'connected' })
    if (this.#links.size <= KEPT_CONNECTIONS) return
    const channels = [...this.#channels.values()]
    const spare = [...this.#links.values()].filter((link) => !channels.some(({ needs }) => needs?.(link.peer.id)))
    if (spare.length > 0) void this.hangUp(spare.reduce((a, b) => (a.usedAtMs <= b.usedAtMs ? a : b)).peer.id)
  }

  #disconnect(peer: MemoryPeer): void {
    const { id } = peer
    // The peer may have reconnected in the meantime, and its new connection must stay.
    if (this.#links.get(id)?.peer !== peer) return
    this.#links.delete(id)
    this.#pending.failOf(id, failure('reset', `The connection to peer ${id} ended.`))
    this.#announce({ id, state: 'disconnected' })
  }

  #announce(change: PeerChange): void {
    for (const listener of [...this.#listeners]) listener(change)
  }
}

function hasParameters({ topic }: Message): boolean {
  return topic.endsWith('/changes') || topic.endsWith('/params')
}

/** Runs a validator. If the validator throws, the message is ignored and its sender is not penalised. */
function judge(validator: Validator, message: Message): ReturnType<Validator> {
  try {
    return validator(message.publisher, message.bytes)
  } catch {
    return 'ignore'
  }
}

export function failure(code: NetworkErrorCode, message: string, fault: Fault = 'network'): GrapevineError<NetworkErrorCode> {
  return new GrapevineError(code, fault, message)
}
