/**
 * The network for the simulator's lock-step mode, in which all peers advance together in discrete steps. It has no connections and takes no
 * time: a request reaches its peer immediately, and so does a published message outside `atOnce`. With loss, all traffic between two peers
 * in one step succeeds or fails together. That is drawn once per step and pair, or per direction for published messages. With delays, a
 * request arrives that many steps later, and its response returns immediately.
 */
import type {
  ChannelOptions,
  Network,
  NetworkCounters,
  NetworkErrorCode,
  PeerId,
  RequestHandler,
  RequestOptions,
  Validator,
} from '../../ports/network.ts'
import type { Random } from '../../ports/random.ts'
import { joined } from '../../util/bytes.ts'
import type { GrapevineError } from '../../util/errors.ts'
import { failure, type Topic } from './memory-peer.ts'

export interface LockstepHubOptions {
  /** The probability, in [0, 1), that an exchange or a published message is lost. */
  readonly loss: number
  readonly random: Random
  /** The range from which each request's delay in steps is drawn uniformly, or null for no delay. */
  readonly delaySteps: { readonly range: readonly [number, number]; readonly random: Random } | null
  /** Whether a topic is simulated. Other topics have no subscribers. */
  readonly carries: (topic: string) => boolean
}

export class LockstepHub {
  readonly options: LockstepHubOptions
  readonly networks: LockstepNetwork[] = []
  readonly byId = new Map<PeerId, LockstepNetwork>()
  readonly #lost = new Map<string, boolean>()
  #step = 0
  /** The delayed requests, by the step in which they arrive. */
  readonly #arriving = new Map<number, (() => void)[]>()

  /** The deliveries that wait for the end of `atOnce`. */
  #held: (() => void)[] | null = null

  constructor(options: LockstepHubOptions) {
    this.options = options
  }

  join(id: PeerId): Network {
    const network = new LockstepNetwork(this, id, this.networks.length)
    this.networks.push(network)
    this.byId.set(id, network)
    return network
  }

  /** Starts a new step: losses are drawn again, and the requests that were delayed until now arrive. */
  step(): void {
    this.#lost.clear()
    this.#step++
    for (const arrive of this.#arriving.get(this.#step) ?? []) arrive()
    this.#arriving.delete(this.#step)
  }

  /**
   * Runs `work`, and delivers the messages that are published meanwhile only when it has finished. The peers' code runs in the order of
   * their indices, so the last peer would otherwise hear all the others before it has ended its own round, and the first would hear none.
   */
  async atOnce(work: () => Promise<void>): Promise<void> {
    const held: (() => void)[] = []
    this.#held = held
    await work()
    this.#held = null
    for (const deliver of held) deliver()
  }

  /** Runs the delivery of a published message, now or at the end of `atOnce`. */
  deliver(delivery: () => void): void {
    if (this.#held === null) delivery()
    else this.#held.push(delivery)
  }

  /** Resolves when a request that is sent now arrives; rejects with the reason of `signal`. */
  travel(signal: AbortSignal | undefined): Promise<void> {
    const { delaySteps } = this.options
    if (delaySteps === null) return Promise.resolve()
    const [low, high] = delaySteps.range
    const step = this.#step + low + Math.floor(delaySteps.random.uniform() * (high - low + 1))
    return new Promise((resolve, reject) => {
      const onAbort = () => reject(signal?.reason)
      const arrive = () => {
        signal?.removeEventListener('abort', onAbort)
        resolve()
      }
      signal?.addEventListener('abort', onAbort, { once: true })
      if (step === this.#step) arrive()
      else this.#arriving.set(step, [...(this.#arriving.get(step) ?? []), arrive])
    })
  }

  /** Whether the traffic identified by `what` is lost in this step. */
  lost(what: string): boolean {
    const { loss, random } = this.options
    if (loss === 0) return false
    let lost = this.#lost.get(what)
    if (lost === undefined) {
      lost = random.uniform() < loss
      this.#lost.set(what, lost)
    }
    return lost
  }
}

class LockstepNetwork implements Network {
  readonly id: PeerId
  readonly index: number
  readonly #hub: LockstepHub
  readonly #topics = new Map<string, Topic>()
  readonly #handlers = new Map<string, { readonly maxRequestBytes: number; readonly handler: RequestHandler }>()
  readonly #channels = new Map<string, ChannelOptions>()
  #stopped = false
  #bytesIn = 0
  #bytesOut = 0

  constructor(hub: LockstepHub, id: PeerId, index: number) {
    this.#hub = hub
    this.id = id
    this.index = index
  }

  addresses(): readonly string[] {
    return []
  }

  async start(): Promise<void> {}

  async stop(): Promise<void> {
    this.#stopped = true
  }

  async publish(topic: string, bytes: Uint8Array): Promise<number> {
    if (!this.#hub.options.carries(topic)) return 0
    let handed = 0
    for (const network of this.#hub.networks) {
      const listener = network.#topics.get(topic)
      if (listener === undefined || !this.#reaches(network) || bytes.length > listener.maxBytes) continue
      handed++
      this.#bytesOut += bytes.length
      if (this.#hub.lost(`${this.index}>${network.index}`)) continue
      network.#bytesIn += bytes.length
      this.#hub.deliver(() => listener.validator(this.id, bytes))
    }
    return handed
  }

  subscribe(topic: string, maxBytes: number, validator: Validator): void {
    this.#topics.set(topic, { maxBytes, validator })
  }

  subscribers(topic: string): readonly PeerId[] {
    if (!this.#hub.options.carries(topic)) return []
    return this.#hub.networks.filter((network) => network.#topics.has(topic) && this.#reaches(network)).map(({ id }) => id)
  }

  async request(peer: PeerId, protocol: string, body: Uint8Array, options: RequestOptions): Promise<Uint8Array> {
    options.signal?.throwIfAborted()
    const other = this.#hub.byId.get(peer)
    if (other === undefined || this.#stopped) throw failure('refused', `There is no peer ${peer} here.`)
    this.#bytesOut += body.length
    const pair = this.index < other.index ? `${this.index}-${other.index}` : `${other.index}-${this.index}`
    const served = other.#handlers.get(protocol)
    const lost = this.#hub.lost(pair)
    if (!lost) await this.#hub.travel(options.signal)
    if (lost || other.#stopped || served === undefined || body.length > served.maxRequestBytes) throw brokenOff(peer)
    other.#bytesIn += body.length
    let answer: Uint8Array
    try {
      answer = joined(await served.handler(this.id, body.slice()))
    } catch {
      throw brokenOff(peer)
    }
    if (answer.length > options.maxResponseBytes) throw failure('too_large', `The answer has ${answer.length} bytes.`)
    other.#bytesOut += answer.length
    this.#bytesIn += answer.length
    return answer
  }

  /**
   * Channels (long-lived streams of one-way messages) are unavailable with loss or delays, because those are drawn per step, and a channel
   * carries many messages within one step.
   */
  get channel(): Network['channel'] {
    if (this.#hub.options.loss > 0 || this.#hub.options.delaySteps !== null) return undefined
    return (protocol, options) => {
      this.#channels.set(protocol, options)
      return { send: (peer, bytes) => queueMicrotask(() => this.#deliverOnChannel(this.#hub.byId.get(peer)!, protocol, bytes)) }
    }
  }

  #deliverOnChannel(other: LockstepNetwork, protocol: string, bytes: Uint8Array): void {
    const channel = other.#channels.get(protocol)
    this.#bytesOut += bytes.length
    if (!this.#reaches(other) || !channel?.admits(this.id) || bytes.length > channel.maxBytes) return
    other.#bytesIn += bytes.length
    channel.onMessage(this.id, bytes)
  }

  serve(protocol: string, maxRequestBytes: number, handler: RequestHandler): void {
    this.#handlers.set(protocol, { maxRequestBytes, handler })
  }

  async dial(address: string): Promise<PeerId> {
    throw failure('refused', `${address} cannot be dialled: in lock step nobody is at an address.`)
  }

  async hangUp(): Promise<void> {}

  peers(): readonly [] {
    return []
  }

  onPeer(): () => void {
    return () => undefined
  }

  counters(): NetworkCounters {
    return { bytesIn: this.#bytesIn, bytesOut: this.#bytesOut }
  }

  #reaches(network: LockstepNetwork): boolean {
    return network !== this && !network.#stopped
  }
}

function brokenOff(peer: PeerId): GrapevineError<NetworkErrorCode> {
  return failure('reset', `Peer ${peer} broke off a request.`)
}
