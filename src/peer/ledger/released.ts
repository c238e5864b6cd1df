/**
 * Answers the peers of versions 0.5.0 to 0.8.0, which have no ledger. They ask their trusted neighbours for steps, and from 0.8.0 on swap
 * an overview of the run. They ask by themselves, so this peer only has to tell them of the run's end.
 */
import type { Terms } from '../../ports/ledger.ts'
import type { PeerId } from '../../ports/network.ts'
import { MAX_ENTRY_SECONDS, MAX_ENTRY_STEPS } from '../../wire/ledger/encoding.ts'
import { decodeOverview, encodeOverview, MAX_OVERVIEW_BYTES, type Overview } from '../../wire/overview.ts'
import { overviewProtocol, stepsProtocol } from '../../wire/protocol.ts'
import type { PeerContext } from '../membership/context.ts'
import { REQUEST_TIMEOUT_MS } from '../membership/limits.ts'
import type { LedgerParts } from './exchange.ts'
import { isOwnLimit } from './terms.ts'

export class ReleasedPeers {
  readonly #context: PeerContext
  readonly #parts: LedgerParts
  /** The neighbours that have sent an overview. */
  readonly #asking = new Set<PeerId>()

  constructor(context: PeerContext, parts: LedgerParts) {
    this.#context = context
    this.#parts = parts
  }

  serve(): void {
    const { network, run, trusted } = this.#context
    network.serve(stepsProtocol(run.id), 1, async () => {
      const { [network.id]: _, ...others } = trusted.scope === 'none' ? {} : this.#parts.copy.value().trusted.byPeer
      return new TextEncoder().encode(JSON.stringify(Object.fromEntries(Object.entries(others).map(([id, { steps }]) => [id, steps]))))
    })
    network.serve(overviewProtocol(run.id), MAX_OVERVIEW_BYTES, async (peer, bytes) => {
      if (!trusted.has(peer)) return new Uint8Array()
      this.#asking.add(peer)
      const overview = decodeOverview(bytes)
      if (overview !== null && trusted.may(peer, 'give', 'totals')) this.#take(overview)
      return this.#overview()
    })
  }

  /** Never rejects. */
  async tellEnd(): Promise<void> {
    const { network, run, signal } = this.#context
    const options = { maxResponseBytes: MAX_OVERVIEW_BYTES, timeoutMs: REQUEST_TIMEOUT_MS, signal }
    await Promise.allSettled([...this.#asking].map((peer) => network.request(peer, overviewProtocol(run.id), this.#overview(), options)))
  }

  #overview(): Uint8Array {
    const { own, copy, terms } = this.#parts
    const { incarnation = 0, budget = null, horizon = null, ended = null } = terms.value ?? {}
    // Such a peer knows no way to withdraw a budget, but takes one without limits.
    const ofBudget = terms.endsWithRun && { budget: { incarnation, ...(budget ?? { kind: 'forever' }) }, ended: ended ?? undefined }
    const alone = Math.max(copy.aloneStepsPerSecond, own.entry().aloneStepsPerSecond) || null
    return encodeOverview({ seconds: own.runSeconds, alone, ...(horizon && { continued: { incarnation, horizon } }), ...ofBudget })
  }

  #take({ seconds, alone, budget: stated, continued, ended }: Overview): void {
    const { own, terms } = this.#parts
    own.noteRunSeconds(Math.min(seconds ?? 0, MAX_ENTRY_SECONDS))
    own.earlierAlone = Math.max(own.earlierAlone, Math.min(alone ?? 0, MAX_ENTRY_STEPS))
    if (stated === undefined && continued === undefined) return
    const incarnation = Math.max(stated?.incarnation ?? 0, continued?.incarnation ?? 0)
    const known = terms.value?.incarnation === incarnation ? terms.value : null
    const { incarnation: budgetOf, ...budget } = stated ?? { incarnation: null, kind: 'forever' }
    const hasBudget = budgetOf === incarnation
    // Any such peer announces the end when it has made the budget's steps itself. A creator with a ledger says so for itself.
    const isEnd = hasBudget && ended !== undefined && !(known?.by && isOwnLimit(ended))
    const theirs: Terms = {
      incarnation,
      by: known?.by ?? null,
      budget: known?.budget ?? (hasBudget && budget.kind !== 'forever' ? budget : null),
      horizon: known?.horizon ?? continued?.horizon ?? null,
      ended: isEnd ? ended : null,
    }
    terms.take(theirs, hasBudget)
  }
}
