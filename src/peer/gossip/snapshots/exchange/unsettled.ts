/**
 * The initiator's follow-up work in a pairwise exchange, after `commit` has told the responder to apply its half of the difference between
 * their weights. If the reply to a commit was lost, the initiator asks again at growing intervals, until it learns the result or the
 * responder restarts. Once it has applied its half, it tells the responder that the result can be forgotten.
 */
import type { PeerId } from '../../../../ports/network.ts'
import type { ExchangeId } from '../../../../wire/exchange.ts'
import { MAX_SETTLED, MAX_SETTLED_WITH_OPEN } from '../../../../wire/limits.ts'
import { type AskingPorts, ask } from './asking.ts'
import type { Ledger, LedgerEntry } from './ledger.ts'
import { ASK_AGAIN_FIRST_MS, ASK_AGAIN_LAST_MS, GIVE_UP_MS, MAX_OUTCOMES, MAX_UNSETTLED_BYTES, SETTLED_DELAY_MS } from './limits.ts'
import { exchangeName } from './outcomes.ts'

/** An exchange for which the initiator has sent `commit`. */
export interface Committed {
  readonly partner: PeerId
  readonly id: ExchangeId
  /** The partner's incarnation (a number that rises at each restart) when it accepted the exchange. */
  readonly incarnation: number
  /** The clip factor that this peer asked for. */
  readonly factor: number
  /** The norm of the difference. `bytes` is its size in memory. */
  readonly norm: number
  readonly bytes: number
  /** Applies this peer's half, scaled by `factor`. */
  apply(factor: number): Promise<void>
}

export interface UnsettledOptions extends AskingPorts {
  /** Records the exchanges in which perhaps only one side applied its half. */
  readonly ledger: Ledger
  readonly self: PeerId
  /** The latest known incarnation of a peer, plus 1 if the peer has announced that it is leaving. Null if none is known. */
  readonly incarnationOf: (peer: PeerId) => number | null
  readonly onFailure: (error: unknown) => void
}

export class Unsettled {
  readonly #options: UnsettledOptions
  readonly #open = new Set<Committed>()
  readonly #applied = new Map<PeerId, ExchangeId[]>()
  #telling: (() => void) | null = null

  constructor(options: UnsettledOptions) {
    this.#options = options
  }

  get size(): number {
    return this.#open.size
  }

  /** Starts asking for the result of an exchange whose reply to `commit` was lost. */
  add(committed: Committed): void {
    this.#open.add(committed)
    let bytes = 0
    for (const each of this.#open) bytes += each.bytes
    if (this.#open.size > 1 && (bytes > MAX_UNSETTLED_BYTES || this.#open.size > MAX_OUTCOMES)) {
      const [oldest] = this.#open
      this.#giveUp(oldest!)
    }
    this.#pursue(committed).catch((error: unknown) => {
      if (!this.#options.signal.aborted) this.#options.onFailure(error)
    })
  }

  /**
   * Handles the responder's reply. Returns `applied` if both halves are now applied, `never` if ours never will be, and `unknown` if the
   * reply does not say.
   */
  async conclude(committed: Committed, answer: Awaited<ReturnType<typeof ask>>): Promise<'applied' | 'never' | 'unknown'> {
    const { partner, id, factor, incarnation } = committed
    if (answer.kind === 'done') {
      await committed.apply(Math.min(answer.factor, factor))
      this.#tell(partner, id)
      return 'applied'
    }
    if (answer.kind !== 'error' || answer.code === 'busy') return 'unknown'
    // The responder surely applied nothing, unless it has dropped the result from its log or has restarted.
    const certain = answer.code !== 'forgotten' && answer.incarnation === incarnation
    if (!certain) this.#options.ledger.add(this.#entry(committed))
    return 'never'
  }

  /** The settled exchanges with `partner` to include in the next `open` message. Call `told` once that message has arrived. */
  settledWith(partner: PeerId): readonly ExchangeId[] {
    return this.#applied.get(partner)?.slice(0, MAX_SETTLED_WITH_OPEN) ?? NONE
  }

  told(partner: PeerId, ids: readonly ExchangeId[]): void {
    if (ids.length === 0) return
    const rest = (this.#applied.get(partner) ?? []).filter((id) => !ids.includes(id))
    if (rest.length > 0) this.#applied.set(partner, rest)
    else this.#applied.delete(partner)
  }

  entries(): readonly LedgerEntry[] {
    const { self } = this.#options
    const applied = [...this.#applied].flatMap(([partner, ids]) =>
      ids.map((id): LedgerEntry => ({ exchange: exchangeName(self, id), partner, role: 'initiator', applied: true, norm: 0, delta: null })),
    )
    return [...[...this.#open].map((committed) => this.#entry(committed)), ...applied]
  }

  async #pursue(committed: Committed): Promise<void> {
    const { clock, signal } = this.#options
    const untilMs = clock.now() + GIVE_UP_MS
    for (let pauseMs = ASK_AGAIN_FIRST_MS; ; pauseMs = Math.min(2 * pauseMs, ASK_AGAIN_LAST_MS)) {
      await clock.sleep(pauseMs, signal)
      if (!this.#open.has(committed)) return
      if ((this.#options.incarnationOf(committed.partner) ?? 0) > committed.incarnation || clock.now() > untilMs) {
        this.#giveUp(committed)
        return
      }
      let answer: Awaited<ReturnType<typeof ask>>
      try {
        answer = await ask(this.#options, committed.partner, { kind: 'outcome', id: committed.id })
      } catch {
        continue
      }
      if (!this.#open.has(committed)) return
      if (answer.kind === 'done') this.#open.delete(committed)
      const verdict = await this.conclude(committed, answer)
      if (verdict === 'unknown') continue
      this.#open.delete(committed)
      return
    }
  }

  #giveUp(committed: Committed): void {
    if (this.#open.delete(committed)) this.#options.ledger.add(this.#entry(committed))
  }

  #entry({ partner, id, norm, factor }: Committed): LedgerEntry {
    const exchange = exchangeName(this.#options.self, id)
    return { exchange, partner, role: 'initiator', applied: false, norm: (factor / 2) * norm, delta: null }
  }

  /**
   * Queues a confirmation, to be sent in a batch or with the next `open` to that peer. A separate message for each exchange would be a
   * third of the traffic.
   */
  #tell(partner: PeerId, id: ExchangeId): void {
    const ids = this.#applied.get(partner)
    if (ids === undefined) this.#applied.set(partner, [id])
    else ids.push(id)
    this.#tellSoon()
  }

  #tellSoon(): void {
    const { clock, signal, onFailure } = this.#options
    if (this.#telling !== null || signal.aborted) return
    this.#telling = clock.after(SETTLED_DELAY_MS, () => {
      this.#tellAll()
        .catch(onFailure)
        .finally(() => {
          this.#telling = null
          if (this.#applied.size > 0) this.#tellSoon()
        })
    })
  }

  async #tellAll(): Promise<void> {
    const { signal, ledger } = this.#options
    for (const [partner, ids] of [...this.#applied]) {
      if (signal.aborted) return
      const settled = ids.slice(0, MAX_SETTLED)
      try {
        await ask(this.#options, partner, { kind: 'settled', settled })
      } catch {
        // A lost confirmation is harmless, because the responder's log drops old entries by itself. Only a simulation retries, because it
        // checks the ledgers against the drift of the swarm's mean.
        if (ledger.keepsDeltas) continue
      }
      this.told(partner, settled)
    }
  }

  /** Cancels the timer for sending confirmations. */
  stop(): void {
    this.#telling?.()
  }
}

const NONE: readonly ExchangeId[] = []
