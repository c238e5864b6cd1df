/**
 * Decides which of two replicas is far behind the other, from the steps that each has learned from (learned.ts). Released peers do not
 * report that count, so their versions (update counts) are compared instead.
 *
 * Peers that hear each other all the time are never behind, however slow, because averaging keeps their replicas together. So two peers are
 * compared only after a gap in the heartbeats, by what each has learned since. Both sides use this rule, and so reach the same verdict.
 */
import type { PeerId } from '../../ports/network.ts'
import { setLatest } from '../../util/latest.ts'
import type { Beacon } from '../../wire/beacon.ts'
import { BEACON_PERIOD_MS, BEHIND, MAX_AUTHORS } from './limits.ts'

/** Where another peer's replica is, seen from this peer's. */
export type Standing = 'ahead' | 'level' | 'behind'

/** How far a replica is. */
export interface Mark {
  readonly version: number
  readonly learnedSteps?: number | undefined
}

export type Marks = readonly [mine: Mark, theirs: Mark]

type Heartbeat = Mark & Pick<Beacon, 'incarnation' | 'sequence' | 'clockMs'>

interface Pair {
  /** The marks when the replicas were last known to be together, or null if they never were. */
  readonly together: Marks | null
  /** The time since then. Each of the two peers measures it, and the longer time counts, because a paused machine's clocks stand still. */
  apartMs: number
  heardAtMs: number
  last?: Heartbeat
  standing: Standing
  /** The consecutive heartbeats that showed the other peer behind. */
  behindFor: number
  wasServed?: boolean
}

/** `period` is the run's number of updates between two rounds of plain averaging, or 0 if the marks are exact and any gap counts. */
export function standingOf(now: Marks, together: Marks | null, period: number): Standing {
  const inSteps = [...now, ...(together ?? [])].every(({ learnedSteps }) => learnedSteps !== undefined)
  const far = (mark: Mark | undefined): number => (inSteps ? mark?.learnedSteps : mark?.version) ?? 0
  const [leader, other] = far(now[1]) > far(now[0]) ? ([1, 0] as const) : ([0, 1] as const)
  const gain = (side: 0 | 1): number => far(now[side]) - far(together?.[side])
  const perPeriod = (period * far(now[leader])) / Math.max(1, now[leader].version)
  const lead = Math.min(far(now[leader]) - far(now[other]), gain(leader) - gain(other))
  const isClear = together
    ? gain(leader) > BEHIND.gainTimes * gain(other)
    : lead > Math.min(BEHIND.share * gain(leader), BEHIND.mostPeriods * perPeriod)
  if (!isClear || lead <= BEHIND.leastPeriods * perPeriod) return 'level'
  return leader === 1 ? 'ahead' : 'behind'
}

export class Standings {
  readonly #pairs = new Map<PeerId, Pair>()
  readonly #period: number

  /** `stored` is what `saved` gave before a restart. */
  constructor(period: number, stored: Readonly<Record<PeerId, Marks>> = {}) {
    this.#period = period
    for (const [id, together] of Object.entries(stored)) this.level(id, together, Number.NEGATIVE_INFINITY)
  }

  /** Records that the replicas are together. After `wasServed`, the other peer may still turn out to have kept a newer replica of its own. */
  level(id: PeerId, together: Marks | null, nowMs: number, wasServed = false): Pair {
    const pair: Pair = { together, apartMs: 0, heardAtMs: nowMs, standing: 'level', behindFor: 0, wasServed }
    setLatest(this.#pairs, id, pair, MAX_AUTHORS)
    return pair
  }

  /** Records a heartbeat of `id`. A gap of `silenceMs` means that the peers have been apart. */
  hear(id: PeerId, mine: Mark, heartbeat: Heartbeat, nowMs: number, silenceMs: number): void {
    const pair = this.#pairs.get(id) ?? this.level(id, null, Number.NEGATIVE_INFINITY)
    const marks: Marks = [mine, { version: heartbeat.version, learnedSteps: heartbeat.learnedSteps }]
    const [myMs, theirMs] = [nowMs - pair.heardAtMs, pair.last ? msBetween(pair.last, heartbeat) : 0]
    const standing = standingOf(marks, pair.together, this.#period)
    pair.apartMs += pair.wasServed && standing === 'ahead' ? Number.POSITIVE_INFINITY : Math.max(myMs, theirMs)
    pair.standing = pair.apartMs > silenceMs ? standing : 'level'
    pair.behindFor = pair.standing === 'behind' ? pair.behindFor + 1 : 0
    // A waking peer first reads old heartbeats, far faster than they were sent. They do not show that the replicas are together.
    const isTogether = pair.standing === 'level' ? myMs >= theirMs / 2 : pair.behindFor > BEHIND.ignoredHeartbeats
    Object.assign(isTogether ? this.level(id, marks, nowMs) : pair, { last: heartbeat, heardAtMs: nowMs, wasServed: false })
  }

  of(id: PeerId): Readonly<Pair> | undefined {
    return this.#pairs.get(id)
  }

  /** The common past with the most recent peers, for a checkpoint at the mark `mine`. Peers heard after `sinceMs` are taken to be as far. */
  saved(mine: Mark, sinceMs: number): Record<PeerId, Marks> {
    const entries = [...this.#pairs].flatMap(([id, { together, apartMs, heardAtMs }]): [PeerId, Marks][] =>
      together === null ? [] : [[id, apartMs === 0 && heardAtMs > sinceMs ? [mine, mine] : together]],
    )
    return Object.fromEntries(entries.slice(-BEHIND.savedPeers))
  }
}

/** The time that passed for a sender between two of its heartbeats. A new process may have any checkpoint, as after an endless time. */
function msBetween(last: Heartbeat, next: Heartbeat): number {
  if (next.incarnation !== last.incarnation) return Number.POSITIVE_INFINITY
  return next.clockMs === undefined ? BEACON_PERIOD_MS * (next.sequence - last.sequence) : next.clockMs - (last.clockMs ?? 0)
}
