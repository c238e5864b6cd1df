/**
 * The swarm's total environment steps and steps per second, computed from heartbeats. Each peer reports only its own environments' steps,
 * so shared steps count once. The steps of an untrusted peer that has left stay in the total for as long as authors.ts keeps that peer's
 * record.
 *
 * An `Author` is this peer's record of another peer, and its `beacon` is that peer's last heartbeat. In a heartbeat, `holding` means
 * paused, and `incarnation` rises at each restart.
 */
import type { SwarmTotals } from '../../observe/events.ts'
import type { StepsByPeer } from '../../store/steps.ts'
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

/**
 * Adds the other peers' figures to this peer's (`own`): the steps of `trusted` peers, and the rest from heartbeats. Heartbeats of peers
 * that are banned, or muted for sending invalid messages, are not counted.
 */
export function swarmTotals(own: SwarmTotals, trusted: StepsByPeer, authors: Authors, nowMs: number): SwarmTotals {
  let { steps, stepsPerSecond } = own
  for (const made of Object.values(trusted)) steps += made
  for (const author of authors.values()) {
    const { state, beacon } = author
    if (beacon === null || state === 'banned' || authors.isMuted(author, nowMs)) continue
    if (!(author.id in trusted)) steps += author.steps
    const speed = speedOf(author)
    if (speed !== null) stepsPerSecond = (stepsPerSecond ?? 0) + speed
  }
  return { steps, stepsPerSecond: stepsPerSecond === null ? null : roundedRate(stepsPerSecond) }
}

/** A live peer's steps per second, or null if they are unknown. */
export function speedOf({ state, pace }: Author): number | null {
  return state === 'alive' && pace !== null && pace.tookMs > 0 ? (1_000 * pace.steps) / pace.tookMs : null
}

/** Rounds to an integer, or to one decimal below 10. */
export function roundedRate(perSecond: number): number {
  return perSecond < 10 ? Number(perSecond.toFixed(1)) : Math.round(perSecond)
}
