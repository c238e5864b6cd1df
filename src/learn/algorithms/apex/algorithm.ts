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
  readonly #units: RewardUnits
  /**
   * The current epsilon of each environment. `#ladder` computes Ape-X's fixed epsilons from the hyperparameters; DQN's schedule, if it is
   * set, overwrites them.
   */
  readonly #epsilons: Float64Array
  readonly #ladder: () => Float64Array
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
    const own = withDefaults(HYPERPARAMETERS, settings.algorithm.hyperparameters)
    const environment = makeEnvironments(own.environments)
    const { actionSpace, observationSpace, count } = environment
    const actions = requireDiscrete(actionSpace)
    const observationSize = observationSpace.low.length
    const rows = own.batchSize
    const all = (threads?.count ?? 1) * count
    const fixedEpsilons = () => ladder(all, settings.actorSeed, own, environment.team?.agents)
    const { horizonSteps } = settings.algorithm
    // Actor threads read their epsilons from here.
    const exploration = threads === null ? undefined : new SharedArrayBuffer(all * Float64Array.BYTES_PER_ELEMENT)
    const epsilons = exploration === undefined ? new Float64Array(all) : new Float64Array(exploration)
    epsilons.set(fixedEpsilons())
    const gamma = storedGamma(own.gamma, settings, own.nStep)
    const scaling = own.normaliseBatches ? deferScaling(environment, settings) : null
    const units = new RewardUnits(own.normaliseBatches ? environment : { ...environment, scaleRewards: null }, gamma, own.nStep)
    units.gamma = own.gamma
    const storesRaw = isStoredRaw(own, settings.wrappers)
    const acting = { environment, rows, exploration, storesRaw }
    const { network, source } = createActors(context, plan(settings, epsilons, threads !== null), acting)
    requireOutput(network, 'value', 1)
    requireOutput(network, 'advantage', actions)
    const episodes = new Episodes(all, settings.threshold, scheduledEpsilon(own, 0, horizonSteps) === null ? lowestThird(epsilons) : null)
    const batch = replayBatch(rows, observationSize, maskSize(environment))
    const { byteObservations: bytes, priorityExponent: alpha, nStep, greedyReturns } = own
    const format = {
      kind: 'transitions',
      observationSize,
      bytes,
      actions,
      ...(environment.actionMasks && { masked: true as const }),
    } as const
    const returns = { nStep, gamma, greedyReturns, units }
    super(context, own, { environment, network, source, episodes, format, batch, biases: ['value/bias'], alpha, rows: all, ...returns })
    if (settings.experienceShare && !storesRaw) requireSharedScale(environment.moments)
    this.#scaling = scaling
    this.#units = units
    this.#ladder = fixedEpsilons
    this.#isPretrained = settings.algorithm.pretrained === true
    this.#horizonSteps = horizonSteps
    this.#epsilons = epsilons
    this.#followSchedule(0)
    this.#batch = batch
    this.#q = new Float32Array(rows * actions)
    this.#nextQ = new Float32Array(rows * actions)
    this.#targetQ = new Float32Array(rows * actions)
    this.#dQ = new Float32Array(rows * actions)
    this.#targets = new Float32Array(rows)
    this.#tdErrors = new Float32Array(rows)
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
    this.#units.gamma = Object.assign(this.settings, hyperparameters).gamma
    this.#epsilons.set(this.#ladder())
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
    this.#units.apply(rewards, discounts)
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

/**
 * Whether no wrapper scales stored values by running statistics, so that transitions mean the same whichever thread or peer collected them.
 */
function isStoredRaw({ normaliseBatches }: Hyperparameters, wrappers: LearnerSettings['wrappers']): boolean {
  return wrappers.every(({ id, options }) =>
    id === 'normaliseRewards' ? normaliseBatches && options.deferred === true : id !== 'normaliseObservations' || normaliseBatches,
  )
}
