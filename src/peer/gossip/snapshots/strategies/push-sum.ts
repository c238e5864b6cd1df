/**
 * The `push-sum` strategy. Each peer holds a weight w, initially 1, and parameters z = x / w. Once per round it keeps half of (x, w), sends
 * the other half to the partner that the partner rule assigns, and adds each message r that has arrived:
 *   z += w_r / (w + w_r) (z_r - z);  w += w_r
 * The swarm's sums of x and w, including messages in transit, stay constant whatever the delays. Nothing is clipped, so the peers must
 * trust each other. A message is resent until it is answered, and is accepted only once. If it is refused, its weight returns to the
 * sender. [Kempe, Dobra, Gehrke 2003]
 *
 * An `OwnFrame` is this peer's encoded snapshot, and its `mine` is the parameters as a receiver decodes them. A peer's `incarnation` rises
 * each time it restarts.
 */

import { GRAPH_RULE } from '../../../../average/partners/graph.ts'
import { PAIR_RULES } from '../../../../average/partners.ts'
import { differencePass } from '../../../../average/threaded-passes.ts'
import type { PeerId } from '../../../../ports/network.ts'
import type { ExchangeId, ExchangeRequest, ExchangeResponse } from '../../../../wire/exchange.ts'
import { RANGE_BYTES } from '../../../../wire/limits.ts'
import type { PendingFrame, RemotePeer } from '../../../membership/remote-peers.ts'
import type { RoundOptions } from '../../rule.ts'
import { serveExchanges } from '../exchange/answers.ts'
import { askPatiently, exchangeTimeoutMs, isUnconnected, pullFrame, reaching } from '../exchange/asking.ts'
import { ASK_AGAIN_FIRST_MS, ASK_AGAIN_LAST_MS, GIVE_UP_MS } from '../exchange/limits.ts'
import { exchangeName } from '../exchange/outcomes.ts'
import { weighted } from '../mixing.ts'
import type { OwnFrame } from '../own-frames.ts'
import { MAX_PUSH_WEIGHT, MAX_PUSHES_KEPT, MAX_PUSHES_REMEMBERED, MIN_PUSH_WEIGHT } from './limits.ts'
import type { Mass, Push } from './push-sum-mass.ts'
import type { RunningStrategy, Strategy, StrategyContext } from './strategy.ts'

export const pushSum: Strategy = {
  name: 'push-sum',
  rules: [...PAIR_RULES, GRAPH_RULE],
  start(context) {
    const running = new PushSum(context)
    serveExchanges(context, (peer, request) => running.answer(peer, request))
    return running
  },
}

interface Arrived extends Push {
  /** Null for one of our own messages that was refused and taken back. */
  readonly from: (Omit<PendingFrame, 'parameters'> & { readonly author: RemotePeer }) | null
}

class PushSum implements RunningStrategy {
  readonly #context: StrategyContext
  readonly #counts = { pushes: 0, pushesTaken: 0, pushesRefused: 0, pushesLost: 0 }
  readonly #sent = new Map<string, Push & { readonly partner: PeerId; readonly bytes: Uint8Array }>()
  /** The ids of accepted messages, newest last. */
  readonly #taken = new Set<string>()
  readonly #taking = new Map<string, Promise<ExchangeResponse>>()
  #arrived: Arrived[] = []
  #weight = 1
  #number = 0

  constructor(context: StrategyContext) {
    this.#context = context
  }

  counters(): Readonly<Record<string, number>> {
    return { ...this.#counts, pushesOnTheirWay: this.#sent.size }
  }

  mass(): Mass {
    return { weight: this.#weight, arrived: this.#arrived, sent: [...this.#sent.values()], hasTaken: (name) => this.#taken.has(name) }
  }

  async round({ partner, delivered }: RoundOptions): Promise<void> {
    const own = await this.#context.ownFrame()
    const to = partner ?? this.#context.partner()?.id ?? null
    if (to !== null) await this.#send(to, own)
    await delivered?.()
    await this.#mix(own)
  }

  /**
   * Sends half of this peer's weight with its parameters. The codec's rounding error in the sent half is added back to this peer's replica.
   */
  async #send(partner: PeerId, own: OwnFrame): Promise<void> {
    const half = this.#weight / 2
    if (half < MIN_PUSH_WEIGHT || this.#sent.size >= MAX_PUSHES_KEPT) return
    this.#weight -= half
    const id = { incarnation: this.#context.incarnation, number: ++this.#number }
    const name = exchangeName(this.#context.network.id, id)
    this.#sent.set(name, { name, weight: half, values: own.mine, partner, bytes: own.bytes })
    this.#counts.pushes++
    this.#deliver(partner, id, name, half, own).catch(this.#context.onFailure)
    const { parameters } = own.snapshot
    if (own.mine === parameters) return
    const { difference } = await this.#context.compute.pass(
      differencePass,
      { theirs: parameters, mine: own.mine, weight: 1 },
      parameters.byteLength,
    )
    await this.#context.apply(difference, own, [])
  }

  /**
   * Resends a message until the partner accepts it, or refuses it and its weight is taken back. If the partner restarts or never answers,
   * the weight is lost.
   */
  async #deliver(partner: PeerId, id: ExchangeId, name: string, weight: number, own: OwnFrame): Promise<void> {
    const { clock, signal, remotes, incarnation } = this.#context
    const frameBytes = own.bytes.length
    const request: ExchangeRequest = { kind: 'push', id, weight, frameBytes, head: own.bytes.subarray(0, RANGE_BYTES) }
    const untilMs = clock.now() + GIVE_UP_MS
    const known = remotes.get(partner)?.heartbeat?.incarnation ?? incarnation
    /** True once a request may have reached the partner, which may therefore have accepted it. */
    let left = false
    for (let pauseMs = ASK_AGAIN_FIRST_MS; ; pauseMs = Math.min(2 * pauseMs, ASK_AGAIN_LAST_MS)) {
      try {
        const ask = () => askPatiently(this.#context, partner, request, clock.now() + exchangeTimeoutMs(frameBytes))
        const answer = await reaching(this.#context, partner, ask)
        if (answer.kind === 'done') this.#sent.delete(name)
        else this.#takeBack(name, weight, own)
        return
      } catch (error) {
        if (signal.aborted) return
        if (!left && isUnconnected(error)) {
          this.#takeBack(name, weight, own)
          return
        }
        left = true
      }
      if ((remotes.get(partner)?.heartbeat?.incarnation ?? known) > known || clock.now() > untilMs) {
        this.#sent.delete(name)
        this.#counts.pushesLost++
        return
      }
      await clock.sleep(pauseMs, signal)
    }
  }

  /** Queues a refused message of ours to be averaged like a received one, which restores its weight. */
  #takeBack(name: string, weight: number, own: OwnFrame): void {
    this.#sent.delete(name)
    this.#counts.pushesRefused++
    this.#arrived.push({ name, weight, values: own.mine, from: null })
  }

  async #mix(own: OwnFrame): Promise<void> {
    const { compute } = this.#context
    const arrived = this.#arrived
    this.#arrived = []
    const before = this.#weight
    const after = arrived.reduce((sum, { weight }) => sum + weight, before)
    this.#weight = after
    const { parameters } = own.snapshot
    for (const push of arrived) {
      const input = { theirs: push.values, mine: parameters, weight: push.weight / after }
      const { difference: delta, norm } = await compute.pass(differencePass, input, parameters.byteLength)
      const distance = own.norm === 0 ? null : norm / own.norm
      if (push.from === null) await this.#context.apply(delta, own, [])
      else {
        const { moments, epoch, ...sender } = push.from
        await this.#context.apply(delta, own, [{ ...sender, distance, ...weighted(moments, epoch, push.weight / after) }])
      }
    }
  }

  async answer(peer: PeerId, request: ExchangeRequest): Promise<ExchangeResponse> {
    if (request.kind === 'range') {
      const sent = this.#sent.get(exchangeName(this.#context.network.id, request.id))
      if (sent === undefined || sent.partner !== peer) return this.#error('gone')
      return { kind: 'range', bytes: sent.bytes.subarray(request.offset, request.offset + request.length) }
    }
    if (request.kind !== 'push') return this.#error('refused')
    const name = exchangeName(peer, request.id)
    if (this.#taken.has(name)) return TAKEN
    // A duplicate that arrives while the original is still being processed gets the same response.
    const taking = this.#taking.get(name) ?? this.#take(peer, name, request).finally(() => this.#taking.delete(name))
    this.#taking.set(name, taking)
    return taking
  }

  async #take(peer: PeerId, name: string, request: Extract<ExchangeRequest, { kind: 'push' }>): Promise<ExchangeResponse> {
    const { id, weight, head, frameBytes } = request
    if (!this.#context.expects(peer, frameBytes)) return this.#error('refused')
    if (weight < MIN_PUSH_WEIGHT || weight > MAX_PUSH_WEIGHT) {
      this.#context.refuse(peer, 'weight')
      return this.#error('refused')
    }
    if (this.#arrived.length >= MAX_PUSHES_KEPT || this.#held() + weight > MAX_PUSH_WEIGHT) return this.#error('busy')
    const bytes = await pullFrame(this.#context, peer, id, head, frameBytes, () => !this.#context.signal.aborted)
    const received = await this.#context.verify(peer, bytes, { anyOrder: true })
    if (!received.ok) return this.#error('refused')
    const { author: remote, frame, parameters, moments } = received
    const { normalisers, version, epoch } = frame
    const from = { author: remote, moments, epoch, normalisers, version, bytes: bytes.length, receivedAtMs: this.#context.clock.now() }
    this.#arrived.push({ name, weight, values: parameters, from })
    this.#taken.add(name)
    this.#counts.pushesTaken++
    if (this.#taken.size > MAX_PUSHES_REMEMBERED) for (const oldest of [...this.#taken].slice(0, 1)) this.#taken.delete(oldest)
    return TAKEN
  }

  #held(): number {
    return this.#arrived.reduce((sum, { weight }) => sum + weight, this.#weight)
  }

  #error(code: Extract<ExchangeResponse, { kind: 'error' }>['code']): ExchangeResponse {
    return { kind: 'error', code, incarnation: this.#context.incarnation }
  }
}

const TAKEN: ExchangeResponse = { kind: 'done', factor: 1 }
