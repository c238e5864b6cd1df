/**
 * Decides when an averaging round happens: at the pace that the averaging rule (rule.ts) asks for, or in lock step when a caller such as a
 * simulation starts each one with `once`. The rule decides what a round does. Training never waits for a round: the learner hands out a
 * copy and later adds a delta, both at update boundaries. While the learner is paused, rounds continue on a timer.
 */

import { nextShift } from '../../average/partners.ts'
import type { Progress } from '../../ports/learner.ts'
import { withDeadline } from '../../util/deadline.ts'
import { turns } from '../../util/turns.ts'
import type { PeerContext } from '../membership/context.ts'
import { HOLDING_PERIOD_MS } from '../membership/limits.ts'
import { ARRIVING_MS, MIXES_PER_ROUND } from './limits.ts'
import type { RoundOptions, Rule } from './rule.ts'

export interface RoundsOptions extends Pick<PeerContext, 'clock' | 'learner' | 'onFailure'> {
  /** Returns the current averaging rule. It is a function because a run with a custom training loop may switch rules. */
  readonly rule: () => Rule
  /** For each other peer: its round number (epoch), minus this peer's round count when that number arrived. */
  readonly ahead: () => readonly number[]
  /** Whether there is another peer to average with. */
  readonly inCompany: () => boolean
  /** Whether all other peers are in this peer's gradient-averaging group, so that there is nothing to average. */
  readonly isCovered?: () => boolean
  /** Whether this peer is so far behind that it is about to download another peer's parameters, and so has nothing worth sending. */
  readonly isBehind?: () => boolean
}

export class Rounds {
  readonly #options: RoundsOptions
  #shift = 0
  /** Until this time the peer counts as new, and may jump directly to the other peers' round number. Null before its first round. */
  #arrivedAtMs: number | null = null
  /** The number of rounds that this peer has made. */
  count = 0
  readonly #inTurn = turns()
  /** Rounds that ended in an error. */
  failed = 0

  constructor(options: RoundsOptions) {
    this.#options = options
  }

  /**
   * The number of this peer's last round, aligned with the other peers' so that partner rules agree without a shared clock. It is `count`
   * plus a shift, which changes by at most one per round once this peer is no longer new.
   */
  get epoch(): number {
    return Math.max(0, this.count + this.#shift)
  }

  /** Runs rounds until `signal` aborts. A failed round does not affect later ones. */
  async run(signal: AbortSignal): Promise<void> {
    const { rule, onFailure } = this.#options
    // A rule with `takeIn` also averages in the middle of a round, with the snapshots that have arrived so far.
    const parts = rule().takeIn === undefined ? 1 : MIXES_PER_ROUND
    while (!signal.aborted) {
      const since = { atMs: this.#options.clock.now(), updates: this.#options.learner.progress().updates }
      // `stretch` lengthens the rounds of a large swarm.
      const times = rule().pace().stretch ?? 1
      for (let part = 1; part <= parts && !signal.aborted; part++) {
        await this.#reach(since, (times * part) / parts, signal)
        try {
          await (part === parts ? this.once({}) : this.#inTurn(() => rule().takeIn!()))
        } catch (error) {
          if (signal.aborted) return
          onFailure(error)
        }
      }
    }
  }

  /** Waits until `share` periods, which may be a fraction, have passed after `since`. */
  async #reach(since: { readonly atMs: number; readonly updates: number }, share: number, signal: AbortSignal): Promise<void> {
    const { learner, clock, rule } = this.#options
    // A period takes `period` updates and at least `leastMs`. After `patienceMs`, it ends even without those updates.
    const { updates: period, leastMs, patienceMs } = rule().pace()
    const updates = since.updates + Math.ceil(share * period)
    const progress = await (patienceMs === undefined
      ? learner.reach(updates, signal)
      : this.#reachInTime(updates, since.atMs + share * patienceMs, signal))
    const isPaused = progress.holding || progress.outage !== undefined
    const paceMs = isPaused ? Math.max(leastMs, HOLDING_PERIOD_MS) : leastMs
    await clock.sleep(Math.max(0, since.atMs + share * paceMs - clock.now()), signal)
  }

  /** The learner's progress once it reaches `updates`, or at `untilMs` if that comes first. */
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

  /** Runs one round, after any that are in progress. Without another peer, nothing is averaged. Rejects if the round fails. */
  once(options: RoundOptions): Promise<void> {
    return this.#inTurn(() => this.#round(options))
  }

  async #round(options: RoundOptions): Promise<void> {
    const { clock, inCompany, isCovered, ahead } = this.#options
    const rule = this.#options.rule()
    if (!inCompany()) return rule.skip('alone')
    if (this.#options.isBehind?.()) return rule.skip('behind')
    this.count++
    this.#arrivedAtMs ??= clock.now() + ARRIVING_MS
    this.#shift = nextShift(this.#shift, ahead(), clock.now() < this.#arrivedAtMs)
    if (isCovered?.()) return rule.skip('grouped')
    try {
      await rule.round(options)
    } catch (error) {
      this.failed++
      throw error
    }
  }
}
