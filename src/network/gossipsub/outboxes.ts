/**
 * Congestion control for gossip: decides which neighbours get a message now, so that snapshots (large messages with a peer's parameters)
 * are still fresh when they arrive over a slow link. A copy is one snapshot sent to one neighbour.
 * - A neighbour whose earlier copies are overdue is skipped until they have arrived, and then gets the next snapshot.
 * - If most copies of one snapshot are late, this peer's own uplink is slow. The next snapshot then goes to fewer neighbours, chosen in
 *   turn, and they forward it.
 * - If several peers send to a neighbour with a slow link, they back off at random so that they take turns.
 * - Small messages are always sent, unless a backlog of them builds up.
 * - A busy machine also acknowledges late at times. Its link does not count as slow while most copies arrive promptly.
 * - A neighbour that receives some peers' messages only through this peer is called a dependent. More data may be queued for a dependent,
 *   especially of this peer's own messages (DEPENDENT_QUEUE_MS).
 * - Browser tabs share the bandwidth TABS_BYTES_PER_MS. When a tab's turn comes, it gets the next snapshot, from whichever publisher.
 */
import type { Clock } from '../../ports/clock.ts'
import type { Forwarded, Load, PeerId } from '../../ports/network.ts'
import type { Random } from '../../ports/random.ts'
import * as limits from '../limits.ts'

/** The measured state of the link to a neighbour. */
export interface Line {
  /** Bytes that were written to the link but not yet acknowledged by the neighbour. */
  readonly unarrivedBytes: number
  /** The round-trip time when the link is idle. */
  readonly roundTripMs: number
}

/** One snapshot that was sent to one neighbour. */
interface Copy {
  readonly atMs: number
  readonly bytes: number
  /** True if no earlier snapshot of ours was still in flight when this copy was sent. */
  readonly isFirst: boolean
}

/** The sending history for one neighbour. */
interface Outbox {
  /** The snapshots in flight, oldest first. */
  copies: readonly Copy[]
  /** The delivery times of the last few snapshots that arrived, newest first. */
  tookMs: readonly number[]
  /** The delivery times of recent snapshots that did not queue behind another of ours, newest first. */
  aloneMs: readonly number[]
  /** When the last snapshot was sent to the neighbour. */
  servedAtMs: number
  /** When the neighbour last acknowledged any data. */
  advancedAtMs: number
  /** Until this time, the neighbour counts as sending snapshots to this peer. */
  sendsUntilMs: number
  /** Until this time the neighbour gets no snapshot, so that other senders can use its slow link. */
  pausedUntilMs: number
  /** For a browser tab: when its share of the bandwidth allows the next snapshot. */
  turnAtMs: number
}

export class Outboxes {
  readonly #clock: Clock
  readonly #random: Random
  readonly #linkOf: (peer: PeerId) => Line | null
  readonly #tabs: () => ReadonlySet<PeerId>
  readonly #outboxes = new Map<PeerId, Outbox>()
  /** The recipients of this peer's last snapshot, kept until `#adaptUplinkCopies` has checked how many copies were late. */
  #lastRecipients: readonly PeerId[] = []
  /** An estimate of how many copies this peer's uplink can carry at once. */
  #uplinkCopies = Number.POSITIVE_INFINITY
  /** The delivery time of the copy that arrived most recently, at any neighbour. */
  #tookMs: number | null = null
  #window: { readonly sinceMs: number; wantedBytes: number; sentBytes: number } | null = null
  /** The bytes due and the bytes sent in the last complete LOAD_WINDOW_MS that had snapshots. Null until then. */
  load: Load | null = null
  /** The neighbours that receive some peers' messages only through this peer. */
  dependents: ReadonlyMap<PeerId, Forwarded> = new Map()
  /** Whether this peer is a dependent of `peer`, whose acknowledgements then wait behind the messages that it forwards. */
  isForwarder = (_peer: PeerId): boolean => false

  constructor(clock: Clock, random: Random, linkOf: (peer: PeerId) => Line | null, tabs: () => ReadonlySet<PeerId> = () => new Set()) {
    this.#clock = clock
    this.#random = random
    this.#linkOf = linkOf
    this.#tabs = tabs
  }

  /** Chooses which of `neighbours` get a message of this size that this peer publishes. */
  choose(neighbours: ReadonlySet<PeerId>, bytes: number): ReadonlySet<PeerId> {
    if (bytes <= limits.SMALL_MESSAGE_BYTES) return new Set([...neighbours].filter((peer) => !this.#hasBacklog(peer)))
    this.#adaptUplinkCopies(neighbours.size)
    const late = [...neighbours].filter((peer) => this.#isLate(peer))
    // A stalled neighbour's late copies do not count against the capacity of our uplink.
    const stalled = late.filter((peer) => this.#isStalled(peer)).length
    const room = Math.max(0, this.#uplinkCopies - (late.length - stalled))
    const free = [...neighbours].filter((peer) => !this.isBehind(peer))
    const chosen = free.sort((a, b) => this.#outboxOf(a).servedAtMs - this.#outboxOf(b).servedAtMs).slice(0, room)
    this.#lastRecipients = chosen
    const waiting = [...neighbours].filter((peer) => !late.includes(peer) && this.#awaitsTabTurn(peer)).length
    this.#count((neighbours.size - stalled - waiting) * bytes, chosen.length * bytes)
    return new Set(chosen)
  }

  /** True if `peer` should not get a message of this size now, because its previous snapshot is overdue or it is another peer's turn. */
  isBehind(peer: PeerId, bytes = Number.POSITIVE_INFINITY): boolean {
    // A browser tab still gets small messages, because no other peer would deliver the ones that it misses.
    if (bytes <= limits.SMALL_MESSAGE_BYTES && this.#tabs().has(peer)) return this.#hasBacklog(peer)
    return this.#isLate(peer) || this.#clock.now() < this.#outboxOf(peer).pausedUntilMs || this.#awaitsTabTurn(peer)
  }

  /**
   * True if another peer's message should not be forwarded to `peer` now. This is stricter than `isBehind`: a slow link gets a forwarded
   * snapshot only while idle, because several peers forward the same snapshot.
   */
  isBusy(peer: PeerId, bytes = Number.POSITIVE_INFINITY): boolean {
    const link = this.#linkOf(peer)
    const outbox = this.#outboxOf(peer)
    const isTaken = link !== null && outbox.copies.length > 0 && outbox.tookMs.length > 0 && isSlow(outbox, link)
    return (isTaken && bytes > limits.SMALL_MESSAGE_BYTES) || this.isBehind(peer, bytes)
  }

  /** Whether the link to `peer`, one of `dependents`, has room for a forwarded message. */
  mayForward(peer: PeerId): boolean {
    if (this.#linkOf(peer) === null || this.#awaitsTabTurn(peer)) return false
    return this.#overdue(peer, limits.DEPENDENT_QUEUE_MS.forwarded) === 0
  }

  /** Whether most responsive neighbours have an overdue snapshot, or a backlog of small messages that they are still acknowledging. */
  get isCongested(): boolean {
    const peers = [...this.#outboxes.keys()].filter((peer) => this.#linkOf(peer) !== null && !this.#isStalled(peer))
    const isMoving = (peer: PeerId): boolean => this.#clock.now() - this.#outboxOf(peer).advancedAtMs < limits.OUTBOX_STILL_MS
    return peers.filter((peer) => this.#overdue(peer) > 0 || (this.#hasBacklog(peer) && isMoving(peer))).length > peers.length / 2
  }

  /**
   * Estimates how long a neighbour needs to receive and acknowledge a message: the median over all neighbours of the latest delivery time,
   * or of the round trip if nothing was delivered yet.
   */
  get wayMs(): number {
    const times = [...this.#outboxes].flatMap(([peer, { tookMs }]) => tookMs[0] ?? this.#linkOf(peer)?.roundTripMs ?? [])
    return Math.min(limits.MOST_WAY_MS, times.sort((a, b) => a - b)[times.length >> 1] ?? 0)
  }

  /** Connected browser tabs. */
  get tabs(): ReadonlySet<PeerId> {
    return this.#tabs()
  }

  /** Records that messages totalling `bytes` were written to the link to `peer`. */
  sent(peer: PeerId, bytes: number): void {
    if (bytes <= (this.dependents.has(peer) && !this.#tabs().has(peer) ? 0 : limits.SMALL_MESSAGE_BYTES)) return
    const outbox = this.#outboxOf(peer)
    outbox.servedAtMs = this.#clock.now()
    outbox.copies = [...outbox.copies, { atMs: outbox.servedAtMs, bytes, isFirst: outbox.copies.length === 0 }]
    const tabs = this.#tabs()
    if (!tabs.has(peer)) return
    const shareMs = (bytes * tabs.size) / limits.TABS_BYTES_PER_MS
    // Credits up to one interval of unused time, so that a late snapshot does not delay the next one too.
    outbox.turnAtMs = Math.max(outbox.servedAtMs - shareMs, outbox.turnAtMs) + shareMs
  }

  /** Records that a message of this size arrived from `peer`. */
  received(peer: PeerId, bytes: number): void {
    if (bytes > limits.SMALL_MESSAGE_BYTES) this.#outboxOf(peer).sendsUntilMs = this.#clock.now() + limits.OUTBOX_STILL_MS
  }

  /** Call when `peer` has a new stream. Whatever was in flight on the old stream is lost. */
  renewed(peer: PeerId): void {
    this.#outboxOf(peer).copies = []
  }

  /**
   * Call when `peer` acknowledges data. The stream delivers in order, so the unacknowledged bytes belong to the most recently sent copies.
   */
  advanced(peer: PeerId): void {
    const [link, outbox] = [this.#linkOf(peer), this.#outboxOf(peer)]
    outbox.advancedAtMs = this.#clock.now()
    let left = (link?.unarrivedBytes ?? 0) - limits.SMALL_MESSAGE_BYTES
    let first = outbox.copies.length
    while (first > 0 && left > 0) left -= outbox.copies[--first]!.bytes
    const arrived = outbox.copies.slice(0, first)
    outbox.copies = outbox.copies.slice(first)
    for (const { atMs, isFirst } of arrived) this.#arrived(outbox, link, this.#clock.now() - atMs, isFirst && !this.#hasQueue(peer))
  }

  #arrived(outbox: Outbox, link: Line | null, tookMs: number, isFirst: boolean): void {
    this.#tookMs = tookMs
    outbox.tookMs = [tookMs, ...outbox.tookMs].slice(0, limits.OUTBOX_MEMORY)
    if (!isFirst) return
    outbox.aloneMs = [tookMs, ...outbox.aloneMs].slice(0, limits.OUTBOX_LONG_MEMORY)
    const directions = this.#clock.now() < outbox.sendsUntilMs ? 2 : 1
    if (link === null || tookMs < directions * limits.OUTBOX_SHARED_MS || !isSlow(outbox, link)) return
    // Use the second-fastest delivery as the baseline, because many links allow a brief burst after being idle.
    const baselineMs = outbox.aloneMs.toSorted((a, b) => a - b)[Math.min(1, outbox.aloneMs.length - 1)]!
    // A delivery that takes n times the baseline suggests that n senders share the link. The pause grows with their number.
    const sharers = Math.min(limits.OUTBOX_MOST_SHARERS, tookMs / baselineMs)
    const pauseMs = (limits.OUTBOX_PROBE + limits.OUTBOX_REST * Math.max(0, sharers - 1)) * tookMs
    // The pause is randomised, or all senders would resume at the same moment.
    outbox.pausedUntilMs = this.#clock.now() + 2 * this.#random.uniform() * pauseMs
  }

  /** Whether forwarded messages may queue on the link to `peer`, in either direction. */
  #hasQueue(peer: PeerId): boolean {
    return this.dependents.has(peer) || this.isForwarder(peer)
  }

  #awaitsTabTurn(peer: PeerId): boolean {
    return this.#clock.now() < this.#outboxOf(peer).turnAtMs
  }

  /** Whether `peer` has too many overdue copies, or a backlog of other data. */
  #isLate(peer: PeerId): boolean {
    const link = this.#linkOf(peer)
    if (link === null) return false
    const outbox = this.#outboxOf(peer)
    // The acknowledgement of one copy may be waiting behind a snapshot that the neighbour is sending to this peer. One overdue copy is
    // therefore excused while the neighbour is sending, and also before any delivery has been timed.
    const late = this.#overdue(peer) - Number(this.#tookMs === null || this.#clock.now() < outbox.sendsUntilMs)
    return late >= (isSlow(outbox, link) ? 1 : limits.OUTBOX_LATE_COPIES) || this.#hasBacklog(peer)
  }

  /** The number of copies that a connected neighbour should have acknowledged by now. */
  #overdue(peer: PeerId, queuedMs = this.#hasQueue(peer) ? limits.DEPENDENT_QUEUE_MS.own : 0): number {
    const link = this.#linkOf(peer)!
    // A neighbour acknowledges only once it has more than SMALL_MESSAGE_BYTES, so the oldest small copies may have arrived long ago.
    let bytes = 0
    const copies = this.#outboxOf(peer).copies.filter((copy) => {
      bytes += copy.bytes
      return bytes > limits.SMALL_MESSAGE_BYTES
    })
    const sinceMs = this.#clock.now() - Math.max(expectedMs(link), link.roundTripMs + queuedMs)
    return copies.filter(({ atMs }) => atMs < sinceMs).length
  }

  /** Whether a copy has been in flight for so long that the neighbour, and not this peer's uplink, must be the cause. */
  #isStalled(peer: PeerId): boolean {
    const sinceMs =
      this.#clock.now() - Math.max(limits.OUTBOX_STILL_MS, limits.OUTBOX_STILL_TIMES * (this.#tookMs ?? limits.OUTBOX_PATIENCE_MS))
    return this.#outboxOf(peer).copies.some(({ atMs }) => atMs <= sinceMs)
  }

  /** Whether too much data other than snapshots is in flight to `peer`: small messages, and missed messages that it requested. */
  #hasBacklog(peer: PeerId): boolean {
    const snapshots = this.#outboxOf(peer).copies.reduce((sum, { bytes }) => sum + bytes, 0)
    return (this.#linkOf(peer)?.unarrivedBytes ?? 0) - snapshots > limits.OUTBOX_BACKLOG_BYTES
  }

  /**
   * Lowers the estimate of the uplink's capacity if most copies of the last snapshot are late. Otherwise doubles the estimate, if that
   * snapshot used all of it.
   */
  #adaptUplinkCopies(neighbours: number): void {
    const late = this.#lastRecipients.filter((peer) => this.#isLate(peer)).length
    if (late > this.#lastRecipients.length / 2) this.#uplinkCopies = Math.max(1, this.#lastRecipients.length - late)
    else if (this.#lastRecipients.length >= this.#uplinkCopies) this.#uplinkCopies *= 2
    if (this.#uplinkCopies >= neighbours) this.#uplinkCopies = Number.POSITIVE_INFINITY
    this.#lastRecipients = []
  }

  #count(wantedBytes: number, sentBytes: number): void {
    const nowMs = this.#clock.now()
    this.#window ??= { sinceMs: nowMs, wantedBytes: 0, sentBytes: 0 }
    this.#window.wantedBytes += wantedBytes
    this.#window.sentBytes += sentBytes
    const { sinceMs, ...bytes } = this.#window
    if (nowMs - sinceMs < limits.LOAD_WINDOW_MS) return
    this.load = { ms: nowMs - sinceMs, ...bytes }
    this.#window = null
    for (const peer of this.#outboxes.keys()) if (this.#linkOf(peer) === null) this.#outboxes.delete(peer)
  }

  #outboxOf(peer: PeerId): Outbox {
    let outbox = this.#outboxes.get(peer)
    if (outbox === undefined) {
      outbox = { copies: [], tookMs: [], aloneMs: [], servedAtMs: 0, advancedAtMs: 0, sendsUntilMs: 0, pausedUntilMs: 0, turnAtMs: 0 }
      this.#outboxes.set(peer, outbox)
    }
    return outbox
  }
}

/** The time within which a copy should arrive if the link is not congested. */
function expectedMs({ roundTripMs }: Line): number {
  return limits.OUTBOX_ROUND_TRIPS * roundTripMs + limits.OUTBOX_GRACE_MS
}

/** True if at least half of the recent copies took longer than `expectedMs`, or if none has been timed yet. */
function isSlow({ tookMs }: Outbox, link: Line): boolean {
  return tookMs.filter((ms) => ms <= expectedMs(link)).length <= tookMs.length / 2
}
