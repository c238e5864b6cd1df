/**
 * Decides whether this peer should be in a gradient-averaging group, by passing its measurements to `againstGroup`. Backoff keeps the
 * peer from repeatedly joining and leaving.
 */
import { againstGroup } from '../../cooperation/choose.ts'
import { withBestGrowth } from '../../cooperation/group-growth.ts'
import type { GroupFacts, Link } from '../../cooperation/group-time.ts'
import { BACKOFF_MS } from '../../cooperation/limits.ts'
import type { Reason } from '../../cooperation/types.ts'
import type { PeerId } from '../../ports/network.ts'
import type { MemberStatus } from '../../wire/group/messages.ts'
import { POOR } from '../group/limits.ts'
import type { Presence } from '../group/presence.ts'
import type { CooperationContext } from '../way.ts'
import type { Times } from './times.ts'

export class GroupChoice {
  readonly #options: CooperationContext
  readonly #presence: Presence
  readonly #times: Times
  /** Since when, and for how many iterations, the group has not been worthwhile. Null while it is. */
  #poor: { readonly sinceMs: number; iterations: number } | null = null
  #stopped: { readonly reason: Reason; readonly untilMs: number; readonly steps: number } | null = null
  #wantedGrowth = 1
  #backoffMs: number = BACKOFF_MS.first

  constructor(options: CooperationContext, presence: Presence, times: Times) {
    this.#options = options
    this.#presence = presence
    this.#times = times
  }

  /** Why this peer has temporarily left its group, or null if it has not. The backoff ends early once the rollout size has doubled. */
  get stopped(): Reason | null {
    const stopped = this.#stopped
    return stopped && this.#options.clock.now() < stopped.untilMs && this.#times.next.steps < 2 * stopped.steps ? stopped.reason : null
  }

  /**
   * The timings and link speed that predict the speed of a group of this peer and `others`, or null if something has not been measured yet.
   */
  factsWith(others: readonly PeerId[], link: Link | null = this.#presence.link): GroupFacts | null {
    const { parameterCount: values } = this.#options.learner.describe()
    const [ownMs, othersMs] = [this.#times.iterationMs, this.#presence.iterationMs(others)]
    if (ownMs === null || link === null || othersMs.length === 0) return null
    const { stated, next, overlap } = this.#times
    // True if the alternative to a group is the gossip of weight changes, and not the averaging of whole snapshots.
    const gossips = this.#options.run.manifest.averaging.rule === 'changes'
    return withBestGrowth({ ...stated, values, link, ownMs, othersMs, overlap, gossips }, next, this.#wantedGrowth)
  }

  /**
   * The factor by which this peer wants a group with `others` to enlarge its minibatches, so that fewer all-reduces are needed. Undefined
   * if minibatches must not grow, or in a lock-step simulation, where all-reduces take no time.
   */
  growthWith(others: readonly PeerId[]): MemberStatus['growth'] {
    const { growing } = this.#times.next
    if (growing === undefined || this.#options.isLockStep) return undefined
    this.#wantedGrowth = this.factsWith(others)?.growth ?? this.#wantedGrowth
    // `room` is the multiple of the usual rollout that this learner has room for.
    return { wanted: this.#wantedGrowth, room: growing.room }
  }

  /**
   * The reason not to be in this group, or null if the group is worthwhile. When a simulation drives the peers in lock step, messages take
   * no time, so every group is worthwhile.
   */
  against(group: GroupFacts | null): Reason | null {
    if (group === null || !Number.isFinite(group.link.latencyMs)) return 'none_ready'
    return this.#options.isLockStep ? null : againstGroup(group)
  }

  /** Measures the link to `others` in the background. */
  measure(others: readonly PeerId[]): void {
    this.#presence
      .probe(others, (link) => this.against(this.factsWith(others, link)) !== 'slow_exchange' && Number.isFinite(link.latencyMs))
      .catch(this.#options.onFailure)
  }

  /**
   * Call after an iteration with the same other members (`otherMembers`) as the previous one. This peer leaves the group if it has not been
   * worthwhile for long enough.
   */
  judge(otherMembers: readonly PeerId[]): void {
    const nowMs = this.#options.clock.now()
    const facts = this.factsWith(otherMembers)
    const reason = facts && this.against({ ...facts, measuredMs: this.#times.groupMs, beforeMs: this.#times.aloneMs })
    this.#poor = reason === null ? null : (this.#poor ?? { sinceMs: nowMs, iterations: 0 })
    if (this.#poor === null) return
    const patienceMs = ++this.#poor.iterations < POOR.iterations ? POOR.mostMs : POOR.leastMs
    if (nowMs - this.#poor.sinceMs < patienceMs) return
    this.#poor = null
    this.#stopped = { reason: reason!, untilMs: nowMs + this.#backoffMs, steps: this.#times.next.steps }
    this.#backoffMs = Math.min(BACKOFF_MS.last, 2 * this.#backoffMs)
  }
}
