/**
 * The clock of one simulated peer. It follows the swarm's virtual time, but its wall clock can be skewed and it can be paused. While it is
 * paused (`hold`), like a stopped process or a sleeping machine, time passes but no timer fires. Timers that became due meanwhile fire in
 * order on `release`. While it is frozen, like a paused virtual machine, no time passes for the peer either.
 */
import type { Clock } from '../ports/clock.ts'
import { sleepOn } from '../util/abort.ts'

export class NodeClock implements Clock {
  readonly sleep = sleepOn((ms, run) => this.after(ms, run))
  readonly #clock: Clock
  /** Seconds by which the wall clock is ahead. */
  skewSeconds = 0
  #held = false
  /** The time for which this clock has stood still. */
  #frozenMs = 0
  #waiting: (() => void)[] = []

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get isHeld(): boolean {
    return this.#held
  }

  now(): number {
    return this.#clock.now() - this.#frozenMs
  }

  unixSeconds(): number {
    return this.#clock.unixSeconds() + this.skewSeconds - Math.round(this.#frozenMs / 1_000)
  }

  after(ms: number, run: () => void): () => void {
    let cancelled = false
    const [dueMs, frozenMs] = [this.now() + ms, this.#frozenMs]
    const fire = (): void => {
      if (frozenMs === this.#frozenMs) run()
      else cancel = this.after(Math.max(0, dueMs - this.now()), run)
    }
    let cancel = this.#clock.after(ms, () => this.admit(() => !cancelled && fire()))
    return () => {
      cancelled = true
      cancel()
    }
  }

  /** Runs `act` now or, if the clock is paused, when it is released. */
  admit(act: () => void): void {
    if (this.#held) this.#waiting.push(act)
    else act()
  }

  hold(): void {
    this.#held = true
  }

  /** Ends the pause. `frozenMs` is the part of the pause during which no time passed on this clock. */
  release(frozenMs = 0): void {
    if (this.#held) this.#frozenMs += frozenMs
    this.#held = false
    const waiting = this.#waiting
    this.#waiting = []
    // Use one timer each, so that promise callbacks run between them as they normally would.
    for (const act of waiting) this.#clock.after(0, () => this.admit(act))
  }
}
