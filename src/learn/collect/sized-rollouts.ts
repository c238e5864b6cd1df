/**
 * Rollouts that are some times smaller than the hyperparameters say. A member of a group gets there with fewer environments rather than short
 * stretches. They are then created again, and their episodes begin again, so their number changes by halves and rises late.
 */
import { MAX_ENVIRONMENT_SEED } from '../limits.ts'
import type { EpisodeRecord } from './collector.ts'
import type { Episodes } from './episodes.ts'
import type { TrainingVector } from './lanes.ts'
import { Rollout, type RolloutOptions } from './rollout.ts'

/** Steps beyond which advantages gain nothing from a longer stretch, whereas more environments step faster. */
const LONG_STRETCH = 128
/** Of the wanted stretch: environments are halved below the first, and added above the second once it has lasted for so many rollouts. */
const STRETCH = { least: 0.625, most: 1.6, patience: 20 }

export interface Remaking {
  /** The fewest environments that keep this machine's workers busy. */
  readonly least: number
  /** In place of those before, which are closed, and with their normalisers. */
  make(count: number): TrainingVector
}

type Options = RolloutOptions & { readonly episodes: Episodes }

export class SizedRollouts {
  readonly #whole: Options
  readonly #all: number
  readonly #remaking: Remaking
  #options: RolloutOptions
  #rollout: Rollout
  #count: number
  #longRollouts = 0

  /** `environments`: how many `whole` has, which may have several rows each. */
  constructor(whole: Options, environments: number, remaking: Remaking) {
    this.#whole = this.#options = whole
    this.#all = this.#count = environments
    this.#remaking = remaking
    this.#rollout = new Rollout(whole)
  }

  /** The same object while its size stays. */
  next(times: number, inGroup = false): Rollout {
    const { length: usual, network } = this.#whole
    const isRecurrent = network.spec.memory !== undefined
    const stretch = (count: number) => (usual * this.#all) / count / times
    const least = STRETCH.least * (isRecurrent ? usual : Math.min(usual, LONG_STRETCH))
    let wanted = this.#all
    while (inGroup && wanted >= 2 * this.#remaking.least && stretch(wanted) < least) wanted = Math.ceil(wanted / 2)
    const isLong = wanted > this.#count && (!inGroup || stretch(this.#count) > STRETCH.most * usual)
    this.#longRollouts = isLong ? this.#longRollouts + 1 : 0
    const remakes = wanted < this.#count || this.#longRollouts > STRETCH.patience
    if (remakes) this.#remake(wanted)
    // The network has room for the usual sequence, and the usual rollout.
    const most = isRecurrent ? usual : Math.floor((usual * this.#all) / this.#count)
    const length = Math.max(1, Math.min(most, Math.round(stretch(this.#count))))
    if (remakes || length !== this.#rollout.trajectory.steps)
      this.#rollout = new Rollout({ ...this.#options, length }, remakes ? null : this.#rollout)
    return this.#rollout
  }

  #remake(count: number): void {
    const { episodes: all, random, environment: first } = this.#whole
    this.#rollout.dispose()
    all.forget(0, first.count)
    const made = this.#remaking.make(count)
    // A resumed learner begins with all environments, which the state of fewer would not fit.
    const { saveState: _, ...unsaved } = made
    const episodes: EpisodeRecord = { signs: all.signs, record: (...step) => all.recordFrom(0, ...step) }
    const environment = count === this.#all ? made : unsaved
    this.#options = { ...this.#whole, environment, episodes, seed: random.below(MAX_ENVIRONMENT_SEED) }
    this.#count = count
  }
}
