/**
 * Notices that a peer is gone before its beacons are missed, which in a large swarm takes minutes: partners change with every round, and a peer that does
 * not reach its partner tells all. A peer of which MISSING_WITNESSES say so is silent. One that hears this of itself answers with a beacon; its word counts
 * more, and for EXCUSED_MS nobody calls it missing again. So a peer that some cannot reach costs little, and liars can silence nobody for longer than a
 * beacon takes.
 */
import type { PeerId, Verdict } from '../../ports/network.ts'
import { Gcra, KeyedGcra } from '../../util/gcra.ts'
import { setLatest } from '../../util/latest.ts'
import { decodeMissing, encodeMissing, type Missing as Word } from '../../wire/missing.ts'
import { beaconTopic } from '../../wire/protocol.ts'
import type { Author } from './authors.ts'
import type { PeerContext } from './context.ts'
import {
  BEACON_BURST,
  BEACON_RATE_PER_SECOND,
  EXCUSED_MS,
  MAX_AUTHORS,
  MISSING_WITNESSES,
  OWN_BEACON_BURST,
  TOTAL_BEACON_RATE,
} from './limits.ts'

interface MissingOptions extends PeerContext {
  /** So many say that it is gone. */
  readonly onMissing: (author: Author) => void
  /** Others say that this peer is gone. */
  readonly onAccused: () => void
}

export class Missing {
  readonly #options: MissingOptions
  readonly #own = new Gcra({ perSecond: BEACON_RATE_PER_SECOND, burst: OWN_BEACON_BURST })
  readonly #perWitness = new KeyedGcra({ perSecond: BEACON_RATE_PER_SECOND, burst: BEACON_BURST }, MAX_AUTHORS)
  readonly #total = new Gcra(TOTAL_BEACON_RATE)
  /** Who says so of a peer in this incarnation, since it was last heard. */
  readonly #witnesses = new Map<PeerId, { readonly incarnation: number; readonly ids: Set<PeerId> }>()
  /** Peers that were called missing and spoke again: when, and their incarnation then. */
  readonly #excused = new Map<PeerId, { readonly atMs: number; readonly incarnation: number }>()

  constructor(options: MissingOptions) {
    this.#options = options
  }

  /** This peer did not reach another, at addresses that it announced. */
  async tell(id: PeerId): Promise<void> {
    const { authors, network, run, clock } = this.#options
    const author = authors.get(id)
    if (author?.beacon == null || author.beacon.addresses.length === 0) return
    const word = { id, incarnation: author.beacon.incarnation }
    if (!this.#isNews(network.id, author, word) || this.#own.take(clock.now()) > 0) return
    this.#count(network.id, author)
    await network.publish(beaconTopic(run.id), encodeMissing(word))
  }

  /** What another peer says; forwarded while it is news here. */
  receive(witness: PeerId, bytes: Uint8Array): Verdict {
    const { authors, network, clock, incarnation, refuse, onAccused } = this.#options
    if (witness === network.id) return 'ignore'
    const nowMs = clock.now()
    if (this.#perWitness.take(witness, nowMs) > 0) {
      refuse(witness, 'rate_limited')
      return 'excess'
    }
    if (this.#total.take(nowMs) > 0) {
      refuse(witness, 'rate_limited_total')
      return 'ignore'
    }
    let word: Word
    try {
      word = decodeMissing(bytes)
    } catch {
      refuse(witness, 'bad_beacon')
      return 'reject'
    }
    if (word.id === network.id) {
      if (word.incarnation === incarnation) onAccused()
      return 'ignore'
    }
    const author = authors.get(word.id)
    const from = authors.get(witness)
    if (author === undefined || from?.state !== 'alive' || authors.isMuted(from, nowMs) || !this.#isNews(witness, author, word))
      return 'ignore'
    this.#count(witness, author)
    return 'accept'
  }

  /** This author sent something. */
  heard({ id, beacon }: Author): void {
    const incarnation = this.#witnesses.get(id)?.incarnation
    this.#witnesses.delete(id)
    // One that came back had really been gone.
    if (incarnation === undefined || beacon?.incarnation !== incarnation) return
    setLatest(this.#excused, id, { atMs: this.#options.clock.now(), incarnation }, MAX_AUTHORS)
  }

  #isNews(witness: PeerId, { id, state, beacon }: Author, { incarnation }: Word): boolean {
    if (state !== 'alive' || beacon?.incarnation !== incarnation || this.#witnesses.get(id)?.ids.has(witness) === true) return false
    const excuse = this.#excused.get(id)
    return excuse?.incarnation !== incarnation || this.#options.clock.now() - excuse.atMs >= EXCUSED_MS
  }

  #count(witness: PeerId, author: Author): void {
    const { id, beacon } = author
    const witnesses = this.#witnesses.get(id) ?? { incarnation: beacon!.incarnation, ids: new Set() }
    witnesses.ids.add(witness)
    setLatest(this.#witnesses, id, witnesses, MAX_AUTHORS)
    if (witnesses.ids.size >= MISSING_WITNESSES) this.#options.onMissing(author)
  }
}
