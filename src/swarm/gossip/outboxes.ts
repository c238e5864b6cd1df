/**
 * Which neighbours a message goes to now, so that what arrives is new on a slow line as well. A neighbour that has not taken in the last snapshot gets
 * none until it has, and then the newest. Where most of the copies of one snapshot are late, our own line is slow: then fewer of the next are sent, to
 * those whose turn it is, and they pass it on. Where several peers send to one that has a slow line, they take turns. Small messages wait for nothing,
 * unless they pile up. A busy machine answers late at times, too; its line is not slow as long as some copies arrive at once. Browser tabs share
 * TABS_BYTES_PER_MS: each gets the next snapshot that comes, whoever made it, when it is its turn.
 */
import type { Clock } from '../../ports/clock.ts'
import type { Load, PeerId } from '../../ports/network.ts'
import type { Random } from '../../ports/random.ts'
import * as limits from '../limits.ts'

/** What is known of the way to a neighbour. */
export interface Line {
  /** Bytes that were handed to it and that the other side has not taken in yet. */
  readonly unarrivedBytes: number
  /** Of an empty line. */
  readonly roundTripMs: number
}

interface Copy {
  readonly atMs: number
  readonly bytes: number
  /** Nothing of ours was before it. */
  readonly isFirst: boolean
}

/** What is remembered of a neighbour. */
interface Outbox {
  /** Snapshots on their way, oldest first. */
  copies: readonly Copy[]
  /** Milliseconds that the last few took which have arrived, newest first. */
  tookMs: readonly number[]
  /** The same of those that had nothing of ours before them. */
  aloneMs: readonly number[]
  servedAtMs: number
  restsUntilMs: number
  /** Of a tab: when it has had its share. */
  turnAtMs: number
}

export class Outboxes {
  readonly #clock: Clock
  readonly #random: Random
  readonly #lineOf: (peer: PeerId) => Line | null
  readonly #tabs: () => ReadonlySet<PeerId>
  readonly #outboxes = new Map<PeerId, Outbox>()
  /** Whom the last own snapshot went to, until that was judged. */
  #last: readonly PeerId[] = []
  /** Copies that our own line bears at a time, as far as we know. */
  #most = Number.POSITIVE_INFINITY
  /** Milliseconds that the last copy took that has arrived anywhere. */
  #tookMs = limits.OUTBOX_PATIENCE_MS
  #window: { readonly sinceMs: number; wantedBytes: number; sentBytes: number } | null = null
  /** Over the last whole LOAD_WINDOW_MS in which there were snapshots; null before. */
  load: Load | null = null

  constructor(clock: Clock, random: Random, lineOf: (peer: PeerId) => Line | null, tabs: () => ReadonlySet<PeerId> = () => new Set()) {
    this.#clock = clock
    this.#random = random
    this.#lineOf = lineOf
    this.#tabs = tabs
  }

  /** Of `neighbours`, those that get a message of our own with so many bytes. */
  choose(neighbours: ReadonlySet<PeerId>, bytes: number): ReadonlySet<PeerId> {
    if (bytes <= limits.SMALL_MESSAGE_BYTES) return new Set([...neighbours].filter((peer) => !this.#isPiledUp(peer)))
    this.#judgeLast(neighbours.size)
    const late = [...neighbours].filter((peer) => this.#isLate(peer))
    // Ours is not the line that holds up a neighbour that stands still.
    const still = late.filter((peer) => this.#isStill(peer)).length
    const room = Math.max(0, this.#most - (late.length - still))
    const free = [...neighbours].filter((peer) => !this.isBehind(peer))
    const chosen = free.sort((a, b) => this.#outboxOf(a).servedAtMs - this.#outboxOf(b).servedAtMs).slice(0, room)
    this.#last = chosen
    const waiting = [...neighbours].filter((peer) => !late.includes(peer) && this.#waits(peer)).length
    this.#count((neighbours.size - still - waiting) * bytes, chosen.length * bytes)
    return new Set(chosen)
  }

  /** It gets no message of so many bytes now: it has not taken in the last snapshot although it had the time, or it is others' turn. */
  isBehind(peer: PeerId, bytes = Number.POSITIVE_INFINITY): boolean {
    // Nobody else would bring a tab what it misses.
    if (bytes <= limits.SMALL_MESSAGE_BYTES && this.#tabs().has(peer)) return this.#isPiledUp(peer)
    return this.#isLate(peer) || this.#clock.now() < this.#outboxOf(peer).restsUntilMs || this.#waits(peer)
  }

  /** Connected browser tabs. */
  get tabs(): ReadonlySet<PeerId> {
    return this.#tabs()
  }

  /** Messages with so many bytes in all were handed to its line. */
  sent(peer: PeerId, bytes: number): void {
    if (bytes <= limits.SMALL_MESSAGE_BYTES) return
    const outbox = this.#outboxOf(peer)
    outbox.servedAtMs = this.#clock.now()
    outbox.copies = [...outbox.copies, { atMs: outbox.servedAtMs, bytes, isFirst: outbox.copies.length === 0 }]
    const tabs = this.#tabs()
    if (!tabs.has(peer)) return
    const shareMs = (bytes * tabs.size) / limits.TABS_BYTES_PER_MS
    // What came late does not make the next one late as well.
    outbox.turnAtMs = Math.max(outbox.servedAtMs - shareMs, outbox.turnAtMs) + shareMs
  }

  /** Its line is a new one: what was on its way over the one before is lost. */
  renewed(peer: PeerId): void {
    this.#outboxOf(peer).copies = []
  }

  /** It has taken something in. A line is a queue: what has not arrived is what was sent last. */
  advanced(peer: PeerId): void {
    const [line, outbox] = [this.#lineOf(peer), this.#outboxOf(peer)]
    let left = (line?.unarrivedBytes ?? 0) - limits.SMALL_MESSAGE_BYTES
    let first = outbox.copies.length
    while (first > 0 && left > 0) left -= outbox.copies[--first]!.bytes
    const arrived = outbox.copies.slice(0, first)
    outbox.copies = outbox.copies.slice(first)
    for (const { atMs, isFirst } of arrived) this.#arrived(outbox, line, this.#clock.now() - atMs, isFirst)
  }

  #arrived(outbox: Outbox, line: Line | null, tookMs: number, isFirst: boolean): void {
    this.#tookMs = tookMs
    outbox.tookMs = [tookMs, ...outbox.tookMs].slice(0, limits.OUTBOX_MEMORY)
    if (!isFirst) return
    outbox.aloneMs = [tookMs, ...outbox.aloneMs].slice(0, limits.OUTBOX_LONG_MEMORY)
    if (line === null || tookMs < limits.OUTBOX_SHARED_MS || !isSlow(outbox, line)) return
    // Not the quickest of all: after a pause many lines carry the first bytes at once.
    const quickMs = outbox.aloneMs.toSorted((a, b) => a - b)[Math.min(1, outbox.aloneMs.length - 1)]!
    const sharers = Math.min(limits.OUTBOX_MOST_SHARERS, tookMs / quickMs)
    const restMs = (limits.OUTBOX_PROBE + limits.OUTBOX_REST * Math.max(0, sharers - 1)) * tookMs
    // At random, or all would come back at the same moment.
    outbox.restsUntilMs = this.#clock.now() + 2 * this.#random.uniform() * restMs
  }

  #waits(peer: PeerId): boolean {
    return this.#clock.now() < this.#outboxOf(peer).turnAtMs
  }

  #isLate(peer: PeerId): boolean {
    const line = this.#lineOf(peer)
    if (line === null) return false
    const outbox = this.#outboxOf(peer)
    const late = outbox.copies.filter(({ atMs }) => this.#clock.now() - atMs > expectedMs(line)).length
    return late >= (isSlow(outbox, line) ? 1 : limits.OUTBOX_LATE_COPIES) || this.#isPiledUp(peer)
  }

  #isStill(peer: PeerId): boolean {
    const sinceMs = this.#clock.now() - Math.max(limits.OUTBOX_STILL_MS, limits.OUTBOX_STILL_TIMES * this.#tookMs)
    return this.#outboxOf(peer).copies.some(({ atMs }) => atMs <= sinceMs)
  }

  /** By what else was sent: small messages, and answers to those who asked for some that they missed. */
  #isPiledUp(peer: PeerId): boolean {
    const snapshots = this.#outboxOf(peer).copies.reduce((sum, { bytes }) => sum + bytes, 0)
    return (this.#lineOf(peer)?.unarrivedBytes ?? 0) - snapshots > limits.OUTBOX_BACKLOG_BYTES
  }

  #judgeLast(neighbours: number): void {
    const late = this.#last.filter((peer) => this.#isLate(peer)).length
    if (late > this.#last.length / 2) this.#most = Math.max(1, this.#last.length - late)
    else if (this.#last.length >= this.#most) this.#most *= 2
    if (this.#most >= neighbours) this.#most = Number.POSITIVE_INFINITY
    this.#last = []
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
    for (const peer of this.#outboxes.keys()) if (this.#lineOf(peer) === null) this.#outboxes.delete(peer)
  }

  #outboxOf(peer: PeerId): Outbox {
    let outbox = this.#outboxes.get(peer)
    if (outbox === undefined) {
      outbox = { copies: [], tookMs: [], aloneMs: [], servedAtMs: 0, restsUntilMs: 0, turnAtMs: 0 }
      this.#outboxes.set(peer, outbox)
    }
    return outbox
  }
}

/** Milliseconds in which a copy arrives where nothing is slow. */
function expectedMs({ roundTripMs }: Line): number {
  return limits.OUTBOX_ROUND_TRIPS * roundTripMs + limits.OUTBOX_GRACE_MS
}

/** Most of the last copies took longer than that, or nothing is known yet. */
function isSlow({ tookMs }: Outbox, line: Line): boolean {
  return tookMs.filter((ms) => ms <= expectedMs(line)).length <= tookMs.length / 2
}
