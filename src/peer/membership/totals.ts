/**
 * The swarm's environment steps and steps a second, from what beacons say. Every peer reports only the steps of its own environments, so shared
 * rollouts count once. Peers that left keep their steps in the total for as long as they are remembered.
 */
import type { SwarmTotals } from '../../observe/events.ts'
import type { Beacon } from '../../wire/beacon.ts'
import type { Author, Authors, Pace } from './authors.ts'
import { PACE_FADING } from './limits.ts'

/** The pace of `author` once `beacon` follows its last one. A new incarnation begins again. */
export function paceAfter({ pace, beacon: last }: Pick<Author, 'pace' | 'beacon'>, beacon: Beacon, atMs: number): Pace {
  if (pace === null || last?.incarnation !== beacon.incarnation) return { atMs, steps: 0, tookMs: 0 }
  return {
    atMs,
    steps: PACE_FADING * pace.steps + Math.max(0, beacon.steps - last.steps),
    tookMs: PACE_FADING * pace.tookMs + atMs - pace.atMs,
  }
}

/** `own`: of this peer. What banned and muted peers claim does not count. */
export function swarmTotals(own: SwarmTotals, authors: Authors, nowMs: number): SwarmTotals {
  let { steps, stepsPerSecond } = own
  for (const author of authors.values()) {
    const { state, beacon, pace } = author
    if (beacon === null || state === 'banned' || authors.isMuted(author, nowMs)) continue
    steps += beacon.steps
    if (state === 'alive' && pace !== null && pace.tookMs > 0) stepsPerSecond = (stepsPerSecond ?? 0) + (1_000 * pace.steps) / pace.tookMs
  }
  return { steps, stepsPerSecond: stepsPerSecond === null ? null : roundedRate(stepsPerSecond) }
}

/** Whole, or with one decimal below 10. */
export function roundedRate(perSecond: number): number {
  return perSecond < 10 ? Number(perSecond.toFixed(1)) : Math.round(perSecond)
}
