/** Runs actions at virtual times, or once the run has made a given percentage of its steps or rounds. */
import type { VirtualClock } from './clock.ts'
import type { Span } from './units.ts'

export class Timeline {
  /** The number of actions that wait for a virtual time. */
  timers = 0
  readonly #clock: VirtualClock
  readonly #startMs: number
  /** The actions that wait for a percentage of the run, the earliest first. */
  readonly #waiting: { readonly percent: number; readonly act: () => void }[] = []
  /** The percentage of the run that is over. The simulated swarm replaces this function with its own. */
  percent = (): number => 0

  /** All times are counted from the moment of construction. */
  constructor(clock: VirtualClock) {
    this.#clock = clock
    this.#startMs = clock.now()
  }

  get seconds(): number {
    return (this.#clock.now() - this.#startMs) / 1_000
  }

  /**
   * Runs `act` after `span`. A percentage is counted from `from` if that is a percentage too, and otherwise from the run's current
   * percentage.
   */
  after(span: Span, act: () => void, from: Span = 0): void {
    if (typeof span === 'number') {
      this.timers++
      this.#clock.after(span, () => {
        this.timers--
        act()
      })
      return
    }
    const percent = span.percent + (typeof from === 'number' ? this.percent() : from.percent)
    this.#waiting.splice(this.#waiting.findLastIndex((other) => other.percent <= percent) + 1, 0, { percent, act })
  }

  /** Call as the run advances. The actions that are due then run before any more virtual time passes. */
  advance(): void {
    while (this.#waiting[0] !== undefined && this.#waiting[0].percent <= this.percent()) this.after(0, this.#waiting.shift()!.act)
  }
}
