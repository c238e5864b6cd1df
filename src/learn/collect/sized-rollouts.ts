/**
 * Rollouts whose size may change from one iteration to the next (sizes/sizes.ts). A fragment is the consecutive steps of one environment
 * (`n_steps`). A peer that collects only part of a rollout steps fewer environments, rather than making very short fragments. Changing the
 * number of environments restarts their episodes, so that number rises again only after a delay.
 */

import type { Arena } from '../../engines/engine.ts'
import { drawSeed } from '../../envs/contract/seeds.ts'
import { fragmentWith, type IterationSizes, steppedEnvironments } from '../sizes/sizes.ts'
import type { EpisodeRecord } from './collector.ts'
import type { Episodes } from './episodes.ts'
import type { TrainingVector } from './lanes.ts'
import { Rollout, type RolloutOptions } from './rollout.ts'
import type { Tempo } from './tempo.ts'

/**
 * A peer that steps fewer environments adds some again once its fragments have been `times` as long as usual for more than `rollouts`
 * rollouts.
 */
const TOO_LONG = { times: 1.6, rollouts: 20 }

/**
 * A group member collects at least this fraction of its rollout, even if the other members are already waiting, as in DD-PPO (arXiv
 * 1911.00357). Shorter rollouts have biased advantages.
 */
const LEAST_COLLECTED_FRACTION = 0.25

export interface Remaking {
  /** The fewest environments that keep this shard's workers busy. */
  readonly least: number
  /**
   * Creates `count` environments that replace the previous ones, and calls `close` to close those. The normalisers and the Python worker
   * processes are reused.
   */
  make(count: number, close: () => void): TrainingVector
}

type Options = RolloutOptions & { readonly episodes: Episodes; readonly tempo?: Tempo | undefined }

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
    this.#rollout = new Rollout(whole)
  }

  /**
   * Returns the rollout that this shard collects in an iteration with these `sizes`. The object is reused while the sizes stay the same.
   */
  next(sizes: IterationSizes): Rollout {
    const { actor } = this.#whole
    const all = this.#all
    const wanted = steppedEnvironments(sizes, all, this.#remaking.least)
    // With a recurrent network, a fragment cannot be longer than the sequences that are trained on.
    const longest = sizes.sequence > 1 ? sizes.sequence : TOO_LONG.times * sizes.usualFragment
    const isLong = sizes.shortFragment === 0 || (sizes.fragment * all) / this.#count > longest
    this.#longRollouts = wanted > this.#count && isLong ? this.#longRollouts + 1 : 0
    const remakes = wanted < this.#count || this.#longRollouts > TOO_LONG.rollouts
    if (remakes) this.#remake(wanted)
    const asked = fragmentWith(sizes, all, this.#count)
    const length = remakes || !actor ? asked : actor.possibleLength(asked)
    actor?.expect(asked, Math.ceil((sizes.usualFragment * all) / this.#count))
    if (remakes || length !== this.#rollout.trajectory.steps)
      this.#rollout = new Rollout({ ...this.#options, length }, remakes ? null : this.#rollout)
    return this.#rollout
  }

  /**
   * Collects the rollout that `next` has returned, no faster than `maxStepsPerSecond` allows. If other peers are waiting for this learner,
   * the result is a shorter rollout with the steps made so far.
   */
  collect(parameters: Arena, inGroup: boolean): Rollout {
    const { tempo } = this.#whole
    if (tempo === undefined) return this.#rollout.collectUntil(parameters)
    const least = inGroup ? LEAST_COLLECTED_FRACTION * this.#rollout.trajectory.steps : 0
    return this.#rollout.collectUntil(parameters, (made) => {
      tempo.awaitDue()
      return made >= least && tempo.isLate()
    })
  }

  #remake(count: number): void {
    const { episodes: all, random, environment: first } = this.#whole
    all.forget(0, first.count)
    const made = this.#remaking.make(count, () => this.#rollout.dispose())
    // Do not save the state of a reduced set of environments. A resumed learner begins with all environments, so that state would not fit.
    const { saveState: _, ...unsaved } = made
    const episodes: EpisodeRecord = { signs: all.signs, record: (...step) => all.recordFrom(0, ...step) }
    const environment = count === this.#all ? made : unsaved
    this.#options = { ...this.#whole, environment, episodes, seed: drawSeed(random) }
    this.#count = count
  }
}
