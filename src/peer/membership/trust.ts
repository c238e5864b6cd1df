/**
 * Trust in one author: a score from 1 (none of its messages was refused) down to 0. Every refusal lowers it, by an amount that depends on the cause
 * (authors.ts counts the causes), and it rises again by itself. Below MUTE_BELOW the author's frames are ignored until the score is back at UNMUTE_AT.
 *
 * Pure functions of values: every call returns the next state.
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

/** The trust as of `nowMs`: what it lacks to 1 halves every TRUST_HALF_LIFE_MS. */
export function trustAt(trust: Trust, nowMs: number): Trust {
  const elapsedMs = Math.max(0, nowMs - trust.atMs)
  const score = 1 - (1 - trust.score) * pow(0.5, elapsedMs / TRUST_HALF_LIFE_MS)
  return { score, atMs: nowMs, muted: trust.muted && score < UNMUTE_AT }
}

/** After an offence of this cause. */
export function distrusted(trust: Trust, cause: string, nowMs: number): Trust {
  const now = trustAt(trust, nowMs)
  const score = now.score * (Object.hasOwn(PENALTIES, cause) ? PENALTIES[cause]! : DEFAULT_PENALTY)
  return { score, atMs: nowMs, muted: now.muted || score < MUTE_BELOW }
}
