/**
 * Decides which of two peers is far behind the other, from the versions (update counts) of their replicas. Peers that hear each other
 * all the time are never behind, however slow, because averaging keeps their replicas together. So two peers are compared only when they
 * first meet, and when they meet again after a silence. Both sides use this rule, and so reach the same verdict.
 */
import type { PeerId } from '../../ports/network.ts'
import { setLatest } from '../../util/latest.ts'
import { MAX_AUTHORS } from '../membership/limits.ts'
import { BEHIND } from './limits.ts'

/** Where another peer's replica is, seen from this peer's. */
export type Standing = 'ahead' | 'level' | 'behind'

export interface Versions {
  readonly mine: number
  readonly theirs: number
}

interface Pair {
  /** The versions when the replicas were last known to be together, or null if they never were. */
  together: Versions | null
  standing: Standing
  /** The version at which the peer that is behind has caught up. */
  goal: number
  heardAtMs: number
  /** When the peers last met after a silence. */
  metAtMs: number
  wasServed?: boolean
}

/** `period` is the run's number of updates between two rounds of plain averaging. */
export function standingOf({ mine, theirs }: Versions, together: Versions | null, period: number): Standing {
  const unsure = together === null ? Math.min(BEHIND.share * Math.max(mine, theirs), BEHIND.mostPeriods * period) : 0
  if (Math.abs(theirs - mine) <= Math.max(BEHIND.leastPeriods * period, unsure)) return 'level'
  if (together === null) return theirs > mine ? 'ahead' : 'behind'
  const myGain = mine - together.mine
  const theirGain = theirs - together.theirs
  if (Math.abs(theirGain - myGain) <= BEHIND.leastPeriods * period) return 'level'
  if (theirs > mine) return BEHIND.gainTimes * myGain < theirGain ? 'ahead' : 'level'
  return BEHIND.gainTimes * theirGain < myGain ? 'behind' : 'level'
}

export class Standings {
  readonly #pairs = new Map<PeerId, Pair>()
  readonly #period: number
  readonly #silenceMs: () => number

  /** Two peers have been apart if one has not heard the other for `silenceMs`. */
  constructor(period: number, silenceMs: () => number) {
    this.#period = period
    this.#silenceMs = silenceMs
  }

  /** Records that the replicas are together, for example because one peer has copied the other's. */
  level(id: PeerId, together: Versions, nowMs: number): void {
    setLatest(this.#pairs, id, { together, standing: 'level', goal: 0, heardAtMs: nowMs, metAtMs: Number.NEGATIVE_INFINITY }, MAX_AUTHORS)
  }

  /** Records that `id` has downloaded this replica. Its next message shows whether it has kept a newer one of its own instead. */
  serve(id: PeerId, version: number, nowMs: number): void {
    this.level(id, { mine: version, theirs: version }, nowMs)
    this.#pairs.get(id)!.wasServed = true
  }

  /** Records a message of `id`. `hasRestarted` is true for the first message of a new process, which may have any checkpoint. */
  hear(id: PeerId, versions: Versions, nowMs: number, hasRestarted: boolean): void {
    const pair: Pair = this.#pairs.get(id) ?? { together: null, standing: 'level', goal: 0, heardAtMs: nowMs, metAtMs: nowMs }
    setLatest(this.#pairs, id, pair, MAX_AUTHORS)
    const hasKeptOwn = pair.wasServed && standingOf(versions, pair.together, this.#period) === 'ahead'
    pair.wasServed = false
    if (hasRestarted || hasKeptOwn || nowMs - pair.heardAtMs > this.#silenceMs()) {
      pair.metAtMs = nowMs
      pair.standing = 'level'
    }
    pair.heardAtMs = nowMs
    // A waking peer first reads old messages, so a pair is compared for a while.
    const isMeeting = nowMs - pair.metAtMs < BEHIND.meetingMs
    if (pair.standing !== 'level') {
      // The verdict stands until the peer that was behind has reached the version that the other had then.
      if (Math.min(versions.mine, versions.theirs) >= pair.goal) this.level(id, versions, nowMs)
      return
    }
    if (isMeeting) pair.standing = standingOf(versions, pair.together, this.#period)
    pair.goal = Math.max(versions.mine, versions.theirs) - BEHIND.leastPeriods * this.#period
    if (pair.standing === 'level' && (!isMeeting || pair.together === null)) this.level(id, versions, nowMs)
  }

  of(id: PeerId): Standing | undefined {
    return this.#pairs.get(id)?.standing
  }

  /** The time since this peer met `id` after a silence. */
  sinceMeetingMs(id: PeerId, nowMs: number): number {
    return nowMs - (this.#pairs.get(id)?.metAtMs ?? nowMs)
  }
}
