/**
 * In a pairwise exchange, two peers each move by half the difference between their weights. This is the record of the exchanges that were
 * left unsettled, meaning that perhaps only one side moved. The responder applies its half first, and the initiator applies its own on
 * learning of that. The swarm's mean therefore drifts by exactly the halves that a responder applied and its initiator never did. The
 * ledgers of all peers together account for that drift.
 */
import type { PeerId } from '../../../../ports/network.ts'
import { MAX_LEDGER_ENTRIES } from './limits.ts'

export interface LedgerEntry {
  /**
   * A swarm-wide id of the exchange: the initiator's id, its incarnation (a number that rises at each restart), and the exchange's number.
   */
  readonly exchange: string
  readonly partner: PeerId
  readonly role: 'initiator' | 'responder'
  /** Whether this peer applied its half. */
  readonly applied: boolean
  /** The norm of this peer's half of the difference. */
  readonly norm: number
  /** This peer's half of the difference. It is kept only in simulations, and only if it was applied. */
  readonly delta: Float32Array | null
}

/** Keeps the latest MAX_LEDGER_ENTRIES entries (all of them in a simulation), and the count of all entries. */
export class Ledger {
  readonly keepsDeltas: boolean
  readonly #entries: LedgerEntry[] = []
  count = 0

  constructor(keepsDeltas: boolean) {
    this.keepsDeltas = keepsDeltas
  }

  get entries(): readonly LedgerEntry[] {
    return this.#entries
  }

  add(entry: LedgerEntry): void {
    this.count++
    this.#entries.push(entry)
    if (!this.keepsDeltas && this.#entries.length > MAX_LEDGER_ENTRIES) this.#entries.shift()
  }
}

/**
 * The drift [dimension] in the sum of a swarm's replicas that these entries account for. `entries` must come from all peers, including
 * crashed ones, and include their deltas.
 */
export function driftOf(entries: readonly LedgerEntry[], dimension: number): Float64Array {
  const applied = entries.filter((entry) => entry.applied)
  const byBoth = new Set(applied.filter(({ role }) => role === 'initiator').map(({ exchange }) => exchange))
  const drift = new Float64Array(dimension)
  for (const { role, exchange, delta } of applied) {
    if (role !== 'responder' || byBoth.has(exchange) || delta === null) continue
    for (let i = 0; i < dimension; i++) drift[i]! += delta[i]!
  }
  return drift
}
