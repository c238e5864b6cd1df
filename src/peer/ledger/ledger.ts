/**
 * A peer's part in its run's ledger (ports/ledger.ts). The peer writes its own entry, keeps a copy of all others, and follows the terms.
 * The learner's schedules, the budget and every view of the run take their counts from here.
 */
import { describeRun } from '../../observe/run-description.ts'
import type { HostRow } from '../../ports/hosts.ts'
import type { OthersSteps } from '../../ports/learner.ts'
import type { Budget, HeldLedger, Ledger, RunDescription } from '../../ports/ledger.ts'
import type { PeerId } from '../../ports/network.ts'
import { EMPTY_LEDGER } from '../../wire/ledger/merge.ts'
import type { PeerContext } from '../membership/context.ts'
import { sentName } from '../membership/names.ts'
import { repeat } from '../membership/polling.ts'
import { LedgerCopy } from './copy.ts'
import { LedgerExchange } from './exchange.ts'
import { type Measured, OwnEntry } from './own-entry.ts'
import { RunTerms } from './terms.ts'

export interface LedgerOptions {
  /** The ledger in this peer's data folder. */
  readonly stored?: Ledger
  /** This peer's own `--until`. If absent, the peer neither writes terms nor follows a budget. */
  readonly until?: Budget
  /** For simulations, whose budget is that of all peers: the total of steps includes the guests' claims. */
  readonly countsGuests?: boolean
}

export class RunLedger {
  readonly own: OwnEntry
  readonly terms: RunTerms
  readonly #context: PeerContext
  readonly #copy: LedgerCopy
  readonly #exchange: LedgerExchange
  readonly #countsGuests: boolean

  /** `heartbeatMs` returns the present time between two heartbeats. */
  constructor(
    context: PeerContext,
    options: LedgerOptions & { readonly name: string | null },
    measured: () => Measured,
    heartbeatMs: () => number,
  ) {
    const { stored = EMPTY_LEDGER, until, name, countsGuests = false } = options
    this.#context = context
    this.#countsGuests = countsGuests
    this.own = new OwnEntry(context, measured, sentName(name, context.network.id, context.trusted.scope))
    this.#copy = new LedgerCopy(context, this.own)
    this.terms = new RunTerms(context, stored.terms, until)
    this.#exchange = new LedgerExchange(context, { own: this.own, copy: this.#copy, terms: this.terms }, heartbeatMs)
    this.#copy.takeLedger(stored)
  }

  /** The returned function stops watching the learner. */
  start(): () => void {
    this.terms.write(this.totalSteps)
    this.#exchange.serve()
    return this.#context.learner.onProgress(({ holding }) => this.noteTraining(!holding))
  }

  /** Call this when training begins, because the learner reports its progress only after its first steps. */
  noteTraining(isTraining: boolean): void {
    if (this.own.noteTraining(isTraining)) this.#copy.catchUpTime()
  }

  /** Takes the ledger of the peer whose weights this one has copied, so that its first update follows the run's horizon. Never rejects. */
  async arrive(source: PeerId): Promise<void> {
    // A source peer that does not answer is asked again soon.
    await this.#exchange.ask(source).catch(() => undefined)
  }

  /** Exchanges the ledger with other peers until this one stops. */
  run(): Promise<void> {
    return this.#exchange.run()
  }

  /** Keeps passing the other peers' steps to the learner, until the peer stops. */
  feedLearner(): Promise<void> {
    return repeat(this.#context, async () => {
      const others = this.#othersSteps()
      if (others.sum + others.lead > 0) await this.#context.learner.setOthersSteps(others)
    })
  }

  /** Call this when the peer has reached a limit or a goal. If that ends the run, the other peers are informed. Never rejects. */
  async end(reason: string): Promise<void> {
    if (!this.terms.end(reason)) return
    const { network, trusted } = this.#context
    const neighbours = network.peers().filter(({ id }) => trusted.has(id))
    // The requests are answered, so this peer knows when it may leave. Gossip also reaches those beyond a guest.
    await Promise.allSettled([this.#exchange.publish(), ...neighbours.map(({ id }) => this.#exchange.ask(id, false))])
  }

  /** Closes this peer's entry, and with `publishes` sends it. Never rejects. */
  async leave(publishes: boolean): Promise<void> {
    this.own.leave()
    if (publishes) await this.#exchange.publish()
  }

  held(): HeldLedger {
    return { ledger: { terms: this.terms.value, ...this.#copy.value() }, heard: this.#copy.heard() }
  }

  /** `launched` has what their hosts say about the peers that this one has launched. */
  describe(launched: readonly HostRow[] = []): RunDescription {
    return describeRun(this.held(), launched)
  }

  /** The steps that a total budget counts. */
  get totalSteps(): number {
    return this.#context.learner.progress().steps + this.#othersSteps().sum
  }

  /** The steps of all peers, as `describe` gives them. */
  get allSteps(): number {
    const { trusted, guests } = this.#copy.counts()
    return this.own.steps + trusted + guests
  }

  /** The highest speed that any trusted peer has had while no other trained, or null. */
  get aloneStepsPerSecond(): number | null {
    return Math.max(this.#copy.aloneStepsPerSecond, this.own.earlierAlone) || null
  }

  get bytesIn(): number {
    return this.#exchange.bytesIn
  }

  /**
   * `sum` is the other trusted peers' steps. It includes those that this peer lost in crashes if there are other peers, which have learned
   * from them. `lead` is the most advanced other peer's count, to which a peer that joined the run advances its schedules.
   */
  #othersSteps(): OthersSteps {
    const { run, trusted, learned } = this.#context
    const counts = this.#copy.counts()
    // A peer that can trust no other has to rely on heartbeats to know how far the run is.
    const isGuest = trusted.scope === 'none'
    const others = this.#countsGuests ? counts.trusted + counts.guests : isGuest ? 0 : counts.trusted
    const lead = isGuest ? counts.leadOfAll : Math.max(counts.lead, this.#countsGuests ? counts.leadOfAll : 0)
    return { sum: others + (counts.trusted + counts.guests > 0 ? learned.lostSteps : 0), lead: run.joined ? lead : 0 }
  }
}
