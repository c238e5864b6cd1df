/**
 * Decides when a peer stops taking part in rounds with a common start, in which all peers train from the same parameters and then combine
 * their changes. `chooseCooperation` judges each round as good or poor. Once the poor rounds outnumber the good ones by POOR_ROUNDS, the
 * peer stops, and retries later with exponential backoff.
 */
import { chooseCooperation } from '../../cooperation/choose.ts'
import { BACKOFF_MS } from '../../cooperation/limits.ts'
import type { Reason, RoundOutcome } from '../../cooperation/types.ts'
import { POOR_ROUNDS, R_WEIGHT } from './limits.ts'

export class RoundsBackoff {
  /**
   * The running mean of r, which measures how much the peers' policy changes differ: from 1 if they are equal to the number of peers if
   * they are unrelated (average/rounds/step.ts). Null until this peer's change has first been combined with others.
   */
  r: number | null = null
  /** By how many the poor rounds outnumber the good ones. */
  #poorRounds = 0
  #backoffMs: number = BACKOFF_MS.first
  #stopped: { readonly reason: Reason; readonly untilMs: number } | null = null

  /** Why this peer currently only averages parameters, or null if it takes part in rounds. */
  against(nowMs: number): Reason | null {
    return this.#stopped !== null && nowMs < this.#stopped.untilMs ? this.#stopped.reason : null
  }

  judge({ step, ...outcome }: RoundOutcome, nowMs: number): void {
    if (step !== null) this.r = this.r === null ? step.r : this.r + R_WEIGHT * (step.r - this.r)
    const round = { ...outcome, step: step && { peers: step.peers, r: this.r! } }
    const { way, reason } = chooseCooperation({ way: 'rounds', reason: 'manifest' }, { round })
    this.#poorRounds = Math.max(0, this.#poorRounds + (way === 'rounds' ? -1 : 1))
    if (this.#poorRounds < POOR_ROUNDS) return
    this.#poorRounds = 0
    this.#stopped = { reason, untilMs: nowMs + this.#backoffMs }
    this.#backoffMs = Math.min(BACKOFF_MS.last, 2 * this.#backoffMs)
  }
}
