/**
 * Forwards gossiped parameter deltas ("changes") between peers that have no direct connection, for example when only the run's creator has
 * an open port. For each publisher that a peer is not connected to, the peer asks one neighbour to be its forwarder. The forwarder passes
 * that publisher's changes on immediately, whereas gossipsub would first wait to hear which peers lack them. The forwarder's responses give
 * each publisher a rate limit (the "allowance"), so that the forwarder's uplink can carry all the copies.
 */
import type { Forwarded, PeerId } from '../../../ports/network.ts'
import { hash32 } from '../../../util/random.ts'
import {
  decodeForwarding,
  encodeForwarding,
  type ForwardingMessage,
  MAX_FORWARDED,
  MAX_FORWARDING_BYTES,
} from '../../../wire/forwarding.ts'
import { changeTopic, forwardingProtocol } from '../../../wire/protocol.ts'
import { REQUEST_TIMEOUT_MS } from '../../membership/limits.ts'
import { repeat } from '../../membership/polling.ts'
import type { RuleContext } from '../rule.ts'
import { FORWARDING } from './limits.ts'

/** A neighbour that this peer asks for the changes of the publishers `wanted`, with its last answer. */
interface Source {
  wanted: readonly PeerId[]
  dueAtMs: number
  /** Lists the `peers` whose changes the neighbour receives directly, and its rate limit for each. */
  answer: ForwardingMessage | null
}

/**
 * A neighbour that has asked this peer to forward the changes of some publishers. The byte counts cover the time since the allowance was
 * last updated.
 */
interface Dependent extends Forwarded {
  readonly publishers: ReadonlySet<PeerId>
  askedAtMs: number
}

export class Forwarding {
  readonly #context: RuleContext
  readonly #sources = new Map<PeerId, Source>()
  readonly #dependents = new Map<PeerId, Dependent>()
  /** The bytes per millisecond that this peer can forward for each publisher. */
  #allowed = Number.POSITIVE_INFINITY
  #judgedAtMs: number
  #limitedRounds = 0

  constructor(context: RuleContext) {
    const { network, run, clock, onFailure } = context
    this.#context = context
    this.#judgedAtMs = clock.now()
    if (network.forwardAtOnce === undefined || context.isLockStep) return
    network.forwardAtOnce(changeTopic(run.id), this.#dependents, (id) => Boolean(this.#sources.get(id)?.wanted.length))
    network.serve(forwardingProtocol(run.id), MAX_FORWARDING_BYTES, async (id, bytes) => this.#answer(id, decodeForwarding(bytes)))
    repeat(context, () => this.#refreshRequests()).catch(onFailure)
  }

  /**
   * The forwarder with the lowest rate limit, among this peer itself and the forwarders that it uses. Limits reported by untrusted peers
   * are ignored.
   */
  get narrowest(): { readonly id: PeerId; readonly bytesPerMs: number } {
    const { network, isGuest } = this.#context
    let narrowest = { id: network.id, bytesPerMs: this.#allowed }
    for (const [id, { wanted, answer }] of this.#sources)
      if (wanted.length > 0 && answer?.bytesPerMs && answer.bytesPerMs < narrowest.bytesPerMs && !isGuest(id))
        narrowest = { id, bytesPerMs: Math.max(FORWARDING.leastBytesPerMs, answer.bytesPerMs) }
    return narrowest
  }

  /** Call whenever a forwarder's rate limit truncates one of this peer's changes. Warns once, after FORWARDING.warnedRounds calls. */
  limited(): void {
    if (++this.#limitedRounds !== FORWARDING.warnedRounds) return
    const message = `Peer ${this.narrowest.id} forwards the changes of peers that cannot reach each other, and its upload speed limits the swarm. A second peer with an open port would share that work.`
    this.#context.emit({ event: 'warning', code: 'slow_forwarder', message })
  }

  #refreshRequests(): void {
    const { remotes, network, clock } = this.#context
    const neighbours = this.#neighbours()
    if (clock.now() - this.#judgedAtMs >= FORWARDING.judgedMs) this.#updateAllowance()
    for (const id of this.#sources.keys()) if (!neighbours.includes(id)) this.#sources.delete(id)
    // In a large swarm, every peer lacks many connections, and gossipsub's mesh spreads the work.
    const isFew = neighbours.length <= FORWARDING.mostNeighbours && remotes.partnerCount <= MAX_FORWARDED
    const missing = isFew ? remotes.partners().flatMap(({ id }) => (neighbours.includes(id) ? [] : id)) : []
    // Both peers of a pair choose the same forwarder, so each learns the rate limit of the link that carries its own changes.
    const bySource = Map.groupBy(missing, (publisher) => {
      const able = neighbours.filter((id) => this.#sources.get(id)?.answer?.peers.includes(publisher))
      return able[hash32([publisher, network.id].sort().join(), 0) % able.length]
    })
    for (const id of neighbours)
      if (missing.length > 0 || this.#sources.get(id)?.wanted.length) void this.#ask(id, bySource.get(id)?.sort() ?? [])
  }

  #neighbours(): PeerId[] {
    return this.#context.network.subscribers(changeTopic(this.#context.run.id)).toSorted()
  }

  /** Asks the neighbour `id` to forward the changes of the `wanted` publishers. Never rejects, because the request is repeated anyway. */
  async #ask(id: PeerId, wanted: readonly PeerId[]): Promise<void> {
    const { network, run, clock, signal } = this.#context
    const source = this.#sources.get(id) ?? { wanted, dueAtMs: 0, answer: null }
    if (clock.now() < source.dueAtMs && String(wanted) === String(source.wanted)) return
    this.#sources.set(id, Object.assign(source, { wanted, dueAtMs: clock.now() + FORWARDING.askedMs }))
    const options = { maxResponseBytes: MAX_FORWARDING_BYTES, timeoutMs: REQUEST_TIMEOUT_MS, signal }
    source.answer = await network
      .request(id, forwardingProtocol(run.id), encodeForwarding({ peers: [...wanted] }), options)
      .then(decodeForwarding)
      .catch(() => source.answer)
  }

  #answer(id: PeerId, { peers }: ForwardingMessage): Uint8Array {
    const { wantedBytes = 0, sentBytes = 0 } = this.#dependents.get(id) ?? {}
    if (peers.length === 0) this.#dependents.delete(id)
    else this.#dependents.set(id, { publishers: new Set(peers), wantedBytes, sentBytes, askedAtMs: this.#context.clock.now() })
    const bytesPerMs = Number.isFinite(this.#allowed) ? this.#allowed : undefined
    return encodeForwarding({ peers: this.#neighbours().slice(0, MAX_FORWARDED), bytesPerMs })
  }

  #updateAllowance(): void {
    const { clock, isGuest } = this.#context
    const trusted = [...this.#dependents].flatMap(([id, dependent]) => (isGuest(id) ? [] : dependent))
    this.#allowed = nextAllowance(this.#allowed, trusted, clock.now() - this.#judgedAtMs)
    this.#judgedAtMs = clock.now()
    for (const [id, dependent] of this.#dependents) {
      dependent.wantedBytes = dependent.sentBytes = 0
      if (clock.now() - dependent.askedAtMs > FORWARDING.forgottenMs) this.#dependents.delete(id)
    }
  }
}

/**
 * Returns each publisher's next rate limit in bytes per millisecond, from the bytes that were due and sent to the `neighbours` in the last
 * `ms`. If most neighbours missed messages, the limit drops below the measured throughput, and otherwise it rises. A majority is required
 * because a single neighbour that misses messages probably has a slow link of its own.
 */
export function nextAllowance(allowed: number, neighbours: readonly Forwarded[], ms: number): number {
  if (neighbours.length === 0) return Number.POSITIVE_INFINITY
  const short = neighbours.filter(({ wantedBytes, sentBytes }) => sentBytes < wantedBytes)
  if (short.length <= neighbours.length / 2) return FORWARDING.rise * allowed
  const carried = neighbours.reduce((sum, { sentBytes, publishers }) => sum + sentBytes / publishers.size, 0) / neighbours.length / ms
  return Math.max(FORWARDING.leastBytesPerMs, FORWARDING.fall * Math.min(allowed, carried))
}
