/**
 * Adapts a running peer's learning rate and rollout size to the number of peers, by the rules in scaling.ts. It counts the peers that were
 * averaged with in the last RATE_MEMORY_ROUNDS rounds and are still present. When the learning-rate multiplier or the rollout size changes,
 * it tells the learner, which applies the change from its next update.
 */
import { hasMarker } from '../../cooperation/manifest.ts'
import type { Learner } from '../../ports/learner.ts'
import type { PeerId } from '../../ports/network.ts'
import { RATE_MEMORY_ROUNDS } from './limits.ts'
import { type Measurements, type ScaledManifest, type Scaling, scaling } from './scaling.ts'

interface ScalerOptions {
  readonly manifest: ScaledManifest
  readonly learner: Pick<Learner, 'setRateFactor' | 'setShrink'>
  /** The number of rounds that this peer has made. */
  readonly rounds: () => number
  /** The number of peers that take part in rounds, including this one. */
  readonly present: () => number
  /** False if that peer has left, gone silent or been muted. */
  readonly isThere: (author: PeerId) => boolean
  readonly measure: () => Omit<Measurements, 'rateFactor'>
}

/** The values last sent to the learner. */
type Told = Pick<Scaling, 'rateFactor' | 'shrink'>

export class Scaler {
  readonly #options: ScalerOptions
  /** For each sender, the last round in which this peer averaged with it. */
  readonly #lastMixed = new Map<PeerId, number>()
  #told: Told = { rateFactor: 1, shrink: 1 }

  constructor(options: ScalerOptions) {
    this.#options = options
  }

  /** What `scaling` gives at this moment. */
  now(mixed = 1 + this.#lastMixed.size): Scaling {
    const { manifest, present, measure } = this.#options
    return scaling(manifest, { present: present(), mixed }, { ...measure(), rateFactor: this.#told.rateFactor })
  }

  /**
   * Sets the initial rollout size. All present peers count as already averaged with, so that the first rollout is no longer than later
   * ones.
   */
  async begin(): Promise<void> {
    const { manifest, learner, present } = this.#options
    const { shrink } = this.now(present())
    this.#told = { ...this.#told, shrink }
    // Sent even if it is 1, because a restored checkpoint may come from a time with more peers.
    if (manifest.averaging.shrink !== undefined || hasMarker(manifest)) await learner.setShrink(shrink)
  }

  async #tell({ rateFactor, shrink }: Told): Promise<void> {
    const { learner } = this.#options
    const last = this.#told
    this.#told = { rateFactor, shrink }
    await Promise.all([
      shrink !== last.shrink && learner.setShrink(shrink),
      rateFactor !== last.rateFactor && learner.setRateFactor(rateFactor),
    ])
  }

  /** Records an averaging step with these senders, and returns all peers that count as being averaged. */
  averaged(authors: readonly PeerId[]): readonly PeerId[] {
    const { rounds, isThere } = this.#options
    const now = rounds()
    for (const author of authors) this.#lastMixed.set(author, now)
    for (const [author, round] of this.#lastMixed) {
      if (now - round >= RATE_MEMORY_ROUNDS || !isThere(author)) this.#lastMixed.delete(author)
    }
    return [...this.#lastMixed.keys()]
  }

  /**
   * Call after an averaging step with these senders, or with none after a round without other peers. If the step is `within` a round, the
   * factors can fall but not rise.
   */
  async mixed(authors: readonly PeerId[], within = false): Promise<void> {
    this.averaged(authors)
    const next = this.now()
    const allowed = (name: 'shrink' | 'rateFactor') => (within ? Math.min(next[name], this.#told[name]) : next[name])
    await this.#tell({ shrink: allowed('shrink'), rateFactor: allowed('rateFactor') })
  }
}
