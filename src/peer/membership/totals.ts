/**
 * The peers' steps per second, computed from heartbeats. Each peer reports only its own environments' steps, so shared steps count once.
 *
 * An `Author` is this peer's record of another peer, and its `beacon` is that peer's last heartbeat. In a heartbeat, `holding` means
 * paused, and `incarnation` rises at each restart.
 */
import type { Beacon } from '../../wire/beacon.ts'
import type { Author, Authors, Pace } from './authors.ts'
import { PACE_FADING } from './limits.ts'

/**
 * Updates a peer's speed estimate with its new heartbeat. The estimate starts again if the peer has restarted, was silent or ends a pause.
 */
export function paceAfter({ pace, state, beacon: last }: Pick<Author, 'pace' | 'state' | 'beacon'>, beacon: Beacon, nowMs: number): Pace {
  // Use the sender's clock, because heartbeats that queued up while this peer was suspended arrive all at once. Older versions send no
  // clock reading, so the arrival time is used for them.
  const atMs = beacon.clockMs ?? nowMs
  const resumes = last?.holding === true && !beacon.holding
  if (pace === null || state === 'silent' || resumes || last?.incarnation !== beacon.incarnation) return { atMs, steps: 0, tookMs: 0 }
  return {
    atMs,
    steps: PACE_FADING * pace.steps + Math.max(0, beacon.steps - last.steps),
    tookMs: PACE_FADING * pace.tookMs + Math.max(0, atMs - pace.atMs),
  }
}

/** Adds the other peers' speeds to this peer's. A peer that is muted for sending invalid messages is not counted. */
export function swarmSpeed(own: number | null, authors: Authors, nowMs: number): number | null {
  const speeds = [own, ...authors.alive().map((author) => (authors.isMuted(author, nowMs) ? null : speedOf(author)))]
  const known = speeds.filter((speed) => speed !== null)
  return known.length === 0 ? null : roundedRate(known.reduce((sum, speed) => sum + speed))
}

/** A live peer's steps per second, or null if they are unknown. */
export function speedOf({ state, pace }: Author): number | null {
  return state === 'alive' && pace !== null && pace.tookMs > 0 ? (1_000 * pace.steps) / pace.tookMs : null
}

/** Rounds to an integer, or to one decimal below 10. */
export function roundedRate(perSecond: number): number {
  return perSecond < 10 ? Number(perSecond.toFixed(1)) : Math.round(perSecond)
}
