/**
 * What a peer remembers of each other peer: when it was heard, what its last beacon said, which of its frames waits to be mixed, and which of its
 * messages were refused.
 * Bounded: the least recently heard author is forgotten first, pending frames beyond the limit push out the oldest.
 */
import type { PeerState } from '../../observe/events.ts'
import type { PeerId } from '../../ports/network.ts'
import type { Moments, Normaliser } from '../../ports/replica.ts'
import type { Beacon } from '../../wire/beacon.ts'
import type { ExchangeId } from '../../wire/exchange.ts'
import { MAX_ADDRESSES_PER_AUTHOR, MAX_AUTHORS, MAX_PENDING_FRAMES, RECENT_MIX_MS, SAMPLED_PARTNERS } from './limits.ts'
import { distrusted, newTrust, type Trust, trustAt } from './trust.ts'

/** A frame that passed the gate, decoded, not yet mixed. */
export interface PendingFrame {
  readonly parameters: Float32Array
  /** null: none travel. */
  readonly moments: Moments | null
  readonly normalisers: readonly Normaliser[]
  readonly version: number
  /** The round it belongs to; draws its coordinates. */
  readonly epoch: number
  readonly bytes: number
  readonly receivedAtMs: number
}

/** Steps between an author's last beacons and the time that they took, both as fading sums; `atMs`: when the last came. */
export interface Pace {
  readonly atMs: number
  readonly steps: number
  readonly tookMs: number
}

export interface Author {
  readonly id: PeerId
  /** Changes by `Authors.change`, as does `beacon`. */
  readonly state: PeerState
  heardAtMs: number
  /** Order of the last accepted frame and beacon: (incarnation, sequence), never reused by their author. */
  frame: Order | null
  readonly beacon: Beacon | null
  /** null before its first beacon. */
  pace: Pace | null
  /** Of its last offer of experience that was taken. */
  experience: Order | null
  pending: PendingFrame | null
  /** The newest that its frames said of its normalisers; null before. */
  normalisers: readonly Normaliser[] | null
  lastMixMs: number | null
  mixes: number
  /** Whether it was given the weights. */
  served: boolean
  /** Order of its last beacon that came over a relay, which gossip may bring as well; null before. */
  relayed: Order | null
  /** The last exchange that it proposed; null before. */
  proposed: ExchangeId | null
  /** Own rounds that its beacon was ahead of ours when it came; null before. */
  ahead: number | null
  /** Refusals by code: the causes of distrust that a user can see. */
  readonly refusals: Map<string, number>
  trust: Trust
}

export class Authors {
  readonly #byId = new Map<PeerId, Author>()
  /** Frames pushed out before they were mixed. */
  dropped = 0
  /** Frames and beacons that came after a newer one of their author, or after its goodbye. */
  late = 0
  /** Kept up with each change: in a swarm of many, going through all authors takes longer than a round of a small model. */
  readonly #partnerIds: PeerId[] = []
  #aliveCount = 0
  /** Mixed within RECENT_MIX_MS of the last mix, in the order of their mixes. */
  readonly #mixed = new Set<Author>()
  /** Counts changes of who is among the partners. */
  changes = 0
  readonly #onMuted: (author: Author) => void

  /** `onMuted` is told of an author whose word counts no more for a while. */
  constructor(onMuted: (author: Author) => void = () => undefined) {
    this.#onMuted = onMuted
  }

  get(id: PeerId): Author | undefined {
    return this.#byId.get(id)
  }

  /** The author's record, now the most recently heard; made when new. */
  hear(id: PeerId, nowMs: number): Author {
    let author = this.#byId.get(id)
    if (author === undefined) {
      author = {
        id,
        state: 'connecting',
        heardAtMs: nowMs,
        frame: null,
        beacon: null,
        pace: null,
        experience: null,
        pending: null,
        normalisers: null,
        lastMixMs: null,
        mixes: 0,
        served: false,
        relayed: null,
        proposed: null,
        ahead: null,
        refusals: new Map(),
        trust: newTrust(nowMs),
      }
    } else {
      this.#byId.delete(id)
    }
    author.heardAtMs = nowMs
    this.#byId.set(id, author)
    if (this.#byId.size > MAX_AUTHORS) {
      const [oldest] = this.#byId.values()
      this.change(oldest!, { state: 'silent' })
      this.#byId.delete(oldest!.id)
    }
    return author
  }

  /** How an author stands, or what its last beacon said. */
  change(author: Author, news: Partial<Pick<Author, 'state' | 'beacon'>>): void {
    const [wasPartner, wasAlive] = [isPartner(author), author.state === 'alive']
    Object.assign(author, news)
    // It may have been forgotten while its frame was read.
    if (this.#byId.get(author.id) !== author) return
    this.#aliveCount += Number(author.state === 'alive') - Number(wasAlive)
    if (isPartner(author) === wasPartner) return
    this.changes++
    const place = placeAmong(this.#partnerIds, author.id)
    if (wasPartner) this.#partnerIds.splice(place, 1)
    else this.#partnerIds.splice(place, 0, author.id)
  }

  /** Counts a mix with this author. */
  mixed(author: Author, nowMs: number): void {
    author.mixes++
    author.lastMixMs = nowMs
    this.#mixed.delete(author)
    this.#mixed.add(author)
    for (const oldest of this.#mixed) {
      if (nowMs - oldest.lastMixMs! <= RECENT_MIX_MS) break
      this.#mixed.delete(oldest)
    }
  }

  /** Those that were mixed within RECENT_MIX_MS. */
  mixedLately(nowMs: number): readonly Author[] {
    return [...this.#mixed].filter(({ lastMixMs }) => nowMs - lastMixMs! <= RECENT_MIX_MS)
  }

  /** Keeps `frame` as the newest of its author; an older unmixed one is replaced. */
  hold(author: Author, frame: PendingFrame): void {
    author.pending = frame
    const waiting = this.#all().filter((other) => other.pending !== null)
    if (waiting.length <= MAX_PENDING_FRAMES) return
    const oldest = waiting.reduce((a, b) => (a.pending!.receivedAtMs <= b.pending!.receivedAtMs ? a : b))
    oldest.pending = null
    this.dropped++
  }

  /** Takes every waiting frame not older than `maxAgeMs`, but those of `others`; each is used once. In order of author id. */
  takePending(
    nowMs: number,
    maxAgeMs: number,
    others: readonly PeerId[] = [],
  ): { readonly author: Author; readonly frame: PendingFrame }[] {
    const taken: { author: Author; frame: PendingFrame }[] = []
    for (const author of this.#byId.values()) {
      if (author.pending === null || others.includes(author.id)) continue
      if (nowMs - author.pending.receivedAtMs <= maxAgeMs) taken.push({ author, frame: author.pending })
      else this.dropped++
      author.pending = null
    }
    return taken.sort((a, b) => (a.author.id < b.author.id ? -1 : 1))
  }

  /** Whether frames wait of anybody but `others`. */
  hasPending(others: readonly PeerId[] = []): boolean {
    return this.#all().some((author) => author.pending !== null && !others.includes(author.id))
  }

  /** What the latest heard authors know of the normalisers, at most `limit` of them, none silent for longer than `maxAgeMs`. */
  normalisers(nowMs: number, maxAgeMs: number, limit: number): (readonly Normaliser[])[] {
    const fresh = this.#all().filter((author) => nowMs - author.heardAtMs <= maxAgeMs)
    return fresh.flatMap(({ normalisers }) => (normalisers === null ? [] : [normalisers])).slice(-limit)
  }

  /** Counts what the author did wrong, and trusts it less. */
  refuse(author: Author, code: string, nowMs: number): void {
    author.refusals.set(code, (author.refusals.get(code) ?? 0) + 1)
    const before = trustAt(author.trust, nowMs)
    author.trust = distrusted(author.trust, code, nowMs)
    if (!author.trust.muted || before.muted) return
    author.pending = null
    this.#onMuted(author)
  }

  /** Whether nothing of this author is looked at now. */
  isMuted(author: Author, nowMs: number): boolean {
    return author.trust.muted && trustAt(author.trust, nowMs).muted
  }

  values(): readonly Author[] {
    return this.#all()
  }

  alive(): readonly Author[] {
    return this.#all().filter((author) => author.state === 'alive')
  }

  /** Those that learn and average: an observer is alive, too, and no partner. */
  partners(): readonly Author[] {
    return this.#all().filter(isPartner)
  }

  get aliveCount(): number {
    return this.#aliveCount
  }

  get partnerCount(): number {
    return this.#partnerIds.length
  }

  /** Ids of all partners and `self`, sorted. */
  viewOf(self: PeerId): readonly PeerId[] {
    return this.#partnerIds.toSpliced(placeAmong(this.#partnerIds, self), 0, self)
  }

  /** All partners, or of more than SAMPLED_PARTNERS as many, spread evenly over their ids. */
  sample(): readonly Author[] {
    const ids = this.#partnerIds
    const length = Math.min(ids.length, SAMPLED_PARTNERS)
    return Array.from({ length }, (_, i) => this.#byId.get(ids[Math.floor((i * ids.length) / length)]!)!)
  }

  /** The newest beacon of each peer that is there. */
  beacons(): ReadonlyMap<PeerId, Beacon> {
    return new Map(this.alive().flatMap(({ id, beacon }) => (beacon === null ? [] : [[id, beacon]])))
  }

  /** Addresses announced by peers that have neither left nor been banned. */
  announced(): readonly string[] {
    return this.#all()
      .filter((author) => author.state !== 'left' && author.state !== 'banned' && author.beacon !== null)
      .flatMap((author) => author.beacon!.addresses.slice(0, MAX_ADDRESSES_PER_AUTHOR))
  }

  /** Refusals by code, of all that are remembered. */
  refused(): Readonly<Record<string, number>> {
    const counts: Record<string, number> = {}
    for (const author of this.#all()) for (const [code, count] of author.refusals) counts[code] = (counts[code] ?? 0) + count
    return counts
  }

  #all(): Author[] {
    return [...this.#byId.values()]
  }
}

function isPartner({ state, beacon }: Author): boolean {
  return state === 'alive' && beacon?.observing !== true
}

/** How many of `sorted` come before `id`. */
function placeAmong(sorted: readonly PeerId[], id: PeerId): number {
  let [low, high] = [0, sorted.length]
  while (low < high) {
    const middle = (low + high) >>> 1
    if (sorted[middle]! < id) low = middle + 1
    else high = middle
  }
  return low
}

interface Order {
  readonly incarnation: number
  readonly sequence: number
}

/** Does `next` have the number of what was last accepted? Then its author has used one number twice. */
export function isSame(next: Order, last: Order | null): boolean {
  return last !== null && next.incarnation === last.incarnation && next.sequence === last.sequence
}

/** Is (incarnation, sequence) newer than what was last accepted? */
export function isNewer(next: Order, last: Order | null): boolean {
  if (last === null) return true
  return next.incarnation > last.incarnation || (next.incarnation === last.incarnation && next.sequence > last.sequence)
}
