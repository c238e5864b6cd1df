/**
 * Applies an algorithm's gradient to the parameters: the learning rate schedule, gradient clipping, the optimiser, and the count of
 * updates. An update whose loss or gradient is not finite changes nothing, and is reported in the iteration.
 *
 *     const iteration = update.begin(steps, rateFactor)
 *     if (update.accepts(loss)) { network.backward(parameters, observations, rows, gradient); update.apply(gradient) }
 *     return iteration
 */

import type { Arena, EngineNetwork, OptimiserSpec, OptimiserState } from '../../engines/engine.ts'
import type { Part } from '../../ports/group.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import { linearSchedule } from '../maths/schedules.ts'

/** The result of `Algorithm.iterate`. The same object is reused for every iteration. */
export interface Iteration {
  /** Optimiser steps taken. */
  updates: number
  /** The terms that were not finite in a skipped update, such as "value loss and entropy". Null if no update was skipped. */
  bad: string | null
  /**
   * Steps to add to the schedules beyond those of this peer's environments: positive for other peers' steps that were learned from,
   * negative for own steps not yet learned from. Absent means 0.
   */
  othersSteps?: number
}

interface StepSettings {
  readonly learningRate: number
  /** If absent, the learning rate is constant. */
  readonly finalLearningRate?: number
  /** Absent or null: no clipping. */
  readonly maxGradientNorm?: number | null
  /** The critics' updates per update of the actor. Default 1. */
  readonly actorPeriod?: number
}

export class UpdateStep {
  readonly optimiser: OptimiserState
  readonly iteration: Iteration = { updates: 0, bad: null }
  /** The learning rate of the current iteration. */
  learningRate = 0
  /** The norm of the last gradient, before clipping. */
  gradientNorm = 0
  /**
   * Returns the schedules' position in environment steps. The learner sets this, because a run's schedules may follow the clock or all
   * peers' steps. If null, the position is the `steps` given to `begin`.
   */
  countedSteps: (() => number) | null = null
  /** Whether the run began with trained weights, from an initial policy or from another peer. The learner replaces this function. */
  cameTrained = (): boolean => false
  /**
   * Applies the parameter changes and normaliser statistics that other peers have sent by gossip since this iteration began. The loop that
   * runs the learner replaces this function.
   */
  takeArrivals = (): void => undefined
  /**
   * The schedules' position that a group of peers has agreed on for an iteration in which they average their gradients. Null outside such
   * an iteration.
   */
  agreedSteps: number | null = null
  /** The schedules' position in this iteration, in environment steps. */
  scheduleSteps = 0
  readonly #network: EngineNetwork
  readonly #parameters: Arena
  #settings: StepSettings
  #canonical: Float32Array | null = null
  readonly #horizonSteps: number

  /** `hyperparameters` must be complete. */
  constructor(
    network: EngineNetwork,
    parameters: Arena,
    spec: OptimiserSpec,
    { hyperparameters, horizonSteps }: LearnerSettings['algorithm'],
  ) {
    this.optimiser = network.createOptimiser(spec)
    this.#network = network
    this.#parameters = parameters
    this.#settings = hyperparameters as unknown as StepSettings
    this.#horizonSteps = horizonSteps
  }

  /** Applies new hyperparameters, as described at `Algorithm.tune`. */
  tune(hyperparameters: object): void {
    this.#settings = hyperparameters as StepSettings
  }

  /** Begins an iteration, with the arguments of `Algorithm.iterate`. */
  begin(steps: number, rateFactor: number): Iteration {
    const { learningRate, finalLearningRate = learningRate } = this.#settings
    this.scheduleSteps = this.agreedSteps ?? this.countedSteps?.() ?? steps
    this.learningRate = rateFactor * linearSchedule(learningRate, finalLearningRate, this.#horizonSteps, this.scheduleSteps)
    this.iteration.updates = 0
    this.iteration.bad = null
    this.iteration.othersSteps = 0
    return this.iteration
  }

  /** Whether the loss is finite; if not, the update counts as skipped. */
  accepts(loss: number): boolean {
    if (!Number.isFinite(loss)) this.skip('loss')
    return Number.isFinite(loss)
  }

  /** Records a skipped update. `terms` names the loss terms that were not finite. */
  skip(terms: string): void {
    this.iteration.bad = terms
  }

  /** Replaces `gradient`, a mean over `samples` samples, with the mean over the whole group. `sums` are added up in the same all-reduce. */
  *averaged(gradient: Arena, samples: number, sums: Float64Array): Generator<Part, Part, Part> {
    this.#canonical ??= new Float32Array(this.#network.parameterCount)
    if (samples === 0) this.#canonical.fill(0)
    else this.#network.read(gradient, this.#canonical)
    const total = yield { weight: samples, sums, values: this.#canonical }
    if (samples > 0 && total.weight === 0) this.iteration.bad ??= 'gradient'
    this.#network.write(gradient, total.values)
    return total
  }

  /** The norm to which a gradient is clipped, or null for no clipping. It is `maxGradientNorm` divided by the gradient's `weight`. */
  normLimit(weight = 1): number | null {
    const { maxGradientNorm = null } = this.#settings
    return maxGradientNorm === null ? null : maxGradientNorm / weight
  }

  /**
   * Makes one optimiser step. If the gradient is not finite, changes nothing and returns false; on a GPU, the next call does so instead.
   * `weight` is as in `normLimit`.
   */
  apply(gradient: Arena, weight = 1): boolean {
    const { actorPeriod } = this.#settings
    const network = this.#network
    this.gradientNorm = (network.queueStep ?? network.step).call(
      network,
      this.optimiser,
      this.#parameters,
      gradient,
      this.learningRate,
      this.normLimit(weight),
      actorPeriod,
    )
    const finite = Number.isFinite(this.gradientNorm)
    if (finite) this.iteration.updates++
    else this.skip('gradient')
    return finite
  }

  /** A new statistics object, to which the algorithm adds its own. */
  statistics(): Record<string, number> {
    return { 'train/gradient_norm': this.gradientNorm, 'train/learning_rate': this.learningRate }
  }
}
