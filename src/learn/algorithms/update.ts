/**
 * The one way from a gradient to the parameters: the learning rate's schedule, clipping, the optimiser, and the count of what was taken or skipped.
 * An update whose loss or gradient is not finite changes nothing and is named in the iteration.
 *
 *   const iteration = update.begin(steps, rateFactor)
 *   if (update.accepts(loss)) { network.backward(parameters, observations, rows, gradient); update.apply(gradient) }
 *   return iteration
 */

import type { Arena, EngineNetwork, OptimiserSpec, OptimiserState } from '../../engines/engine.ts'
import type { Part } from '../../ports/group.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import { linearSchedule } from '../maths/schedules.ts'

/** What `iterate` did; one object, reused. */
export interface Iteration {
  /** Optimiser steps taken. */
  updates: number
  /** The terms of the loss that were not finite, for which an update was skipped ("value loss and gradient"); null when none was. */
  bad: string | null
  /** Steps by which the schedules advance beyond those that its own environments made: learned from others, or, below 0, not yet learned from. Absent: none. */
  othersSteps?: number
}

interface StepSettings {
  readonly learningRate: number
  /** Absent: the rate is constant. */
  readonly finalLearningRate?: number
  /** Absent or null: no clipping. */
  readonly maxGradientNorm?: number | null
  /** Steps of the critics for each one of the actor; absent: 1. */
  readonly actorPeriod?: number
}

export class UpdateStep {
  readonly optimiser: OptimiserState
  readonly iteration: Iteration = { updates: 0, bad: null }
  /** Of the iteration under way. */
  learningRate = 0
  /** Of the last gradient, before clipping. */
  gradientNorm = 0
  /** Says where the schedules stand if the run's horizon is more than `horizonSteps`; null: at the steps given to `begin`. */
  countedSteps: (() => number) | null = null
  /** Where a group has agreed that the schedules stand; null: this learner is in none. */
  agreedSteps: number | null = null
  /** Where the schedules stand in this iteration. */
  scheduleSteps = 0
  readonly #network: EngineNetwork
  readonly #parameters: Arena
  #settings: StepSettings
  #canonical: Float32Array | null = null
  readonly #horizonSteps: number

  /** The hyperparameters are complete. */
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

  /** As `Algorithm.tune`. */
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

  /** For a loss that knows which of its `terms` were not finite. */
  skip(terms: string): void {
    this.iteration.bad = terms
  }

  /** Replaces `gradient`, the mean over so many `samples`, by that of the whole group. */
  *averaged(gradient: Arena, samples: number, sums: Float64Array): Generator<Part, Part, Part> {
    this.#canonical ??= new Float32Array(this.#network.parameterCount)
    if (samples === 0) this.#canonical.fill(0)
    else this.#network.read(gradient, this.#canonical)
    const total = yield { weight: samples, sums, values: this.#canonical }
    if (samples > 0 && total.weight === 0) this.iteration.bad ??= 'gradient'
    this.#network.write(gradient, total.values)
    return total
  }

  /** One optimiser step; false, and nothing changed, where the gradient is not finite. */
  apply(gradient: Arena): boolean {
    const { maxGradientNorm = null, actorPeriod } = this.#settings
    this.gradientNorm = this.#network.step(this.optimiser, this.#parameters, gradient, this.learningRate, maxGradientNorm, actorPeriod)
    const finite = Number.isFinite(this.gradientNorm)
    if (finite) this.iteration.updates++
    else this.skip('gradient')
    return finite
  }

  /** A fresh object, for the algorithm to add its own. */
  statistics(): Record<string, number> {
    return { 'train/gradient_norm': this.gradientNorm, 'train/learning_rate': this.learningRate }
  }
}
