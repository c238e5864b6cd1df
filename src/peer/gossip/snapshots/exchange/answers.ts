/**
 * The responder's side of pairwise exchanges of weights (exchanges.ts describes the protocol). It accepts a proposal if no other exchange
 * is in progress, and queues a `patient` proposal (one from the partner that the partner rule assigns for a round) until that round comes.
 * On `commit` it moves its weights by its half of the difference between the two peers, and answers later queries about the result.
 *
 * In a proposal, `draw` is the initiator's round number, `head` is the start of its encoded weights, and `settled` lists earlier exchanges
 * whose results may be forgotten. `factor` scales down a suspiciously large difference. A peer's `incarnation` rises each time it restarts.
 */
import type { PeerId } from '../../../../ports/network.ts'
import { within } from '../../../../util/deadline.ts'
import { GrapevineError } from '../../../../util/errors.ts'
import {
  decodeExchangeRequest,
  type ExchangeId,
  type ExchangeRefusal,
  type ExchangeRequest,
  type ExchangeResponse,
  exchangeResponseParts,
} from '../../../../wire/exchange.ts'
import { MAX_RESPONSE_BYTES, RANGE_BYTES } from '../../../../wire/limits.ts'
import { EXCHANGE_PROTOCOL } from '../../../../wire/protocol.ts'
import type { OwnFrame } from '../own-frames.ts'
import type { StrategyContext } from '../strategies/strategy.ts'
import type { AnswerTimes } from './answer-times.ts'
import { exchangeTimeoutMs } from './asking.ts'
import type { Ledger } from './ledger.ts'
import { MAX_PULLS, PATIENCE_MS } from './limits.ts'
import { exchangeName, isLater, isSameExchange, type Outcome, type Outcomes } from './outcomes.ts'
import type { PairTurns } from './pair-turns.ts'
import type { Exchange, ExchangeSlots } from './slots.ts'
import { applyHalf, type Theirs, takeTheirs } from './taking.ts'

type Open = Extract<ExchangeRequest, { kind: 'open' }>

export interface AnswersParts {
  readonly context: StrategyContext
  /** The exchanges in progress, and the proposals that wait for them. */
  readonly slots: ExchangeSlots
  readonly times: AnswerTimes
  /** Says whether a proposal's round comes `now`, `soon`, or too `far` ahead to wait for. */
  readonly turns: PairTurns
  /** The record of exchanges that only one side may have applied. A simulation keeps their differences, to check the swarm's mean. */
  readonly ledger: Ledger
  /** The results of committed exchanges, kept until their initiators confirm them. */
  readonly outcomes: Outcomes
}

export class Answers {
  readonly #parts: AnswersParts
  /** The number of exchanges in which this peer, as responder, applied its half. */
  count = 0

  constructor(parts: AnswersParts) {
    this.#parts = parts
  }

  async answer(peer: PeerId, request: ExchangeRequest): Promise<ExchangeResponse> {
    const { outcomes } = this.#parts
    switch (request.kind) {
      case 'open':
        return this.#opened(peer, request)
      case 'range':
        return this.#range(peer, request)
      case 'commit':
        return this.#committed(peer, request.id, request.factor)
      case 'outcome':
        this.#breakOff(peer, request.id)
        return this.#reportOutcome(peer, request.id)
      case 'settled':
        outcomes.settle(peer, request.settled)
        return { kind: 'ok' }
      case 'abort':
        this.#breakOff(peer, request.id)
        return { kind: 'ok' }
      case 'push':
        return this.#error('refused')
    }
  }

  async #opened(peer: PeerId, request: Open): Promise<ExchangeResponse> {
    const { context, slots, outcomes, turns } = this.#parts
    const { id, draw, patient } = request
    outcomes.settle(peer, request.settled)
    if (slots.answering(peer, id) === null) {
      // The id of this partner's previous proposal.
      const { proposed } = context.remotes.hear(peer, context.clock.now())
      // Reject a duplicate proposal, or one that arrives after a newer one.
      if (proposed !== null && !isLater(id, proposed)) return this.#error('gone')
      if (!context.expects(peer, request.frameBytes)) return this.#error('refused')
      const waits = patient && slots.with(peer) === null && turns.turnOf(draw) !== 'far'
      const ready = () => turns.turnOf(draw) !== 'soon'
      if (this.#canAccept(peer, patient) && (!waits || ready())) this.#respond(peer, request)
      else if (!waits) {
        await this.#untilCrossed(peer, patient)
        return this.#error('busy')
      } else if (!(await slots.wait(peer, PATIENCE_MS, ready, () => this.#respond(peer, request)))) return { kind: 'wait' }
    }
    const exchange = slots.answering(peer, id)
    if (exchange === null) return this.#error('gone')
    if (!(await this.#patiently(exchange.ready))) return { kind: 'wait' }
    if (!slots.holds(exchange) || exchange.own === null) return this.#error('gone')
    const { bytes } = exchange.own
    return { kind: 'accept', frameBytes: bytes.length, head: bytes.subarray(0, RANGE_BYTES) }
  }

  /**
   * When two peers propose to each other at once, the proposal from the lower peer id wins. If ours wins, it may not have been sent yet. A
   * partner that got `busy` before then would turn to other peers, which have their own partners. So the reply is delayed until our
   * exchange ends.
   */
  async #untilCrossed(peer: PeerId, patient: boolean): Promise<void> {
    const { slots, context } = this.#parts
    const ours = slots.with(peer)
    if (patient && ours?.role === 'initiator') await within(context.clock, PATIENCE_MS, ours.ended.promise)
  }

  /** Whether a proposal from `peer` can be accepted now. */
  #canAccept(peer: PeerId, patient: boolean): boolean {
    const { slots, context } = this.#parts
    const before = slots.with(peer)
    if (before === null) return slots.isFree(this.#usesSlowSlot(peer, patient))
    if (before.committed) return false
    // A peer that makes a new proposal has abandoned its previous one.
    if (before.role === 'responder') return true
    return !before.accepted && peer < context.network.id
  }

  /**
   * Whether the exchange uses the second slot, which is for slow partners. Pairs chosen by the partner rule never do, because they must
   * meet in order.
   */
  #usesSlowSlot(peer: PeerId, patient: boolean): boolean {
    return !patient && this.#parts.times.isSlow(peer)
  }

  #respond(peer: PeerId, { id, draw, patient, head, frameBytes }: Open): void {
    const { context, slots, outcomes } = this.#parts
    const before = slots.with(peer)
    if (before !== null) slots.giveWay(before)
    const aside = before?.aside ?? this.#usesSlowSlot(peer, patient)
    context.remotes.hear(peer, context.clock.now()).proposed = id
    outcomes.dropBefore(peer, id.incarnation)
    const exchange = slots.begin({ role: 'responder', partner: peer, id, draw, paired: patient, aside })
    exchange.cancelExpiry = context.clock.after(exchangeTimeoutMs(frameBytes), () => slots.end(exchange))
    // If our own proposal is replaced by this one, the encoded snapshot that we made for it can be reused, because no difference has been
    // applied since.
    exchange.making = (before?.draw === draw ? before.making : null) ?? context.ownFrame(draw)
    const ready = exchange.making.then((own) => {
      exchange.own = own
      return own
    })
    exchange.ready = ready.catch((error: unknown) => {
      slots.end(exchange)
      context.onFailure(error)
    })
    const take = (own: OwnFrame) =>
      takeTheirs(context, exchange, own, { head, frameBytes, draw }, () => slots.holds(exchange)).catch(() => null)
    exchange.theirs = ready.then(take, () => null)
  }

  async #committed(peer: PeerId, id: ExchangeId, factor: number): Promise<ExchangeResponse> {
    const { slots } = this.#parts
    const exchange = slots.answering(peer, id)
    if (exchange !== null && !exchange.committed) {
      if (!(await this.#patiently(exchange.theirs))) return { kind: 'wait' }
      const theirs = await exchange.theirs
      if (slots.holds(exchange) && !exchange.committed) {
        if (theirs === null) slots.end(exchange)
        else this.#decide(exchange, theirs, Math.min(factor, theirs.factor))
      }
    }
    return this.#reportOutcome(peer, id)
  }

  /** The commit point: applies this peer's half of the difference, and records the result for later queries. */
  #decide(exchange: Exchange, theirs: Theirs, factor: number): void {
    const { context, slots, turns, ledger, outcomes } = this.#parts
    const { partner, id, draw, paired } = exchange
    exchange.committed = true
    exchange.cancelExpiry()
    const norm = (factor / 2) * theirs.norm
    const entry = {
      exchange: exchangeName(partner, id),
      partner,
      role: 'responder' as const,
      applied: true,
      norm,
      delta: null as Float32Array | null,
    }
    const applied = applyHalf(context, factor, exchange.own!, theirs).then((delta) => {
      this.count++
      turns.answered(partner, draw, paired)
      if (ledger.keepsDeltas) entry.delta = delta
    })
    const outcome: Outcome = { factor, applied, entry, initiator: partner, id }
    outcomes.record(outcome)
    applied
      .catch((error: unknown) => {
        outcomes.remove(outcome)
        context.onFailure(error)
      })
      .finally(() => slots.end(exchange))
  }

  /** Ends an exchange that was not committed. */
  #breakOff(peer: PeerId, id: ExchangeId): void {
    const { slots } = this.#parts
    const exchange = slots.answering(peer, id)
    if (exchange !== null && !exchange.committed) slots.end(exchange)
  }

  async #reportOutcome(peer: PeerId, id: ExchangeId): Promise<ExchangeResponse> {
    const { outcomes } = this.#parts
    const outcome = outcomes.get(peer, id)
    if (outcome === undefined) return this.#error(outcomes.mayHaveDropped(peer, id) ? 'forgotten' : 'gone')
    // If applying the half fails, this request is reset, and the initiator's next query finds no result.
    if (!(await this.#patiently(outcome.applied))) return { kind: 'wait' }
    return { kind: 'done', factor: outcome.factor }
  }

  #range(peer: PeerId, { id, offset, length }: Extract<ExchangeRequest, { kind: 'range' }>): ExchangeResponse {
    const exchange = this.#parts.slots.with(peer)
    if (exchange === null || !isSameExchange(exchange.id, id) || exchange.own === null) return this.#error('gone')
    const { bytes } = exchange.own
    exchange.pulledBytes += length
    if (offset + length > bytes.length || exchange.pulledBytes > MAX_PULLS * bytes.length) return this.#error('refused')
    return { kind: 'range', bytes: bytes.subarray(offset, offset + length) }
  }

  /** Waits up to PATIENCE_MS for `work`, and returns whether it finished. */
  async #patiently(work: Promise<unknown>): Promise<boolean> {
    let done = false
    await within(
      this.#parts.context.clock,
      PATIENCE_MS,
      work.then(() => {
        done = true
      }),
    )
    return done
  }

  #error(code: ExchangeRefusal): ExchangeResponse {
    return { kind: 'error', code, incarnation: this.#parts.context.incarnation }
  }
}

/** Serves the exchange protocol. `answer` gets the requests that can be decoded; the others are refused here. */
export function serveExchanges(
  context: StrategyContext,
  answer: (peer: PeerId, request: ExchangeRequest) => Promise<ExchangeResponse>,
): void {
  context.network.serve(EXCHANGE_PROTOCOL, MAX_RESPONSE_BYTES, async (peer, bytes) => {
    let request: ExchangeRequest
    try {
      request = decodeExchangeRequest(bytes)
    } catch (error) {
      const code = error instanceof GrapevineError && error.code === 'unknown_request' ? 'unknown_request' : 'refused'
      if (code === 'refused') context.refuse(peer, 'bad_message')
      return exchangeResponseParts({ kind: 'error', code, incarnation: context.incarnation })
    }
    return exchangeResponseParts(await answer(peer, request))
  })
}
