/**
 * Implements `publish` and `subscribe` of the `Network` interface with gossipsub. Each topic has a size limit and one validator. A
 * message's publisher is taken from its signature.
 *
 * Delivery: a published message goes immediately to every connected subscriber, whether or not that subscriber is in the gossipsub mesh.
 * There are two exceptions. A message over FLOOD_MESSAGE_BYTES with more than FLOOD_SUBSCRIBERS subscribers goes to only MESH_DEGREE of
 * them, and congested neighbours are skipped (outboxes.ts). Delivery works as soon as the gossip streams are open, a few round trips after
 * `dial`. Only forwarding through a third peer needs the mesh. A new neighbour joins the mesh immediately if the mesh has fewer than
 * MESH_DEGREE_LOW peers, and otherwise within one gossipsub heartbeat; it can miss messages forwarded before then. Lost messages are
 * announced in the following heartbeats, and fetched.
 *
 * Forwarding is delayed briefly, because nearly all neighbours have already received the message from its publisher and will say so
 * (IDONTWANT). IDONTWANT is sent immediately for a large message, and in batches for small ones (holding.ts), because one IDONTWANT costs
 * the receiver as much as a small message. A neighbour that has asked for a publisher's messages gets them without delay (`forwardAtOnce`).
 *
 * The mesh is the few neighbours to which gossipsub forwards a topic's messages.
 */
import { type GossipSub, type GossipSubComponents, gossipsub, type Message, TopicValidatorResult } from '@chainsafe/libp2p-gossipsub'
import type { Clock } from '../../ports/clock.ts'
import type { Log } from '../../ports/log.ts'
import type { Forwarded, Load, NetworkErrorCode, PeerId, Validator, Verdict } from '../../ports/network.ts'
import type { Random } from '../../ports/random.ts'
import { GrapevineError } from '../../util/errors.ts'
import { type Gossiping, gossipingOf } from '../libp2p-internals.ts'
import * as limits from '../limits.ts'
import { slept } from '../operation.ts'
import { Holding } from './holding.ts'
import { Outboxes } from './outboxes.ts'
import { lineOf, pace } from './pacing.ts'
import { SETTINGS, TOPIC_SCORE } from './settings.ts'

interface Topic {
  readonly maxBytes: number
  readonly validator: Validator
  /** Delays the forwarding of the topic's small messages. */
  readonly holding: Holding
}

const RESULTS: Readonly<Record<Exclude<Verdict, 'excess'>, TopicValidatorResult>> = {
  accept: TopicValidatorResult.Accept,
  ignore: TopicValidatorResult.Ignore,
  reject: TopicValidatorResult.Reject,
}

export class Gossip {
  readonly #self: PeerId
  readonly #log: Log
  readonly #clock: Clock
  readonly #stopping: AbortSignal
  readonly #admits: (peer: PeerId) => boolean
  readonly #topics = new Map<string, Topic>()
  #service: Gossiping | null = null
  #running = false
  /** Resolves when the most recently delayed large message may be forwarded. */
  #held: Promise<void> = Promise.resolve()
  readonly #outboxes: Outboxes
  /** The topic that was passed to `forwardAtOnce`. */
  #urgentTopic: string | null = null
  /**
   * The neighbours that `#forward` has already sent a message to or skipped, keyed by the message's data. Gossipsub's own forwarding leaves
   * them out.
   */
  readonly #served = new WeakMap<Uint8Array, readonly PeerId[]>()

  constructor(options: {
    readonly self: PeerId
    readonly log: Log
    readonly clock: Clock
    readonly random: Random
    readonly stopping: AbortSignal
    readonly admits: (peer: PeerId) => boolean
    /** The connected peers that run in browser tabs. */
    readonly tabs: () => ReadonlySet<PeerId>
  }) {
    this.#admits = options.admits
    this.#self = options.self
    this.#log = options.log
    this.#clock = options.clock
    // Measures the link to a neighbour: its unacknowledged bytes and its round-trip time.
    const line = (peer: PeerId) => lineOf(this.#service?.streamsOutbound.get(peer)?.rawStream)
    this.#outboxes = new Outboxes(options.clock, options.random, line, options.tabs)
    this.#stopping = options.stopping
  }

  /** The factory for libp2p's `services` option. */
  service(components: GossipSubComponents): GossipSub {
    const create = gossipsub({
      ...SETTINGS,
      // Runs before gossipsub caches or forwards a message, so the size limit is enforced here.
      dataTransform: {
        inboundTransform: (name, data) => {
          const topic = this.#topics.get(name)
          if (topic === undefined) throw new Error('not a topic of ours')
          if (data.length > topic.maxBytes) throw new Error('over the limit of its topic')
          return data
        },
        outboundTransform: (_name, data) => data,
      },
    })
    const service = create(components)
    this.#service = gossipingOf(service)
    pace(this.#service, this.#outboxes, (name) => this.#isCrowded(name), this.#served)
    return service
  }

  /** How many bytes of parameter snapshots were due to be sent recently, and how many were sent. Null until that has been measured. */
  get load(): Load | null {
    return this.#outboxes.load
  }

  get isCongested(): boolean {
    return this.#outboxes.isCongested
  }

  /** Call once libp2p is running. Joins the topics that were subscribed to before the start. */
  started(): void {
    this.#running = true
    for (const name of this.#topics.keys()) this.#join(name)
  }

  /** Call before libp2p stops. */
  stopping(): void {
    this.#running = false
  }

  async publish(name: string, bytes: Uint8Array): Promise<number> {
    const maxBytes = this.#topics.get(name)?.maxBytes ?? limits.MAX_GOSSIP_MESSAGE_BYTES
    if (bytes.length > maxBytes) {
      const message = `A message of ${bytes.length} bytes was not published: ${name} carries at most ${maxBytes} bytes.`
      throw new GrapevineError<NetworkErrorCode>('too_large', 'local', message, { bytes: bytes.length, maxBytes })
    }
    if (this.#service === null || !this.#running) throw notRunning()
    // The bytes are copied, because gossipsub keeps the array for neighbours that ask later, and the caller may reuse it.
    const floodPublish = bytes.length <= limits.FLOOD_MESSAGE_BYTES || this.subscribers(name).length <= limits.FLOOD_SUBSCRIBERS
    const { recipients } = await this.#service.publish(name, bytes.slice(), { floodPublish })
    return recipients.length
  }

  subscribe(name: string, maxBytes: number, validator: Validator): void {
    // `beatMs` is the time between two batches of IDONTWANTs, and `wayMs` is a neighbour's usual delivery time.
    const holding = new Holding({
      clock: this.#clock,
      stopping: this.#stopping,
      beatMs: () => (this.#isCrowded(name) ? limits.CROWDED_DISCLAIM_MS : limits.DISCLAIM_MS),
      wayMs: () => this.#outboxes.wayMs,
      disclaim: (ids) => this.#sendIdontwant(name, ids),
    })
    this.#topics.set(name, { maxBytes: Math.min(maxBytes, limits.MAX_GOSSIP_MESSAGE_BYTES), validator, holding })
    if (this.#running) this.#join(name)
  }

  /** Sets the neighbours that get the messages of certain publishers on topic `name` without delay. */
  forwardAtOnce(name: string, neighbours: ReadonlyMap<PeerId, Forwarded>, isForwarder: (peer: PeerId) => boolean): void {
    this.#urgentTopic = name
    this.#outboxes.dependents = neighbours
    this.#outboxes.isForwarder = isForwarder
  }

  subscribers(name: string): readonly PeerId[] {
    return this.#service?.getSubscribers(name).map(String) ?? []
  }

  /** Whether gossipsub knows the peer at all. */
  knows(peer: PeerId): boolean {
    return this.#service?.getPeers().some((known) => known.toString() === peer) ?? false
  }

  /** Whether the peer is in the mesh of any topic, so that the two of us forward other peers' messages to each other. */
  isInMesh(peer: PeerId): boolean {
    return [...(this.#service?.mesh.values() ?? [])].some((members) => members.has(peer))
  }

  #join(name: string): void {
    const service = this.#service
    if (service === null) return
    service.topicValidators.set(name, (neighbour, message) => this.#validate(name, neighbour.toString(), message))
    // The topic's score parameters are never removed, because gossipsub looks them up for every peer that it has scored on the topic.
    service.score.params.topics[name] = TOPIC_SCORE
    service.subscribe(name)
  }

  /**
   * Delays gossipsub's forwarding of an already delivered message, so that neighbours can first report that they have it. Large messages
   * stay in order.
   */
  async #delayForwarding(name: string, message: Message): Promise<TopicValidatorResult> {
    if (message.data.length <= limits.FLOOD_MESSAGE_BYTES) {
      await this.#topics.get(name)!.holding.hold(await this.#service!.msgIdFn(message))
      return RESULTS.accept
    }
    const earlier = this.#held
    this.#held = slept(this.#clock, this.#outboxes.wayMs, this.#stopping)
      .then(() => slept(this.#clock, limits.FORWARD_HOLD_MS, this.#stopping))
      .then(() => earlier)
    await this.#held
    return RESULTS.accept
  }

  /** Forwards a message immediately to the neighbours that asked for its publisher's messages, unless their links are congested. */
  #forward(message: Extract<Message, { type: 'signed' }>, publisher: PeerId): void {
    const due = [...this.#outboxes.dependents].filter(([, { publishers }]) => publishers.has(publisher))
    if (due.length === 0) return
    const { from, data, sequenceNumber, topic, signature } = message
    const seqno = new Uint8Array(8)
    new DataView(seqno.buffer).setBigUint64(0, sequenceNumber)
    const signed = { from: from.toMultihash().bytes, data, seqno, topic, signature }
    this.#served.set(
      data,
      due.map(([peer]) => peer),
    )
    for (const [peer, counts] of due) {
      counts.wantedBytes += data.length
      if (this.#outboxes.mayForward(peer) && this.#service!.sendRpc(peer, { subscriptions: [], messages: [signed] }))
        counts.sentBytes += data.length
    }
  }

  /** Tells the topic's mesh neighbours that this peer already has these messages. */
  #sendIdontwant(name: string, messageIDs: readonly Uint8Array[]): void {
    if (this.#service === null || !this.#running) return
    const control = { ihave: [], iwant: [], graft: [], prune: [], idontwant: [{ messageIDs }] } as const
    this.#service.sendRpcInBatch(new Set(this.#service.mesh.get(name)), { subscriptions: [], messages: [], control })
  }

  /**
   * True for a topic that carries only small messages (heartbeats) and has so many subscribers that frequent announcements about the
   * messages would cost more than the messages themselves.
   */
  #isCrowded(name: string): boolean {
    const maxBytes = this.#topics.get(name)?.maxBytes ?? limits.MAX_GOSSIP_MESSAGE_BYTES
    return maxBytes <= limits.SMALL_MESSAGE_BYTES && (this.#service?.topics.get(name)?.size ?? 0) >= limits.CROWDED_SUBSCRIBERS
  }

  #validate(name: string, neighbour: PeerId, message: Message): TopicValidatorResult | Promise<TopicValidatorResult> {
    const validator = this.#topics.get(name)?.validator
    if (validator === undefined || message.type !== 'signed') return RESULTS.ignore
    if (message.from.type !== 'Ed25519') return RESULTS.reject
    this.#outboxes.received(neighbour, message.data.length)
    const publisher = message.from.toString()
    // Ignored rather than rejected, because the neighbour that forwarded a banned publisher's message may not know about the ban.
    if (!this.#admits(publisher)) return RESULTS.ignore
    try {
      const verdict = validator(publisher, message.data)
      // This is either our own message, returned after gossipsub forgot it, or a message from another process that uses our key.
      if (publisher === this.#self) return RESULTS.ignore
      if (verdict === 'accept' && name === this.#urgentTopic) this.#forward(message, publisher)
      if (verdict === 'accept') return this.#delayForwarding(name, message)
      // `excess` means that the publisher sends too often. The publisher is penalised for that, but a neighbour that only forwarded is not.
      return verdict === 'excess' ? RESULTS[neighbour === publisher ? 'reject' : 'ignore'] : RESULTS[verdict]
    } catch (error) {
      this.#log.error('a validator failed; its message was dropped', { topic: name, author: publisher, error: String(error) })
      return RESULTS.ignore
    }
  }
}

export function notRunning(): GrapevineError<NetworkErrorCode> {
  return new GrapevineError('closed', 'local', 'The network is not running: it was not started, or it is stopping.')
}
