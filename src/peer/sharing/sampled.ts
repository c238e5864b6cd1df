/**
 * Shares a sample of experience. Periodically, a peer offers what its learner selects, and fetches the offers of a few random trusted
 * peers.
 */
import { HOLDING_PERIOD_MS, REQUEST_TIMEOUT_MS } from '../membership/limits.ts'
import type { CooperationMode } from '../way.ts'
import { EXPERIENCE_PACE, EXPERIENCE_PERIOD_UPDATES, EXPERIENCE_PULLS, EXPERIENCE_REQUEST_RATE } from './limits.ts'
import { Offers } from './offers.ts'
import type { SharingOptions } from './options.ts'
import { Pulls } from './pulls.ts'

export class SampledSharing implements CooperationMode {
  readonly #options: SharingOptions
  readonly #offers: Offers
  readonly #pulls: Pulls
  /** The learner's update count at the last exchange of experience. */
  #at = 0

  constructor(options: SharingOptions) {
    this.#options = options
    this.#offers = new Offers(options, { kept: 1, rate: EXPERIENCE_REQUEST_RATE, waitMs: 0 })
    this.#pulls = new Pulls(options)
  }

  start(): void {
    this.#offers.serve()
  }

  counters(): Readonly<Record<string, number>> {
    return { ...this.#pulls.counts, ...this.#offers.counts }
  }

  async run(): Promise<void> {
    const { learner, clock, minPeriodMs, signal } = this.#options
    while (!signal.aborted) {
      const startedAtMs = clock.now()
      // `reach` waits for this update count, but returns at once if training is paused. A paused peer only polls, and shares nothing.
      const { holding, outage } = await learner.reach(this.#at + this.period, signal)
      const isPaused = holding || outage !== undefined
      // `minPeriodMs` is the least time between two rounds of parameter averaging.
      const paceMs = EXPERIENCE_PACE * minPeriodMs
      await clock.sleep(Math.max(0, startedAtMs + Math.max(paceMs, isPaused ? HOLDING_PERIOD_MS : 0) - clock.now()), signal)
      if (isPaused) continue
      await this.offer()
      await this.pull()
    }
  }

  /** Updates between two exchanges. */
  get period(): number {
    return EXPERIENCE_PERIOD_UPDATES[this.#options.format.kind]
  }

  /** Prepares a new batch of experience for other peers to fetch. */
  offer(): Promise<void> {
    this.#at = this.#options.learner.progress().updates
    return this.#offers.make()
  }

  /** Fetches new experience from a few randomly chosen peers. */
  async pull(): Promise<void> {
    const { random } = this.#options
    const pulls = this.#pulls
    const others = pulls.others()
    for (let i = 0; i < Math.min(EXPERIENCE_PULLS, others.length); i++) {
      const other = i + Math.floor(random.uniform() * (others.length - i))
      ;[others[i], others[other]] = [others[other]!, others[i]!]
    }
    const chosen = others.slice(0, EXPERIENCE_PULLS)
    // `teach` passes the fetched experience to this peer's learner.
    await Promise.all(chosen.map((id) => pulls.from(id, REQUEST_TIMEOUT_MS, (experience) => pulls.teach(id, experience))))
  }
}
