/**
 * Rollouts that are smaller than the hyperparameters say, by a factor that may change. A member of a group (peers that collect one rollout
 * together and average their gradients) uses fewer environments rather than very short rollouts. Changing their number recreates the
 * environments and restarts their episodes, so the number changes only by halving or doubling, and rises only after a delay.
 */
import type { Share } from '../../ports/group.ts'
import { MAX_ENVIRONMENT_SEED } from '../limits.ts'
import type { EpisodeRecord } from './collector.ts'
import type { Episodes } from './episodes.ts'
import type { LaggingActor } from './lagging-actor.ts'
import type { TrainingVector } from './lanes.ts'
import { Rollout, type RolloutOptions } from './rollout.ts'

/** The rollout length beyond which advantages gain nothing, whereas more environments step faster. */
const LONG_STRETCH = 128
/**
 * Bounds on the rollout length, as multiples of the configured length. Below `least` (of at most LONG_STRETCH, unless the network is
 * recurrent), the environments are halved. Above `most` for more than `patience` rollouts, environments are added.
 */
const STRETCH = { least: 0.625, most: 1.6, patience: 20 }

/**
 * The smallest fraction of its rollout that a member collects even if the others are already waiting for it, as in DD-PPO (arXiv
 * 1911.00357). Shorter rollouts have biased advantages.
 */
const LEAST_GIVEN = 0.25

export interface Remaking {
  /** The fewest environments that keep this machine's workers busy. */
  readonly least: number
  /** Creates `count` environments in place of the previous ones, which the caller has closed. The normalisers are carried over. */
  make(count: number): TrainingVector
}

type Options = RolloutOptions & { readonly episodes: Episodes; readonly actor?: LaggingActor | null }

export class SizedRollouts {
  readonly #whole: Options
  readonly #all: number
  readonly #remaking: Remaking
  #options: RolloutOptions
  #rollout: Rollout
  #count: number
  #longRollouts = 0

  /** `environments` is the number of environments in `whole`, each of which may have several rows. */
  constructor(whole: Options, environments: number, remaking: Remaking) {
    this.#whole = this.#options = whole
    this.#all = this.#count = environments
    this.#remaking = remaking
    this.#rollout = this.#build(whole.length, null)
  }

  /**
   * A rollout `times` times smaller than configured. The same object is returned while the size stays the same. `member` is null outside a
   * group. If a member collects during its updates and the others are waiting for it, its rollout is cut to the steps made so far.
   */
  next(times: number, member: Pick<Share, 'isLate'> | null = null): Rollout {
    const inGroup = member !== null
    const { length: usual, network, actor } = this.#whole
    const isRecurrent = network.spec.memory !== undefined
    const stretch = (count: number) => (usual * this.#all) / count / times
    const least = STRETCH.least * (isRecurrent ? usual : Math.min(usual, LONG_STRETCH))
    let wanted = this.#all
    while (inGroup && wanted >= 2 * this.#remaking.least && stretch(wanted) < least) wanted = Math.ceil(wanted / 2)
    const isLong = wanted > this.#count && (!inGroup || stretch(this.#count) > STRETCH.most * usual)
    this.#longRollouts = isLong ? this.#longRollouts + 1 : 0
    const remakes = wanted < this.#count || this.#longRollouts > STRETCH.patience
    if (remakes) this.#remake(wanted)
    const asked = Math.max(1, Math.min(this.#mostLength, Math.round(stretch(this.#count))))
    const isCut = !remakes && member?.isLate !== undefined && actor?.collectUnless(member.isLate, LEAST_GIVEN * asked)
    const length = remakes ? asked : Math.max(isCut ? 1 : asked, actor?.begunLength ?? 0)
    if (actor) actor.length = asked
    if (remakes || length !== this.#rollout.trajectory.steps) this.#rollout = this.#build(length, remakes ? null : this.#rollout)
    return this.#rollout
  }

  /** The network's buffers hold at most the configured sequence length and the configured rollout size. */
  get #mostLength(): number {
    const { length, network } = this.#whole
    return network.spec.memory === undefined ? Math.floor((length * this.#all) / this.#count) : length
  }

  #build(length: number, before: Rollout | null): Rollout {
    const { actor = null } = this.#whole
    return new Rollout({ ...this.#options, length, lagging: actor && { actor, mostLength: this.#mostLength } }, before)
  }

  #remake(count: number): void {
    const { episodes: all, random, environment: first } = this.#whole
    this.#rollout.dispose()
    all.forget(0, first.count)
    const made = this.#remaking.make(count)
    // Do not save the state of a reduced set: a resumed learner begins with all environments, which that state would not fit.
    const { saveState: _, ...unsaved } = made
    const episodes: EpisodeRecord = { signs: all.signs, record: (...step) => all.recordFrom(0, ...step) }
    const environment = count === this.#all ? made : unsaved
    this.#options = { ...this.#whole, environment, episodes, seed: random.below(MAX_ENVIRONMENT_SEED) }
    this.#count = count
  }
}
