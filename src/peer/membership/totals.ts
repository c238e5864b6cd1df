/**
 * The peers' steps per second, computed from heartbeats. Each peer reports only its own environments' steps, so shared steps count once.
 *
 * In a heartbeat, `holding` means paused, and `incarnation` rises at each restart.
 */
import type { Heartbeat } from '../../wire/heartbeat.ts'
import { PACE_FADING } from './limits.ts'
import type { Pace, RemotePeer, RemotePeers } from './remote-peers.ts'

/**
 * Updates a peer's speed estimate with its new heartbeat. The estimate starts again if the peer has restarted, was silent or ends a pause.
 */
export function paceAfter({ pace, state, heartbeat: last }: Pick<RemotePeer, 'pace' | 'state' | 'heartbeat'>, heartbeat: Heartbeat): Pace {
  // Use the sender's clock, because heartbeats that queued up while this peer was suspended arrive all at once.
  const atMs = heartbeat.clockMs
  const resumes = last?.holding === true && !heartbeat.holding
  if (pace === null || state === 'silent' || resumes || last?.incarnation !== heartbeat.incarnation) return { atMs, steps: 0, tookMs: 0 }
  return {
    atMs,
    steps: PACE_FADING * pace.steps + Math.max(0, heartbeat.steps - last.steps),
    tookMs: PACE_FADING * pace.tookMs + Math.max(0, atMs - pace.atMs),
  }
}

/** Adds the other peers' speeds to this peer's. A peer that is muted for sending invalid messages is not counted. */
export function swarmSpeed(own: number | null, remotes: RemotePeers, nowMs: number): number | null {
  const speeds = [own, ...remotes.alive().map((remote) => (remotes.isMuted(remote, nowMs) ? null : speedOf(remote)))]
  const known = speeds.filter((speed) => speed !== null)
  return known.length === 0 ? null : roundedRate(known.reduce((sum, speed) => sum + speed))
}

/** A live peer's steps per second, or null if they are unknown. */
export function speedOf({ state, pace }: RemotePeer): number | null {
  return state === 'alive' && pace !== null && pace.tookMs > 0 ? (1_000 * pace.steps) / pace.tookMs : null
}

/** Rounds to an integer, or to one decimal below 10. */
export function roundedRate(perSecond: number): number {
  return perSecond < 10 ? Number(perSecond.toFixed(1)) : Math.round(perSecond)
}
