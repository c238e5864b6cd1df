/** Asks `chooseCooperation` whether a group pays for this peer, with what was measured, and keeps it from coming and going all the time. */
import { chooseCooperation } from '../../cooperation/choose.ts'
import type { GroupFacts, Link } from '../../cooperation/group-time.ts'
import { BACKOFF_MS } from '../../cooperation/limits.ts'
import type { Reason } from '../../cooperation/types.ts'
import type { PeerId } from '../../ports/network.ts'
import type { WayContext } from '../way.ts'
import { KNOCK_AGAIN_MS, POOR } from './limits.ts'
import { outranks, type Presence } from './presence.ts'
import type { Times } from './times.ts'

export class GroupChoice {
  readonly #options: WayContext
  readonly #presence: Presence
  readonly #times: Times
  #poor: { readonly sinceMs: number; iterations: number } | null = null
  #stopped: { readonly reason: Reason; readonly untilMs: number } | null = null
  #backoffMs: number = BACKOFF_MS.first
  #knockAtMs = Number.NEGATIVE_INFINITY
  #knockAgainMs = KNOCK_AGAIN_MS.first

  constructor(options: WayContext, presence: Presence, times: Times) {
    this.#options = options
    this.#presence = presence
    this.#times = times
  }

  /** Why it has left its group for a while. */
  get stopped(): Reason | null {
    return this.#stopped !== null && this.#options.clock.now() < this.#stopped.untilMs ? this.#stopped.reason : null
  }

  /** Of a group with `others`; null: something is not measured yet. */
  factsWith(others: readonly PeerId[], link: Link | null = this.#presence.link): GroupFacts | null {
    const { group, parameterCount: values } = this.#options.learner.describe()
    const [ownMs, othersMs] = [this.#times.iterationMs, this.#presence.iterationMs(others)]
    return ownMs === null || link === null || othersMs.length === 0 ? null : { ...group!, values, link, ownMs, othersMs }
  }

  /** Null: it pays. In lock step messages take no time. */
  against(group: GroupFacts | null): Reason | null {
    if (group === null || !Number.isFinite(group.link.latencyMs)) return 'none_ready'
    return this.#options.driven ? null : (chooseCooperation(this.#options.run.cooperation, { group }).rejected?.gradients ?? null)
  }

  /** The group that this peer should go over to from `own`, which may be itself alone. */
  target(own: readonly PeerId[]): readonly PeerId[] | null {
    const other = this.#presence.otherGroup(own)
    if (other === null || !outranks(other, own) || this.#options.clock.now() < this.#knockAtMs) return null
    return this.against(this.factsWith(other)) === null ? other : null
  }

  /** In the background. */
  measure(others: readonly PeerId[]): void {
    this.#presence
      .probe(others, (link) => this.against(this.factsWith(others, link)) !== 'slow_exchange' && Number.isFinite(link.latencyMs))
      .catch(this.#options.onFailure)
  }

  /** It has waited for a group in vain, or lost one. */
  failed(): void {
    this.#knockAtMs = this.#options.clock.now() + this.#knockAgainMs - KNOCK_AGAIN_MS.first
    this.#knockAgainMs = Math.min(KNOCK_AGAIN_MS.last, 2 * this.#knockAgainMs)
  }

  /** After an iteration with the same `mates` as the one before. */
  judge(mates: readonly PeerId[]): void {
    const nowMs = this.#options.clock.now()
    const facts = this.factsWith(mates)
    const reason = facts && this.against({ ...facts, measuredMs: this.#times.groupMs, beforeMs: this.#times.aloneMs })
    this.#knockAgainMs = Math.max(KNOCK_AGAIN_MS.first, this.#knockAgainMs / 2)
    this.#poor = reason === null ? null : (this.#poor ?? { sinceMs: nowMs, iterations: 0 })
    if (this.#poor === null || ++this.#poor.iterations < POOR.iterations || nowMs - this.#poor.sinceMs < POOR.ms) return
    this.#poor = null
    this.#stopped = { reason: reason!, untilMs: nowMs + this.#backoffMs }
    this.#backoffMs = Math.min(BACKOFF_MS.last, 2 * this.#backoffMs)
  }
}
