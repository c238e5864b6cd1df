/**
 * Scales a peer's learning rate and rollout size with the number of peers that it averaged with in the last RATE_MEMORY_ROUNDS rounds and
 * that are still present.
 *
 * - Learning-rate multiplier: averaging N updates keeps the expected step but reduces its noise, so more peers allow a higher rate. The
 *   multiplier is sqrt(peers / rate.from), between 1 and the manifest's `rate.cap`. It falls immediately and rises slowly, so that neither
 *   churn nor fake peers destabilise it.
 * - Rollout size: learn/sizes divides it by up to the manifest's `shrink`.
 *
 * Nothing is scaled while the peers' parameters are too far apart (consensus.ts), or while this peer shares transitions under adaptive
 * sharing, the mode in which peers fill each other's replay buffers for as long as that speeds up training.
 */

import { RATE_RISE } from '../../../average/limits.ts'
import { pooling } from '../../../cooperation/manifest.ts'
import { shrinkFor } from '../../../learn/sizes/sizes.ts'
import type { Learner } from '../../../ports/learner.ts'
import type { PeerId } from '../../../ports/network.ts'
import { SHARING_PERIOD_TIMES } from '../../../settings/limits.ts'
import { type RuleContext, recentSenders } from '../rule.ts'
import type { Consensus } from './consensus.ts'

interface ScalerOptions extends Pick<RuleContext, 'rounds' | 'isThere'> {
  readonly manifest: Parameters<typeof pooling>[0]
  readonly learner: Pick<Learner, 'setRateFactor' | 'setShrink'>
  readonly consensus: Pick<Consensus, 'together' | 'period'>
  /** True if the run shares transitions adaptively, but this peer currently uses only its own. */
  readonly collectsAlone: () => boolean
}

export class Scaler {
  readonly #options: ScalerOptions
  readonly #recent: ReturnType<typeof recentSenders>
  /** The values last sent to the learner. */
  #told = { rateFactor: 1, shrink: 1 }

  constructor(options: ScalerOptions) {
    this.#options = options
    this.#recent = recentSenders(options)
  }

  /** The updates between two rounds. */
  get period(): number {
    return this.#options.consensus.period * (this.#sharesForNow ? SHARING_PERIOD_TIMES : 1)
  }

  /**
   * Sets the initial rollout size. All `present` peers count, this one included, so that the first rollout is no longer than later ones.
   */
  async begin(present: number): Promise<void> {
    const { manifest, learner } = this.#options
    this.#told.shrink = shrinkFor(this.#counted(present), manifest.averaging.shrink ?? 1)
    // Sent even if it is 1, because a restored checkpoint may come from a time with more peers.
    const mayShrink = manifest.averaging.shrink !== undefined || manifest.averaging.group
    if (mayShrink) await learner.setShrink(this.#told.shrink)
  }

  /**
   * Call after an averaging step with these senders, or with none after a round without other peers. If the step is `within` a round, the
   * factors can fall but not rise.
   */
  async mixed(senders: readonly PeerId[], within = false): Promise<void> {
    const { manifest, learner } = this.#options
    const { rate, shrink: mostShrink = 1 } = manifest.averaging
    const last = this.#told
    const peers = this.#counted(1 + this.#recent(senders).length)
    const wanted = rate === undefined ? 1 : Math.min(rate.cap, Math.max(1, Math.sqrt(peers / rate.from)))
    const rateFactor = Math.min(wanted, last.rateFactor * (within ? 1 : RATE_RISE))
    // The rollout's divisor: a power of two that exceeds neither argument.
    const shrink = shrinkFor(peers, within ? last.shrink : mostShrink)
    this.#told = { rateFactor, shrink }
    await Promise.all([
      shrink !== last.shrink && learner.setShrink(shrink),
      rateFactor !== last.rateFactor && learner.setRateFactor(rateFactor),
    ])
  }

  #counted(peers: number): number {
    return this.#options.consensus.together && !this.#sharesForNow ? peers : 1
  }

  /**
   * Whether the run shares transitions adaptively and this peer is sharing now. Such a run's averaging settings are tuned for peers that do
   * not share. While peers do share, all make the same updates, and averaging only corrects drift.
   */
  get #sharesForNow(): boolean {
    return pooling(this.#options.manifest) === 'adaptive' && !this.#options.collectsAlone()
  }
}
