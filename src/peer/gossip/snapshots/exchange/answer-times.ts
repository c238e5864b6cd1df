/**
 * Tracks how long each partner takes to answer a proposal to exchange weights. A partner is slow if its last answer took several times the
 * median. An exchange with a slow partner may run in parallel with another, so that a distant peer does not cost its partners any rounds.
 */
import type { PeerId } from '../../../../ports/network.ts'
import { setLatest } from '../../../../util/latest.ts'
import { MAX_ANSWER_TIMES, SLOW_LEAST_MS, SLOW_LEAST_PARTNERS, SLOW_TIMES } from './limits.ts'

export class AnswerTimes {
  /** Each partner's last response time, most recently measured last. */
  readonly #byPartner = new Map<PeerId, number>()

  took(partner: PeerId, ms: number): void {
    setLatest(this.#byPartner, partner, ms, MAX_ANSWER_TIMES)
  }

  isSlow(partner: PeerId): boolean {
    const last = this.#byPartner.get(partner) ?? 0
    if (last <= SLOW_LEAST_MS || this.#byPartner.size < SLOW_LEAST_PARTNERS) return false
    const times = [...this.#byPartner.values()].sort((a, b) => a - b)
    return last > SLOW_TIMES * times[(times.length - 1) >>> 1]!
  }
}
