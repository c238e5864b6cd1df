/**
 * Spreads the ledger. Heartbeats carry the figures that change all the time, so little is left to send:
 *
 * 1. A peer gossips its own entry when something changes in kind, such as a pause or a warning, and otherwise rarely.
 * 2. A peer asks each new neighbour, and later one neighbour at a time, with a digest of its copy. If the digests differ, the answer has
 *    the whole ledger. That brings the entries of peers that left earlier, and repairs lost messages.
 *
 * Any peer is believed about itself. The terms and other peers' entries are taken only from a peer that this one `#believes`.
 */
import type { Entries, Entry, Ledger } from '../../ports/ledger.ts'
import type { PeerId, Verdict } from '../../ports/network.ts'
import { digestOf } from '../../util/digest.ts'
import { Gcra, KeyedGcra } from '../../util/gcra.ts'
import { decodeNews, encodeNews, MAX_LEDGER_BYTES, MAX_NEWS_BYTES, type News } from '../../wire/ledger/encoding.ts'
import { mergedEntries } from '../../wire/ledger/merge.ts'
import { ledgerProtocol, ledgerTopic } from '../../wire/protocol.ts'
import type { PeerContext } from '../membership/context.ts'
import { MAX_REMOTE_PEERS, REQUEST_TIMEOUT_MS, TOTAL_HEARTBEAT_RATE } from '../membership/limits.ts'
import type { LedgerCopy } from './copy.ts'
import * as limits from './limits.ts'
import type { OwnEntry } from './own-entry.ts'
import type { RunTerms } from './terms.ts'

interface LedgerParts {
  readonly own: OwnEntry
  readonly copy: LedgerCopy
  readonly terms: RunTerms
}

export class LedgerExchange {
  /** The bytes of the ledger's messages that this peer has received. */
  bytesIn = 0
  readonly #context: PeerContext
  readonly #parts: LedgerParts
  readonly #heartbeatMs: () => number
  /** The entry that was gossiped last. A guest gets no later one, because it could not pass that on to trusted peers after a crash. */
  #published: Entry | null = null
  readonly #perPeer = new KeyedGcra(limits.NEWS_RATE, MAX_REMOTE_PEERS)
  readonly #ofGuests = new Gcra(TOTAL_HEARTBEAT_RATE)
  readonly #wholeLedgers = new KeyedGcra(limits.WHOLE_LEDGER_RATE, MAX_REMOTE_PEERS)

  /** `heartbeatMs` returns the present time between two heartbeats. */
  constructor(context: PeerContext, parts: LedgerParts, heartbeatMs: () => number) {
    this.#context = context
    this.#parts = parts
    this.#heartbeatMs = heartbeatMs
  }

  serve(): void {
    const { network, run, clock, trusted } = this.#context
    network.subscribe(ledgerTopic(run.id), MAX_NEWS_BYTES, (sender, bytes) =>
      sender === network.id ? 'ignore' : this.#receive(sender, bytes),
    )
    network.serve(ledgerProtocol(run.id), MAX_NEWS_BYTES, async (peer, bytes) => {
      const { digest } = this.#receive(peer, bytes) === 'accept' ? decodeNews(bytes)! : {}
      const ledger = digest === undefined ? null : this.#ledger()
      const sendsLedger = ledger !== null && digest !== this.#digest(ledger) && this.#wholeLedgers.take(peer, clock.now()) === 0
      const shown = sendsLedger && { ledger: trusted.has(peer) ? ledger : this.#shownToGuest(ledger) }
      return this.#news(peer, { ...shown, clock: this.#parts.own.timeline.reading() })
    })
  }

  /** Sends reports and compares ledgers until the peer stops. */
  async run(): Promise<void> {
    await Promise.all([this.#keepReporting(), this.#keepComparing()])
  }

  async #keepReporting(): Promise<void> {
    const { clock, remotes } = this.#context
    const reports = new Gcra(limits.OWN_REPORT_RATE)
    let reported = { atMs: Number.NEGATIVE_INFINITY, changes: 0 }
    while (await this.#waitFor(Math.min(limits.LONGEST_LOOK_MS, this.#lookMs))) {
      const [nowMs, peers, { changes }] = [clock.now(), remotes.aliveCount + 1, this.#parts.own]
      const periodMs = Math.min(limits.REPORT_PERIOD_PER_PEER_MS * peers, limits.REPORT_HEARTBEATS * this.#heartbeatMs())
      const isDue = peers > 1 && (nowMs - reported.atMs >= periodMs || (changes !== reported.changes && reports.take(nowMs) === 0))
      if (!isDue) continue
      reported = { atMs: nowMs, changes }
      await this.publish()
    }
  }

  async #keepComparing(): Promise<void> {
    const { clock, remotes, network } = this.#context
    const greetings = new Gcra(limits.GREETING_RATE)
    /** When each neighbour was last asked, and whether that failed. */
    const asked = new Map<PeerId, { readonly atMs: number; readonly hasFailed?: true }>()
    let comparedMs = clock.now()
    const ask = (peer: PeerId, isRetried?: true) => {
      asked.set(peer, { atMs: clock.now() })
      this.ask(peer).catch(() => isRetried || asked.set(peer, { atMs: clock.now(), hasFailed: true }))
    }
    while (await this.#waitFor(this.#lookMs)) {
      const nowMs = clock.now()
      const direct = network.peers().flatMap(({ id, relayed }) => (relayed ? [] : id))
      const neighbours = new Set(direct.filter((id) => remotes.get(id)?.state === 'alive' && this.#believes(id)))
      for (const id of asked.keys()) if (!neighbours.has(id)) asked.delete(id)
      for (const id of neighbours) {
        const last = asked.get(id)
        if (last?.hasFailed && nowMs - last.atMs >= limits.RETRY_MS) ask(id, true)
        else if (last === undefined && greetings.take(nowMs) === 0) ask(id)
        else if (last === undefined) asked.set(id, { atMs: Number.NEGATIVE_INFINITY })
      }
      const periodMs = Math.max(limits.COMPARE_PERIOD_MS, limits.COMPARE_PERIOD_PER_PEER_MS * (remotes.aliveCount + 1))
      if (neighbours.size === 0 || nowMs - comparedMs < periodMs) continue
      comparedMs = nowMs
      ask([...neighbours].reduce((longest, id) => (asked.get(id)!.atMs < asked.get(longest)!.atMs ? id : longest)))
    }
  }

  get #lookMs(): number {
    return limits.LOOK_PER_PEER_MS * (this.#context.remotes.aliveCount + 1)
  }

  /** Resolves with false if the peer has stopped. */
  async #waitFor(ms: number): Promise<boolean> {
    const { clock, signal } = this.#context
    await clock.sleep(ms, signal).catch(() => undefined)
    return !signal.aborted
  }

  /** Gossips this peer's entry. A failure is ignored like a lost message, which the next report or comparison makes up for. */
  async publish(): Promise<void> {
    const { network, run } = this.#context
    await network.publish(ledgerTopic(run.id), this.#news(null)).catch(() => undefined)
  }

  /** Swaps entries and terms with `peer`, and with `compares` takes its ledger if that differs. Fails like any request. */
  async ask(peer: PeerId, compares = true): Promise<void> {
    const { network, run, clock, signal } = this.#context
    const request = this.#news(peer, compares ? { digest: this.#digest(this.#ledger()) } : {})
    const options = { maxResponseBytes: MAX_LEDGER_BYTES, timeoutMs: REQUEST_TIMEOUT_MS, signal }
    const sentMs = clock.now()
    const answer = await network.request(peer, ledgerProtocol(run.id), request, options)
    const reading = decodeNews(answer)?.clock
    const { own } = this.#parts
    const isTimely = reading !== undefined && clock.now() - sentMs <= limits.CLOCK_ANSWER_MS
    if (isTimely && this.#believes(peer) && own.timeline.adopt(reading, !this.#isAsStrict(peer))) own.changes++
    this.#take(peer, answer)
  }

  /** The news for one peer, or for all by gossip. Only a guest's name, and a name that all may see anyway, is gossiped. */
  #news(peer: PeerId | null, more: Pick<News, 'digest' | 'ledger' | 'clock'> = {}): Uint8Array {
    const { trusted, run } = this.#context
    const { own, terms } = this.#parts
    const isNamed = trusted.scope !== 'invited' || (peer !== null && trusted.has(peer))
    const hasTerms = peer !== null || !run.joined || terms.value?.ended != null
    const fresh = own.entry()
    const entry = { ...(peer === null || trusted.has(peer) ? fresh : (this.#published ?? fresh)), name: isNamed ? fresh.name : null }
    if (peer === null) this.#published = entry
    return encodeNews({ entry, terms: hasTerms ? terms.value : null, endsWithRun: terms.endsWithRun, ...more })
  }

  #receive(peer: PeerId, bytes: Uint8Array): Verdict {
    const { clock, isGuest } = this.#context
    if (this.#perPeer.take(peer, clock.now()) > 0) return 'excess'
    if (isGuest(peer) && this.#ofGuests.take(clock.now()) > 0) return 'ignore'
    return this.#take(peer, bytes) ? 'accept' : 'reject'
  }

  /** Returns false for a malformed message, which is counted. */
  #take(peer: PeerId, bytes: Uint8Array): boolean {
    const { remotes, refuse } = this.#context
    const { copy, terms } = this.#parts
    this.bytesIn += bytes.length
    const news = decodeNews(bytes)
    if (news === null) refuse(peer, 'bad_ledger')
    if (news === null || remotes.get(peer)?.state === 'banned') return news !== null
    if (this.#believes(peer)) {
      if (news.ledger !== undefined) copy.takeLedger(news.ledger)
      terms.take(news.terms, news.endsWithRun && this.#isAsStrict(peer))
    }
    copy.takeEntry(peer, news.entry)
    return true
  }

  #isAsStrict(peer: PeerId): boolean {
    return this.#context.trusted.may(peer, 'give', 'totals') && !this.#context.isGuest(peer)
  }

  /**
   * A peer without the run's secret cannot check proofs. It believes the peer whose weights it copied, and those that this source's ledger
   * lists as trusted.
   */
  #believes(peer: PeerId): boolean {
    const { trusted, run } = this.#context
    if (this.#isAsStrict(peer)) return true
    if (trusted.scope === 'all') return peer === run.source && !this.#context.isGuest(peer)
    return trusted.scope === 'none' && (peer === run.source || this.#parts.copy.mayBeTrusted(peer))
  }

  #ledger(): Ledger {
    return { terms: this.#parts.terms.value, ...this.#parts.copy.value() }
  }

  /** The names of trusted peers often hold their machines' names, which guests do not get to see. */
  #shownToGuest({ terms, trusted, guests }: Ledger): Ledger {
    const shown = (id: PeerId, entry: Entry): Entry => {
      const sent = id === this.#context.network.id ? (this.#published ?? entry) : entry
      return id in trusted.byPeer ? { ...sent, name: null } : sent
    }
    const side = ({ byPeer, summed }: Entries) => ({
      byPeer: Object.fromEntries(Object.entries(byPeer).map(([id, entry]) => [id, shown(id, entry)])),
      summed,
    })
    return { terms, trusted: side(trusted), guests: side(guests) }
  }

  /** Covers what heartbeats do not keep up to date: who is trusted, what has changed in kind, and the counts of peers that are gone. */
  #digest({ trusted, guests }: Ledger): number {
    const heard = new Set(this.#parts.copy.heard())
    const ofEntry = (id: PeerId, { steps, heartbeat, report }: Entry) => {
      const { incarnation = 0, isTraining = false, warnings = [], spans = [] } = report ?? {}
      const ofKind = [
        Number(id in trusted.byPeer),
        incarnation,
        Number(isTraining),
        ...warnings.map((warning) => warning.steps),
        ...spans.map(([start]) => start),
      ]
      const lastSent = [report?.clockMs ?? 0, heartbeat?.clockMs ?? 0, Number(heartbeat?.state === 'left')]
      const ofCounts = heard.has(id) && isTraining ? [] : [steps, ...(heard.has(id) ? [] : lastSent)]
      const isOnlyHeard = heard.has(id) && report === null
      return digestOf(
        Float64Array.of(...Array.from(id.slice(-8), (letter) => letter.charCodeAt(0)), ...ofKind, ...(isOnlyHeard ? [] : ofCounts)),
      )
    }
    const ofSums = digestOf(Float64Array.of(trusted.summed.steps, guests.summed.steps))
    return Object.entries(mergedEntries(trusted, guests).byPeer).reduce((sum, [id, entry]) => (sum + ofEntry(id, entry)) >>> 0, ofSums)
  }
}
