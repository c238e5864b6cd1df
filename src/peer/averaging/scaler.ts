/**
 * Applies scaling.ts to a running peer. It counts the distinct authors whose snapshots were mixed in the last RATE_MEMORY_ROUNDS rounds and that are
 * still there, and tells the learner when its rate factor or rollout size changes, which holds from the next update on.
 */
import type { CommonStep } from '../../average/common/step.ts'
import type { Learner } from '../../ports/learner.ts'
import type { PeerId } from '../../ports/network.ts'
import { hasRounds } from '../sharing/mode.ts'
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
  readonly measure: () => Omit<Measurements, 'rateFactor'>
}

export class Scaler {
  readonly #options: ScalerOptions
  /** In which own round an author was mixed last. */
  readonly #lastMixed = new Map<PeerId, number>()
  /** What the learner was told last. */
  #rateFactor = 1
  #shrink = 1
  #isInRounds = false

  constructor(options: ScalerOptions) {
    this.#options = options
  }

  /** What `scaling` gives at this moment. */
  now(mixed = 1 + this.#lastMixed.size): Scaling {
    const { manifest, present, measure } = this.#options
    return scaling(manifest, { present: present(), mixed }, { ...measure(), rateFactor: this.#rateFactor })
  }

  /** Before the first update the peers that are there count as mixed: the first rollout need not be longer than those that follow. */
  async begin(): Promise<void> {
    const { manifest, learner, present } = this.#options
    this.#shrink = this.now(present()).shrink
    // Also where it is 1: a checkpoint may have been written with more peers.
    if (manifest.averaging.shrink !== undefined || hasRounds(manifest)) await learner.setShrink(this.#shrink)
  }

  /**
   * After a round with a common start, before the learner goes on; `step` null: this peer took none with others. `work`: how many iterations the next
   * round has time for, whole or not. Resolves with the number to make.
   */
  async stepped(_step: CommonStep | null, work: number): Promise<number> {
    const iterations = Math.ceil(work)
    this.#isInRounds = true
    await this.#tell(iterations / work, 1, 1)
    return iterations
  }

  /** Such rounds have ended: rate and rollout size follow the mixes again. */
  async left(): Promise<void> {
    this.#isInRounds = false
    const { shrink, rateFactor } = this.now()
    await this.#tell(shrink, shrink, rateFactor)
  }

  async #tell(shrink: number, batchShrink: number, rateFactor: number): Promise<void> {
    const { learner } = this.#options
    if (this.#shrink !== shrink) await learner.setShrink(shrink, batchShrink)
    if (this.#rateFactor !== rateFactor) await learner.setRateFactor(rateFactor)
    this.#shrink = shrink
    this.#rateFactor = rateFactor
  }

  /** After a mix with these authors; with none, after a round in which no other peer was there. `within` a round nothing rises. */
  async mixed(authors: readonly PeerId[], within = false): Promise<void> {
    const { learner, rounds, isThere } = this.#options
    const now = rounds()
    for (const author of authors) this.#lastMixed.set(author, now)
    for (const [author, round] of this.#lastMixed) {
      if (now - round >= RATE_MEMORY_ROUNDS || !isThere(author)) this.#lastMixed.delete(author)
    }
    if (this.#isInRounds) return
    const { shrink, rateFactor } = this.now()
    const changes = (next: number, last: number) => next < last || (next > last && !within)
    if (changes(shrink, this.#shrink)) {
      this.#shrink = shrink
      await learner.setShrink(shrink)
    }
    if (changes(rateFactor, this.#rateFactor)) {
      this.#rateFactor = rateFactor
      await learner.setRateFactor(rateFactor)
    }
  }
}
