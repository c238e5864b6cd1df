/**
 * When rounds come: every `period` updates and never more often than `minPeriodMs`, or, in lock step, when a caller drives them. What a
 * round does is up to the strategy. Learning never waits for it: the learner hands out a copy and later adds a delta, both at an update
 * boundary. While the learner holds, rounds go on, paced by time.
 */
import { nextShift } from '../../average/partners.ts'
import type { Progress } from '../../ports/learner.ts'
import { withDeadline } from '../../util/deadline.ts'
import type { PeerContext } from '../membership/context.ts'
import { HOLDING_PERIOD_MS } from '../membership/limits.ts'
import { ARRIVING_MS, MIXES_PER_ROUND } from './limits.ts'
import type { RoundOptions, RunningStrategy } from './strategies/strategy.ts'

export interface RoundsOptions extends Pick<PeerContext, 'clock' | 'learner' | 'onFailure'> {
  readonly strategy: RunningStrategy
  /** Updates between rounds, asked anew for each. */
  readonly period: () => number
  readonly minPeriodMs: number
  /** How many times as long as that rounds take, asked anew for each; absent: no longer. */
  readonly stretch?: () => number
  /** A round comes after this long, however few updates were made; absent: it waits for them. */
  readonly patienceMs?: number | undefined
  /** For each other peer: its epoch, less our own count when we heard of it. */
  readonly ahead: () => readonly number[]
  /** Is another peer there to average with? */
  readonly inCompany: () => boolean
  /** Called as each round comes; true: all others are in rounds with a common start with this peer, which leaves nothing to average. */
  readonly isCovered?: () => boolean
  /** A round came and no other peer was there. */
  readonly onAlone: () => Promise<void>
}

export class Rounds {
  readonly #options: RoundsOptions
  #shift = 0
  /** When this peer counts as one that was there before; null before its first round. */
  #arrivedAtMs: number | null = null
  /** Own rounds so far. */
  count = 0
  #turn: Promise<unknown> = Promise.resolve()
  /** Rounds that ended in an error. */
  failed = 0

  constructor(options: RoundsOptions) {
    this.#options = options
  }

  /** Of the last own round: their count, moved towards the others' by at most one each round once we have arrived, so that partner rules agree without a clock. */
  get epoch(): number {
    return Math.max(0, this.count + this.#shift)
  }

  /** Rounds at their own pace until `signal` aborts; a failure ends no round but its own. */
  async run(signal: AbortSignal): Promise<void> {
    const { strategy, onFailure } = this.#options
    const parts = strategy.takeIn === undefined ? 1 : MIXES_PER_ROUND
    while (!signal.aborted) {
      const since = { atMs: this.#options.clock.now(), updates: this.#options.learner.progress().updates }
      const times = this.#options.stretch?.() ?? 1
      for (let part = 1; part <= parts && !signal.aborted; part++) {
        await this.#reach(since, (times * part) / parts, signal)
        try {
          await (part === parts ? this.once({}) : this.#inTurn(() => strategy.takeIn!()))
        } catch (error) {
          if (signal.aborted) return
          onFailure(error)
        }
      }
    }
  }

  /** Waits for so many periods, or this share of one, from `since` on. */
  async #reach(since: { readonly atMs: number; readonly updates: number }, share: number, signal: AbortSignal): Promise<void> {
    const { learner, clock, period, minPeriodMs, patienceMs } = this.#options
    const updates = since.updates + Math.ceil(share * period())
    const progress = await (patienceMs === undefined
      ? learner.reach(updates, signal)
      : this.#reachInTime(updates, since.atMs + share * patienceMs, signal))
    const paceMs = progress.holding ? Math.max(minPeriodMs, HOLDING_PERIOD_MS) : minPeriodMs
    await clock.sleep(Math.max(0, since.atMs + share * paceMs - clock.now()), signal)
  }

  /** The learner's progress at `updates`, or at `untilMs`. */
  async #reachInTime(updates: number, untilMs: number, signal: AbortSignal): Promise<Progress> {
    const { learner, clock } = this.#options
    const late = new Error('The learner is in the middle of an update.')
    return withDeadline(clock, Math.max(0, untilMs - clock.now()), signal, late, (inTime) => learner.reach(updates, inTime)).catch(
      (error: unknown) => {
        if (error === late) return learner.progress()
        throw error
      },
    )
  }

  /** One round, after those under way; nothing happens while no other peer is there. Rejects when the round fails. */
  once(options: RoundOptions): Promise<void> {
    return this.#inTurn(() => this.#round(options))
  }

  #inTurn(work: () => Promise<void>): Promise<void> {
    const done = this.#turn.then(work)
    this.#turn = done.catch(() => undefined)
    return done
  }

  async #round(options: RoundOptions): Promise<void> {
    const { clock, inCompany, isCovered, onAlone, ahead, strategy } = this.#options
    if (!inCompany()) return onAlone()
    this.count++
    this.#arrivedAtMs ??= clock.now() + ARRIVING_MS
    this.#shift = nextShift(this.#shift, ahead(), clock.now() < this.#arrivedAtMs)
    if (isCovered?.()) return
    try {
      await strategy.round(options)
    } catch (error) {
      this.failed++
      throw error
    }
  }
}
