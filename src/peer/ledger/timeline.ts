/**
 * The spans of time in which this peer has trained. From the spans of all peers, a description finds the time in which any of them trained,
 * even if they did not hear each other meanwhile. The machines' clocks may disagree, so connected peers use the clock of whichever has been
 * up longest, and a peer that adopts that clock moves its process's spans with it.
 */
import type { Clock } from '../../ports/clock.ts'
import type { Span } from '../../ports/ledger.ts'
import { type ClockReading, MAX_SPANS } from '../../wire/ledger/encoding.ts'

/** A pause of fewer seconds, as while a replica is replaced, begins no new span. */
const BRIEF_PAUSE_SECONDS = 1

/** Clocks that differ by fewer seconds count as the same, because a reading takes some time to arrive. */
const SAME_CLOCK_SECONDS = 0.25

export class Timeline {
  readonly #clock: Clock
  /** The spans of earlier starts. Those of this process are on the monotonic clock, and the last one lacks the time since `#since`. */
  #earlier: readonly Span[] = []
  #spans: Span[] = []
  #since: number | null = null
  #endedSeconds = 0
  /** The shared clock, less the monotonic one. */
  #offset: number
  /** When the shared clock came into use, on the monotonic clock. */
  #born: number

  constructor(clock: Clock) {
    this.#clock = clock
    this.#born = this.#now
    this.#offset = clock.unixSeconds() - this.#now
  }

  get isTraining(): boolean {
    return this.#since !== null
  }

  /** How long this process has trained. */
  get seconds(): number {
    return this.#endedSeconds + this.#openSeconds
  }

  begin(): void {
    const [start, length] = this.#spans.at(-1) ?? [Number.NEGATIVE_INFINITY, 0]
    this.#since = this.#now
    if (this.#since - start - length >= BRIEF_PAUSE_SECONDS) this.#spans = [...this.#spans.slice(1 - MAX_SPANS), [this.#since, 0]]
  }

  end(): void {
    this.#spans = this.#ofProcess()
    this.#endedSeconds = this.seconds
    this.#since = null
  }

  /** Takes the spans of this peer's last report before this start. */
  remember(spans: readonly Span[]): void {
    const endOf = (some: readonly Span[]) => Math.max(0, ...some.map(([start, length]) => start + length))
    if (endOf(spans) > endOf(this.#earlier)) this.#earlier = spans
  }

  spans(): Span[] {
    const own = this.#ofProcess().map(([start, length]): Span => [rounded(start + this.#offset), rounded(length)])
    return [...this.#earlier, ...own].slice(-MAX_SPANS)
  }

  reading(): ClockReading {
    return { seconds: rounded(this.#now + this.#offset), ageSeconds: rounded(this.#now - this.#born) }
  }

  /** Adopts a neighbour's clock if it has been in use for longer, or else if `always`. Returns whether the spans have moved. */
  adopt({ seconds, ageSeconds }: ClockReading, always: boolean): boolean {
    if (!always && this.#now - ageSeconds >= this.#born) return false
    this.#born = this.#now - ageSeconds
    const isOther = Math.abs(seconds - this.#now - this.#offset) >= SAME_CLOCK_SECONDS
    if (isOther) this.#offset = seconds - this.#now
    return isOther
  }

  #ofProcess(): Span[] {
    return this.#spans.map(([start, length], i) => [start, i === this.#spans.length - 1 ? length + this.#openSeconds : length])
  }

  get #openSeconds(): number {
    return this.#since === null ? 0 : this.#now - this.#since
  }

  get #now(): number {
    return this.#clock.now() / 1_000
  }
}

function rounded(seconds: number): number {
  return Math.round(10 * seconds) / 10
}
