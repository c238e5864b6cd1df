/**
 * Ape-X DQN [Horgan et al. 2018, arXiv 1803.00933]: n-step double dueling Q-learning from prioritised replay. Each environment has its own
 * epsilon, and the actors' Q values give new transitions their initial priorities. The network needs the outputs `value` and `advantage`,
 * and actions must be discrete.
 *
 * Reported returns are those of the third of the environments with the lowest epsilons, or of all environments with DQN's epsilon schedule.
 * An update whose loss or gradient is not finite is skipped and reported. A transition whose reward is not finite is dropped, and reported
 * as "reward".
 */

import { copyArena } from '../../../engines/engine.ts'
import type { Scaling } from '../../../envs/wrappers/layer.ts'
import type { LearnerSettings } from '../../../ports/learner-settings.ts'
import { meanOf } from '../../../util/numbers.ts'
import { Episodes } from '../../collect/episodes.ts'
import type { TrainingVector } from '../../collect/lanes.ts'
import { ladder, lowestThird, scheduledEpsilon } from '../../maths/epsilon.ts'
import { forbid, maskSize } from '../../maths/masks.ts'
import { doubleQTargets, duelingGradient, duelingValues, qLearningLoss } from '../../maths/q-losses.ts'
import { requireDiscrete } from '../../networks/networks.ts'
import { requireOutput } from '../../networks/policy-head.ts'
import { type ReplayBatch, replayBatch } from '../../replay/replay.ts'
import { deferScaling, RewardUnits, storedGamma } from '../../replay/units.ts'
import { requireSharedScale } from '../../sharing/sharing.ts'
import { createActors } from '../actors.ts'
import type { AlgorithmContext } from '../algorithm.ts'
import { OffPolicy } from '../off-policy.ts'
import { withDefaults } from '../rules.ts'
import type { Iteration } from '../update.ts'
import { plan } from './actor.ts'
import { HYPERPARAMETERS, type Hyperparameters } from './hyperparameters.ts'

export class ApeX extends OffPolicy<Hyperparameters> {
  /** Normalises the replay buffer's raw observations when a batch is drawn. Null if they are learned from unchanged. */
  readonly #scaling: Scaling | null
  /** Converts the replay buffer's rewards and discounts to the scale and the gamma of the Q targets. */
  readonly #rewardUnits: RewardUnits
  /** The current epsilon of each environment. DQN's schedule, if it is set, overwrites Ape-X's fixed epsilons. */
  readonly #epsilons: Float64Array
  /** Computes Ape-X's fixed epsilons from the current hyperparameters. */
  readonly #fixedEpsilons: () => Float64Array
  readonly #horizonSteps: number
  readonly #isPretrained: boolean
  readonly #batch: ReplayBatch
  readonly #q: Float32Array
  readonly #nextQ: Float32Array
  readonly #targetQ: Float32Array
  readonly #dQ: Float32Array
  readonly #targets: Float32Array
  readonly #tdErrors: Float32Array
  #loss = 0

  constructor(context: AlgorithmContext) {
    const { settings, threads, makeEnvironments } = context
    const hyperparameters = withDefaults(HYPERPARAMETERS, settings.algorithm.hyperparameters)
    const { batchSize, nStep, greedyReturns, priorityExponent } = hyperparameters
    const environment = makeEnvironments(hyperparameters.environments)
    const format = transitionFormat(environment)
    const { epsilons, fixedEpsilons, sharedEpsilons } = createEpsilons(context, hyperparameters, environment)
    const { scaling, rewardUnits, gammaInBuffer } = createBatchScaling(settings, hyperparameters, environment)
    const storesRaw = storesUnnormalised(hyperparameters, settings.wrappers)

    const acting = { environment, rows: batchSize, exploration: sharedEpsilons, storesRaw }
    const { network, source } = createActors(context, plan(settings, epsilons, threads !== null), acting)
    requireOutput(network, 'value', 1)
    requireOutput(network, 'advantage', format.actions)

    const hasFixedEpsilons = scheduledEpsilon(hyperparameters, 0, settings.algorithm.horizonSteps) === null
    const episodes = new Episodes(epsilons.length, settings.threshold, hasFixedEpsilons ? lowestThird(epsilons) : null)
    const batch = replayBatch(batchSize, format.observationSize, maskSize(environment))
    const replay = { format, batch, alpha: priorityExponent, rows: epsilons.length }
    const nStepReturns = { nStep, gamma: gammaInBuffer, greedyReturns, units: rewardUnits }
    super(context, hyperparameters, { environment, network, source, episodes, biases: ['value/bias'], ...replay, ...nStepReturns })
    if (settings.experienceShare && !storesRaw) requireSharedScale(environment.moments)

    this.#scaling = scaling
    this.#rewardUnits = rewardUnits
    this.#fixedEpsilons = fixedEpsilons
    this.#isPretrained = settings.algorithm.pretrained === true
    this.#horizonSteps = settings.algorithm.horizonSteps
    this.#epsilons = epsilons
    this.#followSchedule(0)
    this.#batch = batch
    this.#q = new Float32Array(batchSize * format.actions)
    this.#nextQ = new Float32Array(batchSize * format.actions)
    this.#targetQ = new Float32Array(batchSize * format.actions)
    this.#dQ = new Float32Array(batchSize * format.actions)
    this.#targets = new Float32Array(batchSize)
    this.#tdErrors = new Float32Array(batchSize)
  }

  /**
   * Takes rollouts until an update is due, and makes that update. Before `learningStarts`, takes just one rollout. May return without
   * either if no rollout arrives in time.
   */
  iterate(steps: number, rateFactor: number): Iteration {
    const iteration = this.update.begin(steps, rateFactor)
    this.#followSchedule(this.update.scheduleSteps)
    if (this.collect()) this.#descend()
    return iteration
  }

  protected startsRandomly(): boolean {
    return scheduledEpsilon(this.settings, 0, this.#horizonSteps, this.#isPretrained) === 1
  }

  tune(hyperparameters: object): void {
    this.#rewardUnits.gamma = Object.assign(this.settings, hyperparameters).gamma
    this.#epsilons.set(this.#fixedEpsilons())
  }

  override statistics(): Record<string, number> {
    return {
      'train/loss': this.#loss,
      'losses/q_values': meanOf(this.#q),
      'train/td_error': meanOf(this.#tdErrors.map(Math.abs)),
      ...this.update.statistics(),
      'rollout/exploration_rate': meanOf(this.#epsilons),
      ...super.statistics(),
    }
  }

  /** Sets all epsilons from the schedule, if the run has one. */
  #followSchedule(steps: number): void {
    const epsilon = scheduledEpsilon(this.settings, steps, this.#horizonSteps, this.#isPretrained)
    if (epsilon !== null) this.#epsilons.fill(epsilon)
  }

  #descend(): void {
    const { network, parameters } = this
    const { batchSize: rows, priorityExponent, importanceExponent, huberThreshold, targetPeriod } = this.settings
    const { observations, actions, rewards, discounts, nextObservations, nextMasks = null, weights } = this.#batch

    this.sample(importanceExponent)
    this.#rewardUnits.apply(rewards, discounts)
    this.#scaling?.apply(observations)
    this.#scaling?.apply(nextObservations)
    network.forward(this.target, nextObservations, rows)
    duelingValues(network.output('value'), network.output('advantage'), this.#targetQ)
    network.forward(parameters, nextObservations, rows)
    duelingValues(network.output('value'), network.output('advantage'), this.#nextQ)
    if (nextMasks !== null) forbid(this.#nextQ, nextMasks)
    doubleQTargets(rewards, discounts, this.#nextQ, this.#targetQ, this.#targets)

    network.forward(parameters, observations, rows)
    duelingValues(network.output('value'), network.output('advantage'), this.#q)
    this.#loss = qLearningLoss(this.#q, actions, this.#targets, weights, huberThreshold, this.#tdErrors, this.#dQ)
    if (this.update.accepts(this.#loss)) {
      this.demonstrated?.imitateChoices(this.#q, this.#tdErrors, this.#dQ, this.update.scheduleSteps)
      duelingGradient(this.#dQ, network.outputGradient('value'), network.outputGradient('advantage'))
      network.backward(parameters, observations, rows, this.gradient)
      this.update.apply(this.gradient)
    }
    const isTaken = this.update.iteration.updates > 0
    if (isTaken) this.countUpdate(this.#targets, discounts)
    else this.#zeroOverflowingErrors()
    if (priorityExponent > 0) this.prioritise(this.#tdErrors)
    if (isTaken && this.updates % targetPeriod === 0) copyArena(this.target, parameters)
  }

  /**
   * Called after a skipped update. Zeroes the TD errors whose square overflows, so that their transitions are hardly drawn again and one
   * huge reward cannot end the run.
   */
  #zeroOverflowingErrors(): void {
    const errors = this.#tdErrors
    for (let i = 0; i < errors.length; i++) if (!Number.isFinite(Math.fround(errors[i]! * errors[i]!))) errors[i] = 0
  }
}

/** The layout of a transition in the replay buffer. Throws unless the actions are discrete. */
function transitionFormat({ actionSpace, observationSpace, actionMasks }: TrainingVector) {
  const actions = requireDiscrete(actionSpace)
  const observationSize = observationSpace.low.length
  return { kind: 'transitions', observationSize, actions, ...(actionMasks && { masked: true as const }) } as const
}

/** Gives each environment of every actor its own epsilon. Actor threads, if there are any, read their epsilons from `sharedEpsilons`. */
function createEpsilons({ settings, threads }: AlgorithmContext, hyperparameters: Hyperparameters, environment: TrainingVector) {
  const totalEnvironments = (threads?.count ?? 1) * environment.count
  const fixedEpsilons = () => ladder(totalEnvironments, settings.actorSeed, hyperparameters, environment.team?.agents)
  const sharedEpsilons = threads === null ? undefined : new SharedArrayBuffer(totalEnvironments * Float64Array.BYTES_PER_ELEMENT)
  const epsilons = sharedEpsilons === undefined ? new Float64Array(totalEnvironments) : new Float64Array(sharedEpsilons)
  epsilons.set(fixedEpsilons())
  return { epsilons, fixedEpsilons, sharedEpsilons }
}

/** With `normaliseBatches`, the replay buffer holds raw observations and rewards, which are normalised when a batch is drawn. */
function createBatchScaling(settings: LearnerSettings, { gamma, nStep, normaliseBatches }: Hyperparameters, environment: TrainingVector) {
  const gammaInBuffer = storedGamma(gamma, settings, nStep)
  const scaling = normaliseBatches ? deferScaling(environment, settings) : null
  const rewardUnits = new RewardUnits(normaliseBatches ? environment : { ...environment, scaleRewards: null }, gammaInBuffer, nStep)
  rewardUnits.gamma = gamma
  return { scaling, rewardUnits, gammaInBuffer }
}

/**
 * Whether no wrapper scales stored values by running statistics, so that transitions mean the same whichever thread or peer collected them.
 */
function storesUnnormalised({ normaliseBatches }: Hyperparameters, wrappers: LearnerSettings['wrappers']): boolean {
  return wrappers.every(({ id, options }) =>
    id === 'normaliseRewards' ? normaliseBatches && options.deferred === true : id !== 'normaliseObservations' || normaliseBatches,
  )
}
