/**
 * Applies scaling.ts to a running peer. It counts the distinct authors whose snapshots were mixed in the last RATE_MEMORY_ROUNDS rounds and that are
 * still there, and tells the learner when its rate factor or rollout size changes, which holds from the next update on.
 */
import { hasRounds } from '../../cooperation/manifest.ts'
import type { Learner } from '../../ports/learner.ts'
import type { PeerId } from '../../ports/network.ts'
import { RATE_MEMORY_ROUNDS } from './limits.ts'
import { type Measurements, type ScaledManifest, type Scaling, scaling } from './scaling.ts'

interface ScalerOptions {
  readonly manifest: ScaledManifest
  readonly learner: Pick<Learner, 'setRateFactor' | 'setShrink'>
  /** Own rounds so far. */
  readonly rounds: () => number
  /** Peers that take part in rounds, this one included. */
  readonly present: () => number
  /** Has it not left, fallen silent or been muted? */
  readonly isThere: (author: PeerId) => boolean
  readonly measure: () => Omit<Measurements, 'rateFactor' | 'common'>
}

/** What the learner was told last. */
type Told = Pick<Scaling, 'rateFactor' | 'shrink' | 'batchShrink'>

export class Scaler {
  readonly #options: ScalerOptions
  /** In which own round an author was mixed last. */
  readonly #lastMixed = new Map<PeerId, number>()
  #told: Told = { rateFactor: 1, shrink: 1, batchShrink: 1 }
  #common: Measurements['common']

  constructor(options: ScalerOptions) {
    this.#options = options
  }

  /** What `scaling` gives at this moment. */
  now(mixed = 1 + this.#lastMixed.size): Scaling {
    const { manifest, present, measure } = this.#options
    return scaling(manifest, { present: present(), mixed }, { ...measure(), rateFactor: this.#told.rateFactor, common: this.#common })
  }

  /** Before the first update the peers that are there count as mixed: the first rollout need not be longer than those that follow. */
  async begin(): Promise<void> {
    const { manifest, learner, present } = this.#options
    const { shrink } = this.now(present())
    this.#told = { ...this.#told, shrink, batchShrink: shrink }
    // Also where it is 1: a checkpoint may have been written with more peers.
    if (manifest.averaging.shrink !== undefined || hasRounds(manifest)) await learner.setShrink(shrink)
  }

  /**
   * After a round with a common start, before the learner goes on; `peers` null: this peer took no step with others. `work`: how many iterations the next
   * round has time for, whole or not. Resolves with the number to make.
   */
  async stepped(peers: number | null, work: number): Promise<number> {
    this.#common = { peers: peers ?? this.#common?.peers ?? 1, work }
    const next = this.now()
    await this.#tell(next)
    return next.iterations
  }

  /** Such rounds have ended: rate and rollout size follow the mixes again. */
  async left(): Promise<void> {
    this.#common = undefined
    await this.#tell(this.now())
  }

  async #tell({ rateFactor, shrink, batchShrink }: Told): Promise<void> {
    const { learner } = this.#options
    const last = this.#told
    this.#told = { rateFactor, shrink, batchShrink }
    if (shrink !== last.shrink || batchShrink !== last.batchShrink) await learner.setShrink(shrink, batchShrink)
    if (rateFactor !== last.rateFactor) await learner.setRateFactor(rateFactor)
  }

  /** After a mix with these authors; with none, after a round in which no other peer was there. `within` a round nothing rises. */
  async mixed(authors: readonly PeerId[], within = false): Promise<void> {
    const { rounds, isThere } = this.#options
    const now = rounds()
    for (const author of authors) this.#lastMixed.set(author, now)
    for (const [author, round] of this.#lastMixed) {
      if (now - round >= RATE_MEMORY_ROUNDS || !isThere(author)) this.#lastMixed.delete(author)
    }
    if (this.#common !== undefined) return
    const next = this.now()
    const allowed = (name: 'shrink' | 'rateFactor') => (within ? Math.min(next[name], this.#told[name]) : next[name])
    await this.#tell({ shrink: allowed('shrink'), batchShrink: allowed('shrink'), rateFactor: allowed('rateFactor') })
  }
}
