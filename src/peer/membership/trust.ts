/**
 * A peer's trust score, from 1 (no rejected messages) down to 0. Each rejected message lowers it by a factor that depends on the cause
 * (remote-peers.ts counts the causes), and it recovers over time. Below MUTE_BELOW, the peer is muted: the parameters that it sends are
 * ignored until the score is back at UNMUTE_AT. The functions are pure: each returns the next state.
 */
import { pow } from '../../util/maths.ts'
import { DEFAULT_PENALTY, MUTE_BELOW, PENALTIES, TRUST_HALF_LIFE_MS, UNMUTE_AT } from './limits.ts'

export interface Trust {
  readonly score: number
  readonly atMs: number
  readonly muted: boolean
}

export function newTrust(nowMs: number): Trust {
  return { score: 1, atMs: nowMs, muted: false }
}

/** The trust state at `nowMs`. The gap between the score and 1 halves every TRUST_HALF_LIFE_MS. */
export function trustAt(trust: Trust, nowMs: number): Trust {
  const elapsedMs = Math.max(0, nowMs - trust.atMs)
  const score = 1 - (1 - trust.score) * pow(0.5, elapsedMs / TRUST_HALF_LIFE_MS)
  return { score, atMs: nowMs, muted: trust.muted && score < UNMUTE_AT }
}

/** The trust state after an offence with this cause. */
export function distrusted(trust: Trust, cause: string, nowMs: number): Trust {
  const now = trustAt(trust, nowMs)
  const score = now.score * (Object.hasOwn(PENALTIES, cause) ? PENALTIES[cause]! : DEFAULT_PENALTY)
  return { score, atMs: nowMs, muted: now.muted || score < MUTE_BELOW }
}
