/**
 * What a peer knows about each other peer: when it was last heard, its last heartbeat, its parameter frame (encoded weights) that is
 * waiting to be averaged, and which of its messages were rejected. Memory is bounded: the least recently heard peer is forgotten first, and
 * the oldest waiting frame is dropped if there are too many.
 */
import type { JoinFailure, PeerState } from '../../observe/events.ts'
import type { PeerId } from '../../ports/network.ts'
import type { Moments, Normaliser } from '../../ports/replica.ts'
import type { ExchangeId } from '../../wire/exchange.ts'
import type { Heartbeat } from '../../wire/heartbeat.ts'
import { MAX_ANNOUNCED_ADDRESSES, MAX_PENDING_FRAMES, MAX_REMOTE_PEERS, RECENT_MIX_MS, SAMPLED_PARTNERS } from './limits.ts'
import { distrusted, newTrust, type Trust, trustAt } from './trust.ts'

/** A validated, decoded parameter frame that has not been averaged yet. */
export interface PendingFrame {
  readonly parameters: Float32Array
  /** The optimiser moments, or null if the run does not send them. */
  readonly moments: Moments | null
  readonly normalisers: readonly Normaliser[]
  readonly version: number
  /** The frame's round number, which also selects its coordinates if the codec sends only some. */
  readonly epoch: number
  readonly bytes: number
  readonly receivedAtMs: number
}

/** A peer's speed: decaying sums of the steps and the time between its recent heartbeats. `atMs` is the time of the last one. */
export interface Pace {
  readonly atMs: number
  readonly steps: number
  readonly tookMs: number
}

export interface RemotePeer {
  readonly id: PeerId
  /** Change `state` and `heartbeat` only through `RemotePeers.change`. */
  readonly state: PeerState
  heardAtMs: number
  /** False until the peer has been alive or has sent a heartbeat. */
  tookPart: boolean
  /** True if the peer has asked for the manifest since it last connected, as a joiner does. */
  isJoining: boolean
  /** Why the peer's last attempt to join failed, or null if it did not. */
  joinFailure: JoinFailure | null
  /**
   * The number of the peer's last accepted frame: its incarnation, which rises at each restart, and a sequence number. An honest peer never
   * reuses such a pair.
   */
  frame: Order | null
  /**
   * The message number of the peer's newest parameter change, in runs whose peers send changes instead of whole weights. Bit k of `seen` is
   * set if the change with the number `sequence - k` has arrived.
   */
  change: (Order & { readonly seen: number }) | null
  readonly heartbeat: Heartbeat | null
  /** The most steps that the peer has reported, including those that it lost in crashes. */
  steps: number
  /** Null until the peer's first heartbeat. */
  pace: Pace | null
  /** The message number of the last batch of experience accepted from the peer. */
  experience: Order | null
  /** The message numbers of the peer's last accepted reports of its episodes' returns and successes, which decide `solved` (solved.ts). */
  returns: Order | null
  successes: Order | null
  pending: PendingFrame | null
  /** The normaliser statistics from the peer's last averaged frame, or null if there has been none. */
  normalisers: readonly Normaliser[] | null
  lastMixMs: number | null
  /** The number of averaging steps ("mixes") with the peer. */
  mixes: number
  /** The bytes of the peer's messages that were averaged in. */
  mixedBytes: number
  /** Whether the peer has downloaded our weights. */
  served: boolean
  /**
   * The message number of the peer's last heartbeat that arrived outside gossip, over a relayed connection. Gossip may deliver that
   * heartbeat again. Null if there has been none.
   */
  relayed: Order | null
  /** The last pairwise averaging exchange that the peer proposed, or null if there has been none. */
  proposed: ExchangeId | null
  /** The round number in the peer's last heartbeat, minus our own round count when it arrived. Null until the first heartbeat. */
  ahead: number | null
  /** The number of the peer's rejected messages, by code. Users see these as the reasons for a low trust score. */
  readonly refusals: Map<string, number>
  trust: Trust
}

export class RemotePeers {
  readonly #byId = new Map<PeerId, RemotePeer>()
  /** The number of frames that were dropped before they were averaged. */
  dropped = 0
  /** The number of frames and heartbeats that arrived after a newer one from the same peer, or after it had left. */
  late = 0
  /**
   * The sorted ids of the live, training peers. It is updated on each change, because in a large swarm scanning all peers takes longer than
   * a small model's round.
   */
  readonly #partnerIds: PeerId[] = []
  #aliveCount = 0
  /** The peers averaged with within RECENT_MIX_MS of the last averaging step, least recent first. */
  readonly #mixed = new Set<RemotePeer>()
  /** How often the set of partners (the live peers that train and average) has changed. */
  changes = 0
  readonly #onMuted: (remote: RemotePeer) => void

  /** `onMuted` is called when a peer's trust score falls so low that its messages are ignored for a while. */
  constructor(onMuted: (remote: RemotePeer) => void = () => undefined) {
    this.#onMuted = onMuted
  }

  get(id: PeerId): RemotePeer | undefined {
    return this.#byId.get(id)
  }

  /** Returns the peer's record, creating it if needed, and marks the peer as the most recently heard. */
  hear(id: PeerId, nowMs: number): RemotePeer {
    let remote = this.#byId.get(id)
    if (remote === undefined) {
      remote = {
        id,
        state: 'connecting',
        heardAtMs: nowMs,
        tookPart: false,
        isJoining: false,
        joinFailure: null,
        frame: null,
        change: null,
        heartbeat: null,
        steps: 0,
        pace: null,
        experience: null,
        returns: null,
        successes: null,
        pending: null,
        normalisers: null,
        lastMixMs: null,
        mixes: 0,
        mixedBytes: 0,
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
    remote.heardAtMs = nowMs
    this.#byId.set(id, remote)
    if (this.#byId.size > MAX_REMOTE_PEERS) {
      const [oldest] = this.#byId.values()
      this.change(oldest!, { state: 'silent' })
      this.#byId.delete(oldest!.id)
    }
    return remote
  }

  /** Updates a peer's state or last heartbeat, and the counts that depend on them. */
  change(remote: RemotePeer, news: Partial<Pick<RemotePeer, 'state' | 'heartbeat'>>): void {
    const [wasPartner, wasAlive] = [isPartner(remote), remote.state === 'alive']
    Object.assign(remote, news)
    if (news.heartbeat || news.state === 'alive') Object.assign(remote, { tookPart: true, joinFailure: null })
    if (news.heartbeat) remote.steps = Math.max(remote.steps, news.heartbeat.steps + news.heartbeat.lostSteps)
    // The peer may have been forgotten while its frame was being read.
    if (this.#byId.get(remote.id) !== remote) return
    this.#aliveCount += Number(remote.state === 'alive') - Number(wasAlive)
    if (isPartner(remote) === wasPartner) return
    this.changes++
    const place = placeAmong(this.#partnerIds, remote.id)
    if (wasPartner) this.#partnerIds.splice(place, 1)
    else this.#partnerIds.splice(place, 0, remote.id)
  }

  /** Forgets a peer that has gone without ever taking part. */
  forgetStranger(id: PeerId): void {
    const remote = this.#byId.get(id)
    if (remote?.state === 'left' && !remote.tookPart) this.#byId.delete(id)
  }

  /** Records an averaging step with this peer. */
  mixed(remote: RemotePeer, nowMs: number): void {
    remote.mixes++
    remote.lastMixMs = nowMs
    this.#mixed.delete(remote)
    this.#mixed.add(remote)
    for (const oldest of this.#mixed) {
      if (nowMs - oldest.lastMixMs! <= RECENT_MIX_MS) break
      this.#mixed.delete(oldest)
    }
  }

  /** The peers that were averaged with in the last RECENT_MIX_MS. */
  mixedLately(nowMs: number): readonly RemotePeer[] {
    return [...this.#mixed].filter(({ lastMixMs }) => nowMs - lastMixMs! <= RECENT_MIX_MS)
  }

  /** Stores `frame` for the next averaging step, replacing any waiting frame from the same peer. */
  hold(remote: RemotePeer, frame: PendingFrame): void {
    remote.pending = frame
    const waiting = this.values().filter((other) => other.pending !== null)
    if (waiting.length <= MAX_PENDING_FRAMES) return
    const oldest = waiting.reduce((a, b) => (a.pending!.receivedAtMs <= b.pending!.receivedAtMs ? a : b))
    oldest.pending = null
    this.dropped++
  }

  /**
   * Removes and returns the waiting frames, sorted by sender id. Frames from `others` stay, and frames older than `maxAgeMs` are dropped.
   */
  takePending(
    nowMs: number,
    maxAgeMs: number,
    others: readonly PeerId[] = [],
  ): { readonly author: RemotePeer; readonly frame: PendingFrame }[] {
    const taken: { author: RemotePeer; frame: PendingFrame }[] = []
    for (const remote of this.#byId.values()) {
      if (remote.pending === null || others.includes(remote.id)) continue
      if (nowMs - remote.pending.receivedAtMs <= maxAgeMs) taken.push({ author: remote, frame: remote.pending })
      else this.dropped++
      remote.pending = null
    }
    return taken.sort((a, b) => (a.author.id < b.author.id ? -1 : 1))
  }

  /** Whether a frame is waiting from any peer that is not in `others`. */
  hasPending(others: readonly PeerId[] = []): boolean {
    return this.values().some((remote) => remote.pending !== null && !others.includes(remote.id))
  }

  /**
   * The normaliser statistics of the `limit` most recently heard peers. Peers that have left are included, because the replica was trained
   * with their statistics.
   */
  normalisers(limit: number): (readonly Normaliser[])[] {
    return this.values()
      .flatMap(({ normalisers }) => (normalisers === null ? [] : [normalisers]))
      .slice(-limit)
  }

  /** Counts a rejected message from this peer, and lowers its trust score. */
  refuse(remote: RemotePeer, code: string, nowMs: number): void {
    remote.refusals.set(code, (remote.refusals.get(code) ?? 0) + 1)
    const before = trustAt(remote.trust, nowMs)
    remote.trust = distrusted(remote.trust, code, nowMs)
    if (!remote.trust.muted || before.muted) return
    remote.pending = null
    this.#onMuted(remote)
  }

  /** Whether this peer's trust score is currently so low that its parameters and experience are ignored. */
  isMuted(remote: RemotePeer, nowMs: number): boolean {
    return remote.trust.muted && trustAt(remote.trust, nowMs).muted
  }

  values(): readonly RemotePeer[] {
    return [...this.#byId.values()]
  }

  /** The peers that a user should see. One that merely connected and disconnected is not among them. */
  listed(): readonly RemotePeer[] {
    return this.values().filter(
      ({ state, tookPart, joinFailure, refusals }) => state !== 'left' || tookPart || joinFailure !== null || refusals.size > 0,
    )
  }

  alive(): readonly RemotePeer[] {
    return this.values().filter((remote) => remote.state === 'alive')
  }

  /** The live peers that train and average. Observers are not included. */
  partners(): readonly RemotePeer[] {
    return this.values().filter(isPartner)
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

  /** All partners, or if there are more than SAMPLED_PARTNERS, that many at even intervals of the sorted ids. */
  sample(): readonly RemotePeer[] {
    const ids = this.#partnerIds
    const length = Math.min(ids.length, SAMPLED_PARTNERS)
    return Array.from({ length }, (_, i) => this.#byId.get(ids[Math.floor((i * ids.length) / length)]!)!)
  }

  /** The latest heartbeat of each live peer. */
  heartbeats(): ReadonlyMap<PeerId, Heartbeat> {
    return new Map(this.alive().flatMap(({ id, heartbeat }) => (heartbeat === null ? [] : [[id, heartbeat]])))
  }

  /** Addresses announced by peers that have neither left nor been banned. */
  announced(): readonly string[] {
    return this.values()
      .filter((remote) => remote.state !== 'left' && remote.state !== 'banned' && remote.heartbeat !== null)
      .flatMap((remote) => remote.heartbeat!.addresses.slice(0, MAX_ANNOUNCED_ADDRESSES))
  }

  /** The number of rejected messages by code, summed over all remembered peers. */
  refused(): Readonly<Record<string, number>> {
    const counts: Record<string, number> = {}
    for (const remote of this.values()) for (const [code, count] of remote.refusals) counts[code] = (counts[code] ?? 0) + count
    return counts
  }
}

function isPartner({ state, heartbeat }: RemotePeer): boolean {
  return state === 'alive' && heartbeat?.observing !== true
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

/** Whether `next` has the same incarnation and sequence number as the last accepted message. */
export function isSame(next: Order, last: Order | null): boolean {
  return last !== null && next.incarnation === last.incarnation && next.sequence === last.sequence
}

/** Whether `next` is newer than the last accepted message, by incarnation and then by sequence number. */
export function isNewer(next: Order, last: Order | null): boolean {
  if (last === null) return true
  return next.incarnation > last.incarnation || (next.incarnation === last.incarnation && next.sequence > last.sequence)
}
