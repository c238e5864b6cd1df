/**
 * One peer's pairwise exchanges. Two peers swap parameter snapshots, and either both apply half the difference or neither does.
 *
 * 1. The initiator sends `open` with its frame. The responder takes a snapshot and replies with its own frame.
 * 2. Each side fetches whatever did not fit into one message, and validates the frame (taking.ts).
 * 3. The initiator sends `commit` with its clip factor. The responder takes the smaller of the two factors as c, applies c/2 (theirs -
 *    mine), records c, and replies (answers.ts).
 * 4. The initiator applies its half with the same c. If the reply is lost, it keeps asking for the result (unsettled.ts).
 *
 * At most one exchange is in progress, in either direction, plus one with a slow partner (slots.ts). Other proposals get `busy`, unless the
 * partner rule pairs their sender with us in this round or soon after; those wait for their turn (pair-turns.ts). When two peers propose to
 * each other at once, the proposal from the lower peer id wins. An exchange that is not committed in time has no effect.
 *
 * A frame is an encoded snapshot, and a clip factor in [0, 1] scales down a suspiciously large difference. `draw` and `epoch` are the round
 * number. A peer's `incarnation` rises each time it restarts.
 */
import type { PeerId } from '../../../../ports/network.ts'
import type { ExchangeRequest, ExchangeResponse } from '../../../../wire/exchange.ts'
import { RANGE_BYTES } from '../../../../wire/limits.ts'
import type { OwnFrame } from '../own-frames.ts'
import type { StrategyContext } from '../strategies/strategy.ts'
import { AnswerTimes } from './answer-times.ts'
import { Answers, serveExchanges } from './answers.ts'
import { ask, askPatiently, exchangeTimeoutMs, pairTimeoutMs, reaching } from './asking.ts'
import { Ledger, type LedgerEntry } from './ledger.ts'
import { Outcomes } from './outcomes.ts'
import { PairTurns } from './pair-turns.ts'
import { type Exchange, ExchangeSlots } from './slots.ts'
import { applyHalf, type Theirs, takeTheirs } from './taking.ts'
import { type Committed, Unsettled } from './unsettled.ts'

/**
 * How a proposed exchange ended, besides `done`:
 * - `busy`: this peer or the partner is in another exchange.
 * - `absent`: the partner is unreachable, or did not reach this round in time.
 * - `crossed`: the partner made its own proposal, which replaced ours.
 * - `failed`: the partner aborted, or its frame was rejected.
 * - `unsettled`: the commit was sent, but the reply was lost.
 * - `slow`: the partner is slow, so the exchange continues in the background.
 */
export type ProposalOutcome = 'done' | 'busy' | 'absent' | 'crossed' | 'failed' | 'unsettled' | 'slow'

export interface ProposalOptions {
  /** True if the partner rule pairs the two peers in this round, so that each waits for the other. */
  readonly paired?: boolean
  /** Allows an exchange with a slow partner to run in parallel with others. */
  readonly mayGoAside?: boolean
}

export class Exchanges {
  readonly turns: PairTurns
  readonly #context: StrategyContext
  readonly #ledger: Ledger
  readonly #outcomes: Outcomes
  readonly #unsettled: Unsettled
  readonly #slots: ExchangeSlots
  readonly #times = new AnswerTimes()
  readonly #answers: Answers
  readonly #counts = { exchanges: 0, exchangesBusy: 0, exchangesFailed: 0, exchangesLost: 0, exchangesAside: 0 }
  #number = 0

  constructor(context: StrategyContext) {
    const { network, clock, signal, remotes } = context
    this.#context = context
    this.#ledger = new Ledger(context.keepDeltas)
    this.#outcomes = new Outcomes(this.#ledger)
    this.#slots = new ExchangeSlots(clock)
    this.turns = new PairTurns(() => this.#slots.letIn())
    this.#answers = new Answers({
      context,
      slots: this.#slots,
      times: this.#times,
      turns: this.turns,
      ledger: this.#ledger,
      outcomes: this.#outcomes,
    })
    this.#unsettled = new Unsettled({
      ...context,
      ledger: this.#ledger,
      self: network.id,
      incarnationOf: (peer) => {
        const heartbeat = remotes.get(peer)?.heartbeat
        if (heartbeat == null) return null
        return heartbeat.leaving ? heartbeat.incarnation + 1 : heartbeat.incarnation
      },
    })
    signal.addEventListener('abort', () => this.#unsettled.stop(), { once: true })
  }

  serve(): void {
    const { network, signal } = this.#context
    const release = network.onPeer(({ id, state }) => {
      if (state === 'disconnected') this.#slots.lose(id)
    })
    signal.addEventListener('abort', release, { once: true })
    serveExchanges(this.#context, (peer, request) => this.#answers.answer(peer, request))
  }

  counters(): Readonly<Record<string, number>> {
    return {
      ...this.#counts,
      exchangesAnswered: this.#answers.count,
      exchangesUnsettled: this.#unsettled.size,
      exchangesNeverSettled: this.#ledger.count,
      outcomesKept: this.#outcomes.size,
    }
  }

  /** The ledger entries of all exchanges that are not yet settled, or never were. */
  ledger(): readonly LedgerEntry[] {
    return [...this.#ledger.entries, ...this.#outcomes.entries(), ...this.#unsettled.entries()]
  }

  /**
   * Proposes an exchange to `partner`, after the one in progress. Resolves when it is over for this peer, or continues in the background.
   */
  async propose(partner: PeerId, { paired = false, mayGoAside = false }: ProposalOptions = {}): Promise<ProposalOutcome> {
    const draw = this.#context.epoch()
    const aside = mayGoAside && !paired && this.#times.isSlow(partner)
    if (!aside) while (this.#slots.current !== null) await this.#slots.current.ended.promise
    if (paired && this.turns.hasAnswered(partner, draw)) return 'crossed'
    if (!this.#slots.isFree(aside) || this.#slots.with(partner) !== null) return 'busy'
    const id = { incarnation: this.#context.incarnation, number: ++this.#number }
    const exchange = this.#slots.begin({ role: 'initiator', partner, id, draw, paired, aside })
    const ended = this.#conduct(exchange)
    if (!aside) return ended
    this.#counts.exchangesAside++
    ended.catch(this.#context.onFailure)
    return 'slow'
  }

  async #conduct(exchange: Exchange): Promise<ProposalOutcome> {
    try {
      const ended = await this.#initiate(exchange)
      if (ended === 'done') this.#counts.exchanges++
      else if (ended === 'busy') this.#counts.exchangesBusy++
      else if (ended === 'failed') this.#counts.exchangesFailed++
      else if (ended === 'unsettled') this.#counts.exchangesLost++
      return ended
    } finally {
      this.#slots.end(exchange)
    }
  }

  async #initiate(exchange: Exchange): Promise<ProposalOutcome> {
    const { draw, paired } = exchange
    exchange.making = this.#context.ownFrame(draw)
    const own = await exchange.making
    if (!this.#slots.holds(exchange)) return this.#crossed(exchange)
    exchange.own = own
    const timeoutMs = exchangeTimeoutMs(own.bytes.length)
    const answer = await this.#open(exchange, own, paired ? pairTimeoutMs(own.bytes.length) : timeoutMs)
    if (!this.#slots.holds(exchange)) {
      // The partner accepted our proposal after the exchange that replaced it had ended. Abort, or the partner would keep its slot
      // reserved.
      if (answer?.kind === 'accept') this.#abort(exchange)
      return this.#crossed(exchange)
    }
    if (answer === null) {
      this.#abort(exchange)
      return 'absent'
    }
    if (answer.kind !== 'accept') return answer.kind === 'error' && answer.code === 'busy' ? 'busy' : 'failed'
    exchange.accepted = true
    const untilMs = this.#context.clock.now() + timeoutMs
    const wanted = () => this.#slots.holds(exchange)
    const theirs = await takeTheirs(this.#context, exchange, own, { ...answer, draw }, wanted)
    if (theirs === null) {
      this.#abort(exchange)
      return 'failed'
    }
    return this.#commit(exchange, own, theirs, untilMs)
  }

  /** Sends `open`. Returns null if the partner is unreachable, or made its own proposal while we were dialling it. */
  async #open(exchange: Exchange, own: OwnFrame, timeoutMs: number): Promise<ExchangeResponse | null> {
    const { partner, id, draw, paired } = exchange
    const settled = this.#unsettled.settledWith(partner)
    const head = own.bytes.subarray(0, RANGE_BYTES)
    const request: ExchangeRequest = { kind: 'open', id, draw, patient: paired, frameBytes: own.bytes.length, head, settled }
    const { clock } = this.#context
    const untilMs = clock.now() + timeoutMs
    try {
      let askedAtMs = clock.now()
      const answer = await reaching(this.#context, partner, async () => {
        askedAtMs = clock.now()
        return this.#slots.holds(exchange) ? askPatiently(this.#context, partner, request, untilMs) : null
      })
      if (answer === null) return null
      // A paired exchange is not timed, because the partner may just be waiting for that round.
      if (!paired) this.#times.took(partner, clock.now() - askedAtMs)
      this.#unsettled.told(partner, settled)
      return answer
    } catch {
      return null
    }
  }

  /** Waits for the partner's proposal that replaced ours to finish. */
  async #crossed({ partner }: Exchange): Promise<ProposalOutcome> {
    await this.#slots.with(partner)?.ended.promise
    return 'crossed'
  }

  async #commit(exchange: Exchange, own: OwnFrame, theirs: Theirs, untilMs: number): Promise<ProposalOutcome> {
    const { partner, id } = exchange
    const { factor, norm, half, incarnation } = theirs
    const apply = async (agreed: number) => void (await applyHalf(this.#context, agreed, own, theirs))
    const committed: Committed = { partner, id, incarnation, factor, norm, bytes: half.byteLength, apply }
    exchange.committed = true
    let answer: ExchangeResponse
    try {
      answer = await askPatiently(this.#context, partner, { kind: 'commit', id, factor }, untilMs)
    } catch {
      this.#unsettled.add(committed)
      return 'unsettled'
    }
    const verdict = await this.#unsettled.conclude(committed, answer)
    if (verdict === 'applied') return 'done'
    if (verdict === 'never') return 'failed'
    this.#unsettled.add(committed)
    return 'unsettled'
  }

  /** Frees the partner's slot immediately. Without this message, its timeout would do so later. */
  #abort({ partner, id }: Exchange): void {
    ask(this.#context, partner, { kind: 'abort', id }).catch(() => undefined)
  }
}
