/**
 * Decides whether one of two replicas is far behind the other, from the environment steps that each has learned from (learned.ts).
 * If a checkpoint lacks that count, the versions (update counts) are compared instead.
 *
 * A peer that stays in contact is never behind, however slow, because averaging keeps the replicas in sync (`together` in the code). Two
 * peers are therefore compared only after a gap in the heartbeats, by the progress that each has made since they were last in sync. Both
 * sides use this rule, and so reach the same verdict.
 */
import type { PeerId } from '../../ports/network.ts'
import { setLatest } from '../../util/latest.ts'
import type { Heartbeat } from '../../wire/heartbeat.ts'
import { BEHIND, MAX_REMOTE_PEERS } from './limits.ts'

/** The progress of another peer's replica relative to this peer's. */
export type Standing = 'ahead' | 'level' | 'behind'

/** A replica's training progress: its update count (`version`), and the environment steps that it has learned from. */
export interface ReplicaProgress {
  readonly version: number
  readonly learnedSteps?: number | undefined
}

export type Marks = readonly [mine: ReplicaProgress, theirs: ReplicaProgress]

/** `incarnation` rises at each restart of the sender, and `clockMs` is the sender's clock. */
type HeardProgress = ReplicaProgress & Pick<Heartbeat, 'incarnation' | 'clockMs'>

interface Pair {
  /** The progress of both replicas when they were last known to be in sync, or null if they never were. */
  readonly together: Marks | null
  /**
   * The time since the replicas were last in sync. It is measured on both peers' clocks and the longer time counts, because a suspended
   * machine's clock stands still.
   */
  apartMs: number
  heardAtMs: number
  last?: HeardProgress
  standing: Standing
  /** The consecutive heartbeats that showed the other peer behind. */
  behindFor: number
  /** True if the other peer has downloaded this replica since its last heartbeat. */
  wasServed?: boolean
}

/**
 * Compares the other replica's progress with this one's, `now` and since they were last in sync (`together`). `period` scales the
 * tolerance: it is the run's number of updates between two averaging rounds, or 0 if the counts are exact and any gap matters.
 */
export function standingOf(now: Marks, together: Marks | null, period: number): Standing {
  const inSteps = [...now, ...(together ?? [])].every(({ learnedSteps }) => learnedSteps !== undefined)
  const progressOf = (mark: ReplicaProgress | undefined): number => (inSteps ? mark?.learnedSteps : mark?.version) ?? 0
  const [leader, other] = progressOf(now[1]) > progressOf(now[0]) ? ([1, 0] as const) : ([0, 1] as const)
  const gain = (side: 0 | 1): number => progressOf(now[side]) - progressOf(together?.[side])
  const perPeriod = (period * progressOf(now[leader])) / Math.max(1, now[leader].version)
  const lead = Math.min(progressOf(now[leader]) - progressOf(now[other]), gain(leader) - gain(other))
  const isClear = together
    ? gain(leader) > BEHIND.gainTimes * gain(other)
    : lead > Math.min(BEHIND.share * gain(leader), BEHIND.mostPeriods * perPeriod)
  if (!isClear || lead <= BEHIND.leastPeriods * perPeriod) return 'level'
  return leader === 1 ? 'ahead' : 'behind'
}

export class Standings {
  readonly #pairs = new Map<PeerId, Pair>()
  readonly #period: number

  /** `stored` is the result of `saved()` before a restart. */
  constructor(period: number, stored: Readonly<Record<PeerId, Marks>> = {}) {
    this.#period = period
    for (const [id, together] of Object.entries(stored)) this.level(id, together, Number.NEGATIVE_INFINITY)
  }

  /**
   * Records that this replica and that of peer `id` are in sync. `wasServed` means that the other peer has just downloaded this replica, in
   * which case it may still turn out to have kept a newer one of its own.
   */
  level(id: PeerId, together: Marks | null, nowMs: number, wasServed = false): Pair {
    const pair: Pair = { together, apartMs: 0, heardAtMs: nowMs, standing: 'level', behindFor: 0, wasServed }
    setLatest(this.#pairs, id, pair, MAX_REMOTE_PEERS)
    return pair
  }

  /** Records a heartbeat of peer `id`. A gap of more than `silenceMs` means that the peers have been out of contact. */
  hear(id: PeerId, mine: ReplicaProgress, heartbeat: HeardProgress, nowMs: number, silenceMs: number): void {
    const pair = this.#pairs.get(id) ?? this.level(id, null, Number.NEGATIVE_INFINITY)
    const marks: Marks = [mine, { version: heartbeat.version, learnedSteps: heartbeat.learnedSteps }]
    const [myMs, theirMs] = [nowMs - pair.heardAtMs, pair.last ? msBetween(pair.last, heartbeat) : 0]
    const standing = standingOf(marks, pair.together, this.#period)
    pair.apartMs += pair.wasServed && standing === 'ahead' ? Number.POSITIVE_INFINITY : Math.max(myMs, theirMs)
    pair.standing = pair.apartMs > silenceMs ? standing : 'level'
    pair.behindFor = pair.standing === 'behind' ? pair.behindFor + 1 : 0
    // A peer that wakes from sleep first reads queued heartbeats, far faster than they were sent. Those do not prove that the replicas are
    // in sync.
    const isTogether = pair.standing === 'level' ? myMs >= theirMs / 2 : pair.behindFor > BEHIND.ignoredHeartbeats
    Object.assign(isTogether ? this.level(id, marks, nowMs) : pair, { last: heartbeat, heardAtMs: nowMs, wasServed: false })
  }

  of(id: PeerId): Readonly<Pair> | undefined {
    return this.#pairs.get(id)
  }

  /**
   * The data for a checkpoint: for each of the most recent peers, the progress of both replicas when they were last in sync. A peer that is
   * in sync and was heard after `sinceMs` is assumed to have this peer's current progress, `mine`.
   */
  saved(mine: ReplicaProgress, sinceMs: number): Record<PeerId, Marks> {
    const entries = [...this.#pairs].flatMap(([id, { together, apartMs, heardAtMs }]): [PeerId, Marks][] =>
      together === null ? [] : [[id, apartMs === 0 && heardAtMs > sinceMs ? [mine, mine] : together]],
    )
    return Object.fromEntries(entries.slice(-BEHIND.savedPeers))
  }
}

/**
 * The time that passed for a sender between two of its heartbeats. Infinity if the sender has restarted, because it may have resumed from a
 * checkpoint of any age.
 */
function msBetween(last: HeardProgress, next: HeardProgress): number {
  if (next.incarnation !== last.incarnation) return Number.POSITIVE_INFINITY
  return next.clockMs - last.clockMs
}
