/**
 * Stops sharing transitions once `chooseCooperation` has found that sharing did not help in several time windows in a row, and retries
 * later. The caller measures the windows.
 *
 * The way `rollouts` means that sharing is worthwhile. `collecting` is the share of the learner's time spent stepping environments.
 */
import { chooseCooperation } from '../../cooperation/choose.ts'
import { BACKOFF_MS } from '../../cooperation/limits.ts'
import type { Reason, SharingWindow } from '../../cooperation/types.ts'
import { POOR_WINDOWS, SHARING_WINDOW_MS } from './limits.ts'

export class SharingBackoff {
  /** Why this peer uses only its own transitions, or null if it also uses other peers'. */
  against: Reason | null = null
  /**
   * While sharing, the number of consecutive time windows in which sharing did not help. Otherwise, the number of windows since sharing
   * stopped.
   */
  #windows = 0
  #backoffMs: number = BACKOFF_MS.first
  #wasAsked = false

  /** Judges one time window. `asked` is true if another peer fetched transitions from this one during it. */
  judge({ asked, ...window }: SharingWindow & { readonly asked: boolean }): void {
    const isSharing = this.against === null
    // While sharing is off, the step counts are placeholders, and only `collecting` shows whether updates are too slow for a retry.
    const facts = { window: isSharing ? window : { ownSteps: 1, othersSteps: 0, collecting: window.collecting } }
    const { way, reason } = chooseCooperation({ way: 'rollouts', reason: 'manifest' }, facts)
    // Retry as soon as another peer starts asking for our transitions, so that all peers retry together.
    const isDue = ++this.#windows * SHARING_WINDOW_MS >= this.#backoffMs || (asked && !this.#wasAsked)
    this.#wasAsked = asked
    if (way === 'rollouts') this.#reset(null, BACKOFF_MS.first)
    else if (isSharing && this.#windows >= POOR_WINDOWS) this.#reset(reason, this.#backoffMs)
    else if (!isSharing && isDue && reason !== 'slow_updates') this.#reset(null, Math.min(BACKOFF_MS.last, 2 * this.#backoffMs))
  }

  #reset(against: Reason | null, backoffMs: number): void {
    this.against = against
    this.#windows = 0
    this.#backoffMs = backoffMs
  }
}
