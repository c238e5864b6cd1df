/**
 * The log of the pairwise exchanges in which this peer, as responder, has applied its half of the difference. An initiator whose reply was
 * lost asks again, so the agreed clip factor is kept until the initiator confirms that it has applied its own half. Beyond MAX_OUTCOMES,
 * the oldest entry moves to the ledger of unsettled exchanges (ledger.ts). For that initiator's exchanges up to that one, a missing entry
 * then no longer proves that nothing was applied.
 *
 * An exchange's id is its initiator's `incarnation`, which rises at each restart, and a serial `number`.
 */
import type { PeerId } from '../../../../ports/network.ts'
import { setLatest } from '../../../../util/latest.ts'
import type { ExchangeId } from '../../../../wire/exchange.ts'
import type { Ledger, LedgerEntry } from './ledger.ts'
import { MAX_OUTCOMES } from './limits.ts'

export interface Outcome {
  readonly factor: number
  /** Resolves when this peer's half has been applied, and rejects if that fails. */
  readonly applied: Promise<void>
  readonly entry: LedgerEntry
  readonly initiator: PeerId
  readonly id: ExchangeId
}

export class Outcomes {
  readonly #ledger: Ledger
  readonly #byName = new Map<string, Outcome>()
  /** For each initiator, the latest exchange that was dropped from the log while still unsettled. */
  readonly #dropped = new Map<PeerId, ExchangeId>()

  constructor(ledger: Ledger) {
    this.#ledger = ledger
  }

  get size(): number {
    return this.#byName.size
  }

  get(initiator: PeerId, id: ExchangeId): Outcome | undefined {
    return this.#byName.get(exchangeName(initiator, id))
  }

  record(outcome: Outcome): void {
    this.#byName.set(outcome.entry.exchange, outcome)
    if (this.#byName.size <= MAX_OUTCOMES) return
    const [oldest] = this.#byName.values()
    this.#drop(oldest!)
  }

  /** Forgets the results that the initiator has confirmed. */
  settle(initiator: PeerId, ids: readonly ExchangeId[]): void {
    for (const id of ids) this.#byName.delete(exchangeName(initiator, id))
  }

  /** Removes the result of an exchange whose half could not be applied. */
  remove(outcome: Outcome): void {
    this.#byName.delete(outcome.entry.exchange)
  }

  /** Drops the results from before an initiator's restart, because it will never ask for them. */
  dropBefore(initiator: PeerId, incarnation: number): void {
    for (const outcome of this.#byName.values()) {
      if (outcome.initiator === initiator && outcome.id.incarnation < incarnation) this.#drop(outcome)
    }
  }

  /** Whether this exchange may have been committed and then dropped from the log. */
  mayHaveDropped(initiator: PeerId, id: ExchangeId): boolean {
    const last = this.#dropped.get(initiator)
    return last !== undefined && !isLater(id, last)
  }

  entries(): readonly LedgerEntry[] {
    return [...this.#byName.values()].map(({ entry }) => entry)
  }

  #drop(outcome: Outcome): void {
    this.#byName.delete(outcome.entry.exchange)
    this.#ledger.add(outcome.entry)
    const last = this.#dropped.get(outcome.initiator)
    if (last !== undefined && !isLater(outcome.id, last)) return
    setLatest(this.#dropped, outcome.initiator, outcome.id, MAX_OUTCOMES)
  }
}

export function exchangeName(initiator: PeerId, id: ExchangeId): string {
  return `${initiator}/${id.incarnation}/${id.number}`
}

export function isLater(id: ExchangeId, than: ExchangeId): boolean {
  return id.incarnation > than.incarnation || (id.incarnation === than.incarnation && id.number > than.number)
}

export function isSameExchange(a: ExchangeId, b: ExchangeId): boolean {
  return a.incarnation === b.incarnation && a.number === b.number
}
