/**
 * Soft actor-critic [Haarnoja et al. 2018, arXiv 1812.05905] with twin critics, a learned temperature (entropy coefficient), a
 * tanh-squashed Gaussian actor and a uniform replay buffer. The network needs the outputs `mean` and `logStd` [a], and critics with `q1`,
 * `q2` and `logTemperature`.
 *
 * The critics, the temperature and, every `actorPeriod` updates, the actor are updated in one optimiser step, all from the parameters
 * before that step. So they share one optimiser and one parameter vector. An update whose loss or gradient is not finite is skipped and
 * reported. A transition whose reward is not finite is dropped, and reported as "reward".
 */

import type { Critics, EngineNetwork } from '../../../engines/engine.ts'
import type { BoxSpace } from '../../../envs/contract/types.ts'
import type { Scaling } from '../../../envs/wrappers/layer.ts'
import { exp } from '../../../util/maths.ts'
import { seededRandom } from '../../../util/random.ts'
import { Collector, experienceShape } from '../../collect/collector.ts'
import { CorrelatedNoise } from '../../collect/correlated-noise.ts'
import { Episodes } from '../../collect/episodes.ts'
import { InlineActors } from '../../collect/inline-actors.ts'
import { squashedPolicy } from '../../collect/squashed-policy.ts'
import { actorLoss, criticLoss, softTargets, temperatureGradient } from '../../maths/sac-losses.ts'
import { drawNoise, squashedGradient, squashedSample } from '../../maths/squashed-samples.ts'
import { CriticStatistics } from '../../networks/critic-statistics.ts'
import { requireBounds, requireCritics } from '../../networks/networks.ts'
import { type ReplayBatch, replayBatch } from '../../replay/replay.ts'
import { deferScaling, RewardUnits, storedGamma } from '../../replay/units.ts'
import type { StateFields } from '../../state.ts'
import type { AlgorithmContext } from '../algorithm.ts'
import { warmedGamma } from '../gamma-warmup.ts'
import { OffPolicy } from '../off-policy.ts'
import { withDefaults } from '../rules.ts'
import type { Iteration } from '../update.ts'
import { BatchFeatures } from './features.ts'
import { HYPERPARAMETERS, type Hyperparameters } from './hyperparameters.ts'
import { RangeUnits } from './range-units.ts'
import { SHIFTED_SHARE, shiftImages } from './shifts.ts'

const CRITICS = ['q1', 'q2'] as const

/**
 * Gamma's warm-up begins at a horizon of this `share` of the mean episode length, and of at least `leastSteps`. With a shorter one, a
 * policy takes gains that spoil the rest of its episode: HalfCheetah lunges, falls on its back, and learns to crawl there.
 */
const FIRST_HORIZON = { share: 1 / 3, leastSteps: 25 }

export class SAC extends OffPolicy<Hyperparameters> {
  /** Normalises the replay buffer's raw observations when a batch is drawn. Null if observations are not normalised. */
  readonly #scaling: Scaling | null
  readonly #space: BoxSpace
  readonly #units: RewardUnits
  readonly #horizonSteps: number
  readonly #critics: Critics
  /** The actor's layers after the shared encoder, or the whole actor if there is no such encoder. */
  readonly #actor: Pick<EngineNetwork, 'forward' | 'output' | 'outputGradient' | 'backward'>
  /** Null without a shared encoder. */
  readonly #features: BatchFeatures | null
  /** Null if the actions' whole bounds are useful. */
  readonly #range: RangeUnits | null
  readonly #criticStatistics: CriticStatistics
  readonly #nextQ1: Float32Array
  readonly #nextQ2: Float32Array
  readonly #batch: ReplayBatch<Float32Array>
  /** The batch's observations followed by its next observations [2 n, d], placed where actor and critics read them without a copy. */
  readonly #bothObservations: Float32Array
  /** The policy's noise for a batch [n, a]. `#acted` holds the resulting actions [n, a], and `#logProbs` their log-densities [n]. */
  readonly #noise: Float32Array
  readonly #acted: Float32Array
  readonly #logProbs: Float32Array
  readonly #targets: Float32Array
  readonly #last = { actorLoss: 0, criticLoss: 0, temperature: 0, logProb: 0 }

  constructor(context: AlgorithmContext) {
    const { settings, engine, makeEnvironments } = context
    const own = withDefaults(HYPERPARAMETERS, settings.algorithm.hyperparameters)
    const environment = makeEnvironments(own.environments)
    const scaling = deferScaling(environment, settings)
    const { actionSpace, observationSpace, count } = environment
    const width = requireBounds(actionSpace).low.length
    const observationSize = observationSpace.low.length
    const rows = own.batchSize
    const gamma = storedGamma(own.gamma, settings, 1)
    const network = engine.build(settings.network, Math.max(2 * rows, count))
    const critics = requireCritics(network, observationSize, width)
    const episodes = new Episodes(count, settings.threshold)
    const random = seededRandom(settings.actorSeed, 'actions')
    const noise = CorrelatedNoise.of(own, environment)
    const collector = new Collector({ environment, network, random, noise, seed: settings.actorSeed }, (options) =>
      squashedPolicy(options, () => this.startsRandomly()),
    )
    const source = new InlineActors(collector, experienceShape(environment, own.rolloutLength))
    const both = critics.inputs.subarray(0, 2 * rows * observationSize)
    const batch = {
      ...replayBatch(rows, 0),
      observations: both.subarray(0, rows * observationSize),
      nextObservations: both.subarray(rows * observationSize),
      actions: new Float32Array(rows * width),
    }
    const format = { kind: 'transitions', observationSize, actions: null, actionWidth: width } as const
    const biases = CRITICS.map((name) => `critics/${name}/bias`)
    super(context, own, { environment, network, source, episodes, format, batch, biases, alpha: 0, rows: count, nStep: 1, gamma })
    this.#scaling = scaling
    this.#space = observationSpace
    this.#units = new RewardUnits(environment, gamma, 1)
    this.#horizonSteps = settings.algorithm.horizonSteps
    this.#critics = critics
    this.#actor = network.encoder?.actor ?? network
    this.#features = network.encoder ? new BatchFeatures(network.encoder, batch) : null
    this.#range = settings.network.usefulRange ? new RangeUnits(network, settings.network.usefulRange) : null
    this.#criticStatistics = new CriticStatistics(critics)
    this.#bothObservations = both
    this.#batch = batch
    this.#noise = new Float32Array(rows * width)
    this.#acted = new Float32Array(rows * width)
    this.#logProbs = new Float32Array(rows)
    this.#nextQ1 = new Float32Array(rows)
    this.#nextQ2 = new Float32Array(rows)
    this.#targets = new Float32Array(rows)
  }

  /** Takes rollouts until an update is due, and makes that update. Before `learningStarts`, takes just one rollout. */
  iterate(steps: number, rateFactor: number): Iteration {
    const iteration = this.update.begin(steps, rateFactor)
    const { criticWarmupSteps, learningStarts } = this.settings
    this.#units.gamma = this.#gammaAfter(steps)
    if (this.collect()) this.#descend(criticWarmupSteps > 0 && steps < learningStarts + criticWarmupSteps)
    return iteration
  }

  protected startsRandomly(): boolean {
    return this.settings.criticWarmupSteps === 0 && this.#range === null && !this.update.cameTrained()
  }

  tune(hyperparameters: object): void {
    Object.assign(this.settings, hyperparameters)
  }

  override statistics(): Record<string, number> {
    const last = this.#last
    return {
      'train/actor_loss': last.actorLoss,
      'train/critic_loss': last.criticLoss,
      'train/ent_coef': last.temperature,
      'train/entropy_loss': last.logProb,
      'train/gamma': this.#units.gamma,
      ...this.update.statistics(),
      ...super.statistics(),
    }
  }

  override state(fields: StateFields, replay: boolean): void {
    super.state(fields, replay)
    this.#criticStatistics.state(fields)
  }

  /**
   * Gamma once the replica has learned from `steps` steps. Unlike the schedules' position, that count does not fall back when a run is
   * continued with a larger budget. The warm-up also ends with the schedules, so that a run with a time limit reaches the full horizon.
   */
  #gammaAfter(steps: number): number {
    const { gamma, gammaWarmupSteps } = this.settings
    if (gammaWarmupSteps === 0) return gamma
    const meanLength = this.episodes.steps / Math.max(1, this.episodes.finished)
    const firstHorizon = Math.max(FIRST_HORIZON.leastSteps, FIRST_HORIZON.share * meanLength)
    return warmedGamma(gamma, firstHorizon, Math.max(steps / gammaWarmupSteps, this.update.scheduleSteps / this.#horizonSteps))
  }

  /** Makes one update. With `criticsOnly`, the temperature and the actor, with the encoder that it acts by, get no gradient. */
  #descend(criticsOnly: boolean): void {
    const { network, parameters, target, update } = this
    const { actorPeriod, targetShare, imageShift } = this.settings
    const last = this.#last
    this.sample(0)
    this.#scaling?.apply(this.#bothObservations)
    this.#units.apply(this.#batch.rewards, this.#batch.discounts)
    if (imageShift > 0 && update.scheduleSteps < SHIFTED_SHARE * this.#horizonSteps)
      shiftImages(this.#bothObservations, this.#space, imageShift, this.draws)
    this.#features?.encode(parameters)
    this.#criticsGradient(criticsOnly)
    if (!criticsOnly) this.#features?.backward(parameters, this.#critics, this.gradient)
    const withActor = !criticsOnly && update.optimiser.count % actorPeriod === 0
    if (withActor) this.#actorGradient()
    if (!update.accepts(last.criticLoss + (withActor ? last.actorLoss : 0)) || !update.apply(this.gradient)) return
    network.follow(target, parameters, targetShare)
    this.#criticStatistics.track()
    this.countUpdate(this.#targets, this.#batch.discounts)
  }

  /**
   * Computes the gradient of the critics and the temperature. Critics with batch normalisation see (s, a) and (s', a') in one batch, so
   * that both get the same statistics.
   */
  #criticsGradient(holdsTemperature: boolean): void {
    const { observations, actions, rewards, discounts, nextObservations } = this.#batch
    const critics = this.#critics
    const last = this.#last
    const rows = rewards.length
    const joint = critics.normalisesBatches
    const inputs = joint ? this.#bothObservations : observations
    const batch = joint ? 2 * rows : rows
    const next = batch - rows

    this.#act(nextObservations)
    if (joint) this.#give(actions)
    this.#give(this.#acted, joint ? actions.length : 0)
    this.#features?.give(critics, joint ? inputs : nextObservations)
    critics.forward(this.target, joint ? inputs : nextObservations, batch)
    this.#nextQ1.set(critics.output('q1').subarray(next))
    this.#nextQ2.set(critics.output('q2').subarray(next))

    if (!joint) this.#give(actions)
    if (!joint) this.#features?.give(critics, observations)
    critics.forward(this.parameters, inputs, batch)
    last.temperature = exp(critics.output('logTemperature')[0]!)
    last.criticLoss = 0
    softTargets(rewards, discounts, this.#nextQ1, this.#nextQ2, this.#logProbs, last.temperature, this.#targets)
    for (const name of CRITICS) {
      const dQ = critics.outputGradient(name).fill(0, rows)
      last.criticLoss += criticLoss(critics.output(name).subarray(0, rows), this.#targets, dQ.subarray(0, rows))
    }
    const targetEntropy = this.settings.targetEntropy ?? this.settings.entropyPerAction * (actions.length / rows)
    const temperatureSlope = temperatureGradient(this.#logProbs, targetEntropy)
    critics.outputGradient('logTemperature')[0] = holdsTemperature ? 0 : temperatureSlope
    critics.backward(this.parameters, inputs, batch, this.gradient)
    last.logProb = -temperatureSlope - targetEntropy
  }

  /** Computes the actor's gradient. It must run after `#criticsGradient`, whose batch statistics it reuses. */
  #actorGradient(): void {
    const { parameters } = this
    const actor = this.#actor
    const { observations } = this.#batch
    const critics = this.#critics
    const rows = this.#logProbs.length
    const { temperature } = this.#last
    const position = { scheduleSteps: this.update.scheduleSteps, updates: this.updates }
    if (this.demonstrated?.sampleForActor(this.draws, this.#scaling, position)) this.#features?.encodeObservations(parameters)
    this.#act(observations)
    this.#give(this.#acted)
    this.#features?.give(critics, observations)
    critics.forwardHeld(parameters, observations, rows)
    const [dQ1, dQ2] = [critics.outputGradient('q1'), critics.outputGradient('q2')]
    this.#last.actorLoss = actorLoss(critics.output('q1'), critics.output('q2'), this.#logProbs, temperature, dQ1, dQ2)
    const dActions = critics.actionGradient(parameters, rows)
    this.#range?.fromCritics(dActions)
    const [dMean, dLogStd] = [actor.outputGradient('mean'), actor.outputGradient('logStd')]
    squashedGradient(actor.output('mean'), actor.output('logStd'), this.#noise, dActions, temperature / rows, dMean, dLogStd)
    this.demonstrated?.imitateActions(actor.output('mean'), dActions, dMean, position)
    actor.backward(parameters, observations, rows, this.gradient)
  }

  /** Writes `actions` into the critics' input, from the index `at` on. */
  #give(actions: Float32Array, at = 0): void {
    this.#critics.actions.set(actions, at)
    this.#range?.forCritics(this.#critics.actions.subarray(at, at + actions.length))
  }

  /** Samples one action per observation into `#acted`, with its log-density in `#logProbs`. */
  #act(observations: Float32Array): void {
    const actor = this.#actor
    this.#features?.give(this.network.encoder!.actor, observations)
    actor.forward(this.parameters, observations, this.#logProbs.length)
    drawNoise(this.draws, this.#noise)
    squashedSample(actor.output('mean'), actor.output('logStd'), this.#noise, this.#acted, this.#logProbs)
    if (this.#range) for (let i = 0; i < this.#logProbs.length; i++) this.#logProbs[i]! += this.#range.logDensity
  }
}
