/**
 * Gossipsub behind the port: publishing with a size limit and a count, subscribing with one validator per topic, authors taken from the signature.
 *
 * How soon a message arrives: a publication goes at once to every connected subscriber, in the mesh or not. Messages over FLOOD_MESSAGE_BYTES go to
 * MESH_DEGREE of them where there are more than FLOOD_SUBSCRIBERS. That holds as soon as the gossip streams are open, a few round trips after `dial`.
 * Only forwarding over a third peer needs the mesh. A new neighbour has its place in it at once while there are fewer than MESH_DEGREE_LOW, else
 * within a heartbeat, and can miss what was forwarded before that. Lost messages are announced in the next heartbeats and fetched.
 *
 * A peer waits a little before it forwards a message, because nearly all its neighbours have heard the author themselves and say so (IDONTWANT). They
 * say so at once for a large message, and for small ones together (holding.ts), because each such word costs a neighbour as much as a small message.
 */
import { type GossipSub, type GossipSubComponents, gossipsub, type Message, TopicValidatorResult } from '@chainsafe/libp2p-gossipsub'
import type { Clock } from '../../ports/clock.ts'
import type { Log } from '../../ports/log.ts'
import type { Load, NetworkErrorCode, PeerId, Validator, Verdict } from '../../ports/network.ts'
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
  /** null: no longer subscribed. Late messages are ignored then, and not held against their sender. */
  readonly validator: Validator | null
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
  /** Settles with the last large message that is held back. */
  #held: Promise<void> = Promise.resolve()
  readonly #outboxes: Outboxes

  constructor(options: {
    readonly self: PeerId
    readonly log: Log
    readonly clock: Clock
    readonly random: Random
    readonly stopping: AbortSignal
    readonly admits: (peer: PeerId) => boolean
    /** Connected peers that are in browsers. */
    readonly tabs: () => ReadonlySet<PeerId>
  }) {
    this.#admits = options.admits
    this.#self = options.self
    this.#log = options.log
    this.#clock = options.clock
    const line = (peer: PeerId) => lineOf(this.#service?.streamsOutbound.get(peer)?.rawStream)
    this.#outboxes = new Outboxes(options.clock, options.random, line, options.tabs)
    this.#stopping = options.stopping
  }

  /** What goes into libp2p's `services`. */
  service(components: GossipSubComponents): GossipSub {
    const create = gossipsub({
      ...SETTINGS,
      // Comes before anything is kept or forwarded.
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
    pace(this.#service, this.#outboxes, (name) => this.#isCrowded(name))
    return service
  }

  /** How much of what there was to send was sent. */
  get load(): Load | null {
    return this.#outboxes.load
  }

  /** Once libp2p runs: joins the topics that were subscribed to before. */
  started(): void {
    this.#running = true
    for (const [name, topic] of this.#topics) if (topic.validator !== null) this.#join(name)
  }

  /** Before libp2p stops. */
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
    // A copy: gossipsub keeps the array for neighbours that ask later, and the caller may write to it again.
    const floodPublish = bytes.length <= limits.FLOOD_MESSAGE_BYTES || this.subscribers(name).length <= limits.FLOOD_SUBSCRIBERS
    const { recipients } = await this.#service.publish(name, bytes.slice(), { floodPublish })
    return recipients.length
  }

  subscribe(name: string, maxBytes: number, validator: Validator): void {
    const holding = new Holding({
      clock: this.#clock,
      stopping: this.#stopping,
      beatMs: () => (this.#isCrowded(name) ? limits.CROWDED_DISCLAIM_MS : limits.DISCLAIM_MS),
      disclaim: (ids) => this.#disclaim(name, ids),
    })
    this.#topics.set(name, { maxBytes: Math.min(maxBytes, limits.MAX_GOSSIP_MESSAGE_BYTES), validator, holding })
    if (this.#running) this.#join(name)
  }

  unsubscribe(name: string): void {
    const topic = this.#topics.get(name)
    if (topic === undefined) return
    this.#topics.set(name, { ...topic, validator: null })
    if (this.#running) this.#service?.unsubscribe(name)
  }

  subscribers(name: string): readonly PeerId[] {
    return this.#service?.getSubscribers(name).map(String) ?? []
  }

  /** Whether gossipsub knows the peer at all. */
  knows(peer: PeerId): boolean {
    return this.#service?.getPeers().some((known) => known.toString() === peer) ?? false
  }

  /** Whether messages of others pass between us. */
  isInMesh(peer: PeerId): boolean {
    return [...(this.#service?.mesh.values() ?? [])].some((members) => members.has(peer))
  }

  #join(name: string): void {
    const service = this.#service
    if (service === null) return
    service.topicValidators.set(name, (neighbour, message) => this.#validate(name, neighbour.toString(), message))
    // Never removed again: gossipsub looks parameters up for every peer it has counted for.
    service.score.params.topics[name] = TOPIC_SCORE
    service.subscribe(name)
  }

  /** Accepts a delivered message once its neighbours had time to say that they have it, large ones after those that came before. */
  async #heldBack(name: string, message: Message): Promise<TopicValidatorResult> {
    if (message.data.length <= limits.FLOOD_MESSAGE_BYTES) {
      await this.#topics.get(name)!.holding.hold(await this.#service!.msgIdFn(message))
      return RESULTS.accept
    }
    const earlier = this.#held
    this.#held = slept(this.#clock, limits.FORWARD_HOLD_MS, this.#stopping).then(() => earlier)
    await this.#held
    return RESULTS.accept
  }

  #disclaim(name: string, messageIDs: readonly Uint8Array[]): void {
    if (this.#service === null || !this.#running) return
    const control = { ihave: [], iwant: [], graft: [], prune: [], idontwant: [{ messageIDs }] } as const
    this.#service.sendRpcInBatch(new Set(this.#service.mesh.get(name)), { subscriptions: [], messages: [], control })
  }

  /** It carries nothing but beacons, of so many peers that the words about them would cost more than they do. */
  #isCrowded(name: string): boolean {
    const maxBytes = this.#topics.get(name)?.maxBytes ?? limits.MAX_GOSSIP_MESSAGE_BYTES
    return maxBytes <= limits.SMALL_MESSAGE_BYTES && (this.#service?.topics.get(name)?.size ?? 0) >= limits.CROWDED_SUBSCRIBERS
  }

  #validate(name: string, neighbour: PeerId, message: Message): TopicValidatorResult | Promise<TopicValidatorResult> {
    const validator = this.#topics.get(name)?.validator ?? null
    if (validator === null || message.type !== 'signed') return RESULTS.ignore
    if (message.from.type !== 'Ed25519') return RESULTS.reject
    const author = message.from.toString()
    // A peer that forwards the words of a banned author need not know of the ban.
    if (!this.#admits(author)) return RESULTS.ignore
    try {
      const verdict = validator(author, message.data)
      // Our own message, sent back after it was forgotten, or that of another process with our key.
      if (author === this.#self) return RESULTS.ignore
      if (verdict === 'accept') return this.#heldBack(name, message)
      return verdict === 'excess' ? RESULTS[neighbour === author ? 'reject' : 'ignore'] : RESULTS[verdict]
    } catch (error) {
      this.#log.error('a validator failed; its message was dropped', { topic: name, author, error: String(error) })
      return RESULTS.ignore
    }
  }
}

export function notRunning(): GrapevineError<NetworkErrorCode> {
  return new GrapevineError('closed', 'local', 'The network is not running: it was not started, or it is stopping.')
}
