/**
 * Shared replay: peers send each other what they collect, in parts of a few steps, and each learns from all parts. A part reaches every
 * trusted peer as soon as it is collected, because a request for new parts is held until there is one. A response contains all parts
 * collected since the last, so a slow link or a busy machine delays parts by one round trip without building up a queue. A request's
 * timeout adapts to recent response times, so a lost request costs only a few parts' time. Unless the run always shares, parts are
 * fetched only while that speeds up training (backoff.ts). Untrusted peers are neither asked nor answered.
 *
 * The way of cooperating `rollouts` means that parts are shared. A learner is `holding` while it is paused. `view()` lists the live peers,
 * including this one. `trusted.may(id, 'give', kind)` asks whether that peer may send such data to this one.
 */

import { chooseCooperation } from '../../cooperation/choose.ts'
import { pooling } from '../../cooperation/manifest.ts'
import { aloneWarning } from '../../cooperation/texts.ts'
import type { Facts } from '../../cooperation/types.ts'
import type { SharedExperience } from '../../ports/experience.ts'
import type { PeerId } from '../../ports/network.ts'
import { follow } from '../../util/abort.ts'
import { REQUEST_TIMEOUT_MS } from '../membership/limits.ts'
import type { CooperationMode } from '../way.ts'
import { SharingBackoff } from './backoff.ts'
import {
  COLLECTORS_PERIOD_MS,
  KEPT_PARTS,
  MAX_COLLECTORS,
  MAX_PARTS_UNSEEN,
  PART_DEADLINE,
  PART_PACE_MS,
  PART_REQUEST_RATE,
  PART_WAIT_MS,
  PARTS_AT_ONCE,
  QUICK_RETRIES,
  SHARING_WINDOW_MS,
} from './limits.ts'
import { Offers } from './offers.ts'
import type { SharingOptions } from './options.ts'
import { Pulls } from './pulls.ts'

/**
 * The counters at the start or end of a time window. `taken` counts other peers' steps that arrived, and `given` counts the steps
 * sent to other peers.
 */
type Counts = Readonly<Record<'atMs' | 'updates' | 'steps' | 'taken' | 'given', number>>

export class PooledSharing implements CooperationMode {
  readonly #options: SharingOptions
  readonly #offers: Offers
  readonly #pulls: Pulls
  readonly #followed = new Set<PeerId>()
  /** Null if the run always shares. */
  readonly #backoff: SharingBackoff | null
  #before: Counts | null = null
  /** The number of parts queued for the learner. */
  #unseen = 0

  constructor(options: SharingOptions) {
    this.#options = options
    this.#offers = new Offers(options, { kept: KEPT_PARTS, rate: PART_REQUEST_RATE, waitMs: PART_WAIT_MS })
    this.#pulls = new Pulls(options, KEPT_PARTS)
    this.#backoff = pooling(options.run.manifest) === 'adaptive' ? new SharingBackoff() : null
  }

  facts(): Facts {
    const { network, trusted, view } = this.#options
    const others = view().filter((id) => id !== network.id)
    // A peer that is still alone reports no count, because 0 would mean that it trusts none of the others.
    const trustedPeers = others.length === 0 ? undefined : others.filter((id) => trusted.may(id, 'give', 'experience')).length
    return { trustedPeers, backoff: this.#backoff?.against }
  }

  #isSharing(): boolean {
    return chooseCooperation(this.#options.run.cooperation, this.facts()).way === 'rollouts'
  }

  start(): void {
    this.#offers.serve()
  }

  counters(): Readonly<Record<string, number>> {
    return { ...this.#pulls.counts, ...this.#offers.counts }
  }

  async run(): Promise<void> {
    await Promise.all([this.#passOn(), this.#followAll()])
  }

  /** Offers each part that the learner makes. */
  async #passOn(): Promise<void> {
    const { learner, clock, signal } = this.#options
    // This peer steps `widening` times the run's number of environments.
    const { workers = 1, widening = 1 } = learner.describe().machine ?? {}
    const atOnce = workers > 1 ? PARTS_AT_ONCE * widening : 1
    while (!signal.aborted) {
      // The learner answers when the part under way is complete.
      await this.#offers.make(atOnce)
      await clock.sleep(PART_PACE_MS, signal)
      if (learner.progress().holding) await this.#rest((wake) => learner.onProgress(wake))
    }
  }

  async #followAll(): Promise<void> {
    const { trusted, signal, onFailure } = this.#options
    while (!signal.aborted) {
      if (this.#backoff !== null) this.#judge(this.#backoff)
      for (const id of this.#isSharing() ? this.#pulls.others() : []) {
        if (this.#followed.size >= MAX_COLLECTORS || this.#followed.has(id)) continue
        this.#followed.add(id)
        this.#follow(id)
          .finally(() => this.#followed.delete(id))
          .catch(onFailure)
      }
      await this.#rest((wake) => trusted.onChange(wake))
    }
  }

  /** Waits for COLLECTORS_PERIOD_MS, or until `onNews` wakes it. */
  async #rest(onNews: (wake: () => void) => () => void): Promise<void> {
    const { clock, signal } = this.#options
    const woken = new AbortController()
    const releases = [follow(signal, woken), onNews(() => woken.abort())]
    await clock.sleep(COLLECTORS_PERIOD_MS, woken.signal).catch(() => undefined)
    for (const release of releases) release()
  }

  /** Keeps fetching parts from peer `id` while it is present and this peer shares transitions. */
  async #follow(id: PeerId): Promise<void> {
    const { clock, signal } = this.#options
    const { times, leastMs, fading } = PART_DEADLINE
    let longestMs = REQUEST_TIMEOUT_MS / times
    let failures = 0
    while (!signal.aborted && this.#isSharing() && this.#pulls.others().includes(id)) {
      const askedAtMs = clock.now()
      const deadlineMs = Math.min(REQUEST_TIMEOUT_MS, Math.ceil(Math.max(leastMs, times * longestMs) * (1 + failures)))
      if (this.#unseen < MAX_PARTS_UNSEEN && (await this.#pulls.from(id, deadlineMs, (part) => this.#handOver(id, part)))) {
        longestMs = Math.max(fading * longestMs, clock.now() - askedAtMs)
        failures = 0
      } else if (++failures > QUICK_RETRIES) await clock.sleep(COLLECTORS_PERIOD_MS, signal)
    }
  }

  /** Passes a part to the learner without waiting, so that the next part can arrive while the learner is busy. */
  #handOver(id: PeerId, part: SharedExperience): void {
    this.#unseen++
    this.#pulls
      .teach(id, part)
      .finally(() => this.#unseen--)
      .catch(this.#options.onFailure)
  }

  /**
   * Judges the current time window once it is over. A window is extended until it contains an update, and restarts while this peer or all
   * others are paused.
   */
  #judge(backoff: SharingBackoff): void {
    const { learner, clock, remotes, emit } = this.#options
    // `collecting` is the share of the learner's time that it spends collecting. A learner in the simulator does not report it.
    const { steps, updates, holding, collecting = 1 } = learner.progress()
    const [taken, given] = [this.#pulls.counts.experienceIn, this.#offers.counts.experienceOut]
    const now = { atMs: clock.now(), steps, updates, taken, given }
    if (this.#before === null || holding || this.#pulls.others().every((id) => remotes.get(id)?.heartbeat?.holding === true))
      this.#before = now
    const before = this.#before
    if (now.atMs - before.atMs < SHARING_WINDOW_MS || updates === before.updates) return
    this.#before = now
    const wasPooling = backoff.against === null
    backoff.judge({
      ownSteps: steps - before.steps,
      othersSteps: taken - before.taken,
      collecting,
      asked: given > before.given,
    })
    if (wasPooling && backoff.against !== null) emit(aloneWarning(backoff.against))
  }
}
