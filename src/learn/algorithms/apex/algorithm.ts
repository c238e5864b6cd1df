/**
 * Ape-X DQN [Horgan et al. 2018, arXiv 1803.00933]: n-step double dueling Q-learning from prioritised replay. Each environment has its own
 * epsilon, and the actors' Q values give new transitions their initial priorities. The network needs the outputs `value` and `advantage`,
 * and actions must be discrete.
 *
 * Reported returns are those of the third of the environments with the lowest epsilons, or of all environments with DQN's epsilon schedule.
 * An update whose loss or gradient is not finite is skipped and reported. A transition whose reward is not finite is dropped, and reported
 * as "reward".
 */

import { type Arena, copyArena, type EngineNetwork } from '../../../engines/engine.ts'
import type { Scaling } from '../../../envs/wrappers/layer.ts'
import type { Progress } from '../../../ports/learner.ts'
import type { LearnerSettings } from '../../../ports/learner-settings.ts'
import { meanOf } from '../../../util/numbers.ts'
import { type SeededRandom, seededRandom } from '../../../util/random.ts'
import { requireNoMoments, requireShared } from '../../collect/actors.ts'
import { Collector, experienceShape } from '../../collect/collector.ts'
import { Episodes } from '../../collect/episodes.ts'
import { epsilonGreedyPolicy } from '../../collect/epsilon-greedy-policy.ts'
import type { ExperienceSource } from '../../collect/experience.ts'
import { InlineActors } from '../../collect/inline-actors.ts'
import { ThreadedActors } from '../../collect/threaded-actors.ts'
import { THREAD_ROLLOUT_STEPS } from '../../limits.ts'
import { ladder, lowestThird, scheduledEpsilon } from '../../maths/epsilon.ts'
import { forbid, maskSize } from '../../maths/masks.ts'
import { doubleQTargets, duelingGradient, duelingValues, qLearningLoss } from '../../maths/q-losses.ts'
import { type Actions, prefix } from '../../networks/heads/head.ts'
import { requireDiscrete } from '../../networks/networks.ts'
import { requireOutput } from '../../networks/policy-head.ts'
import { type GoalSource, goalSource } from '../../replay/goal-source.ts'
import { Intake, requireCapacity, unfinished } from '../../replay/intake.ts'
import { PrioritisedReplay, type ReplayBatch, replayBatch } from '../../replay/replay.ts'
import { deferScaling, RewardUnits, storedGamma } from '../../replay/units.ts'
import { replaySharing } from '../../sharing/shared-replay.ts'
import { requireSharedScale } from '../../sharing/sharing.ts'
import type { StateFields } from '../../state.ts'
import type { Algorithm, AlgorithmContext } from '../algorithm.ts'
import { DemonstratedRows } from '../demonstrated-rows.ts'
import { withDefaults } from '../rules.ts'
import type { Iteration, UpdateStep } from '../update.ts'
import { HYPERPARAMETERS, type Hyperparameters } from './hyperparameters.ts'

export class ApeX implements Algorithm {
  readonly network: EngineNetwork
  readonly parameters: Arena
  readonly target: Arena
  readonly update: UpdateStep
  readonly episodes: Episodes
  readonly #settings: Hyperparameters
  /** Normalises the replay buffer's raw observations when a batch is drawn. Null if they are learned from unchanged. */
  readonly #scaling: Scaling | null
  readonly #units: RewardUnits
  readonly #gradient: Arena
  readonly #goals: GoalSource | undefined
  readonly #replay: PrioritisedReplay
  readonly sharing: ReturnType<typeof replaySharing>
  readonly #draws: SeededRandom
  readonly #source: ExperienceSource
  readonly #intake: Intake
  readonly #demonstrated: DemonstratedRows | null
  /** The rows of the batch that come from replay buffers, as opposed to demonstrations. */
  readonly #replayed: ReplayBatch<Actions>
  /**
   * The current epsilon of each environment. `#ladder` computes Ape-X's fixed epsilons from the hyperparameters; DQN's schedule, if it is
   * set, overwrites them.
   */
  readonly #epsilons: Float64Array
  readonly #ladder: () => Float64Array
  readonly #horizonSteps: number
  readonly #batch: ReplayBatch
  readonly #q: Float32Array
  readonly #nextQ: Float32Array
  readonly #targetQ: Float32Array
  readonly #dQ: Float32Array
  readonly #targets: Float32Array
  readonly #tdErrors: Float32Array
  #loss = 0

  constructor({ settings, engine, threads, makeEnvironments, makeUpdateStep, warn, overlap }: AlgorithmContext) {
    const own = withDefaults(HYPERPARAMETERS, settings.algorithm.hyperparameters)
    const environment = makeEnvironments(own.environments)
    const { actionSpace, observationSpace, count } = environment
    const actions = requireDiscrete(actionSpace)
    const observationSize = observationSpace.low.length
    const flags = maskSize(environment)
    const rows = own.batchSize
    const all = (threads?.count ?? 1) * count
    this.#ladder = () => ladder(all, settings.actorSeed, own, environment.team?.agents)
    this.#horizonSteps = settings.algorithm.horizonSteps
    // Actor threads read their epsilons from here.
    const exploration = threads === null ? undefined : new SharedArrayBuffer(all * Float64Array.BYTES_PER_ELEMENT)
    const epsilons = exploration === undefined ? new Float64Array(all) : new Float64Array(exploration)
    epsilons.set(this.#ladder())
    const steps = threads === null ? own.rolloutLength : Math.max(own.rolloutLength, THREAD_ROLLOUT_STEPS)
    const shape = { ...experienceShape(environment, steps), qValues: true }
    this.#settings = own
    const gamma = storedGamma(own.gamma, settings, own.nStep)
    this.#scaling = own.normaliseBatches ? deferScaling(environment, settings) : null
    const units = new RewardUnits(own.normaliseBatches ? environment : { ...environment, scaleRewards: null }, gamma, own.nStep)
    units.gamma = own.gamma
    this.#units = units
    const storesRaw = isStoredRaw(own, settings.wrappers)
    this.#goals = goalSource(settings, environment, { rows: all, nStep: own.nStep, gamma })
    this.#replay = new PrioritisedReplay({
      capacity: requireCapacity('apex', own.replayCapacity, all, own.nStep),
      observationSize,
      bytes: own.byteObservations,
      hindsight: this.#goals,
      maskSize: flags,
      alpha: own.priorityExponent,
    })
    if (threads === null) {
      this.network = engine.build(settings.network, Math.max(rows, count))
      const random = seededRandom(settings.actorSeed, 'actions')
      const acting = { environment, network: this.network, random, seed: settings.actorSeed }
      const collector = new Collector(acting, (options) => epsilonGreedyPolicy(options, epsilons))
      this.#source = new InlineActors(collector, shape)
    } else {
      // This instance was needed only for its spaces and wrappers. The threads create their own environments.
      environment.close()
      if (!storesRaw) requireNoMoments(environment.moments)
      const shared = requireShared(engine)
      const network = shared.build(settings.network, rows)
      this.network = network
      this.#source = new ThreadedActors(threads, settings, shared.memory, network, shape, {
        exploration,
        moments: environment.moments,
        warn,
      })
    }
    requireOutput(this.network, 'value', 1)
    requireOutput(this.network, 'advantage', actions)
    this.parameters = this.network.allocate()
    this.target = this.network.allocate()
    this.#gradient = this.network.allocate()
    this.update = makeUpdateStep(this.network, this.parameters)
    this.#epsilons = epsilons
    const isScheduled = this.#followSchedule(0)
    this.episodes = new Episodes(all, settings.threshold, isScheduled ? null : lowestThird(epsilons))
    const draws = seededRandom(settings.actorSeed, 'replay')
    this.#draws = draws
    this.#intake = new Intake({
      ...own,
      source: this.#source,
      overlap,
      replay: this.#replay,
      episodes: this.episodes,
      draws,
      rows: all,
      gamma,
      units,
    })
    const batch = replayBatch(rows, observationSize, flags)
    this.#batch = batch
    this.#demonstrated = DemonstratedRows.of(settings, batch, { ...own, gamma, countsSteps: units.countsSteps })
    this.#replayed = this.#demonstrated?.rest ?? batch
    if (settings.experienceShare && !storesRaw) requireSharedScale(environment.moments)
    this.sharing = replaySharing({
      share: settings.experienceShare ?? 0,
      format: {
        kind: 'transitions',
        observationSize,
        bytes: own.byteObservations,
        actions,
        ...(environment.actionMasks && { masked: true }),
      },
      alpha: own.priorityExponent,
      own: this.#replay,
      batch: this.#replayed,
      open: unfinished(all, own.nStep),
    })
    this.#q = new Float32Array(rows * actions)
    this.#nextQ = new Float32Array(rows * actions)
    this.#targetQ = new Float32Array(rows * actions)
    this.#dQ = new Float32Array(rows * actions)
    this.#targets = new Float32Array(rows)
    this.#tdErrors = new Float32Array(rows)
  }

  get actors(): Progress['actors'] {
    return this.#source.faults
  }

  /**
   * Takes rollouts until an update is due, and makes that update. Before `learningStarts`, takes just one rollout. May return without
   * either if no rollout arrives in time.
   */
  iterate(steps: number, rateFactor: number): Iteration {
    const iteration = this.update.begin(steps, rateFactor)
    this.#followSchedule(this.update.scheduleSteps)
    iteration.othersSteps = this.sharing?.heard() ?? 0
    this.#intake.pay(iteration.othersSteps)
    const isDue = this.#intake.collect(this.parameters)
    if (this.#intake.hadBadReward()) this.update.skip('reward')
    if (isDue) this.#descend()
    return iteration
  }

  tune(hyperparameters: object): void {
    this.#intake.tune(Object.assign(this.#settings, hyperparameters))
    this.#units.gamma = this.#settings.gamma
    this.#epsilons.set(this.#ladder())
  }

  get goalWarning(): Algorithm['goalWarning'] {
    return this.#replay.hindsight?.realSteps.warning
  }

  statistics(): Record<string, number> {
    const slots = this.sharing?.ownSlots ?? this.#replayed.slots
    const statistics: Record<string, number> = {
      'train/loss': this.#loss,
      'losses/q_values': meanOf(this.#q),
      'train/td_error': meanOf(this.#tdErrors.map(Math.abs)),
      ...this.update.statistics(),
      'rollout/exploration_rate': meanOf(this.#epsilons),
      'replay/size': this.#replay.size,
      'replay/sample_age': this.#intake.updates === 0 ? 0 : this.#replay.meanAge(slots),
    }
    this.#source.describe(statistics)
    this.sharing?.describe(statistics)
    return statistics
  }

  state(fields: StateFields, replay: boolean): void {
    this.#intake.state(fields, replay)
  }

  dispose(): void {
    this.#source.stop()
    this.#goals?.close()
    this.network.dispose()
  }

  /** Sets all epsilons from the schedule. Returns false if the run has no epsilon schedule. */
  #followSchedule(steps: number): boolean {
    const epsilon = scheduledEpsilon(this.#settings, steps, this.#horizonSteps)
    if (epsilon !== null) this.#epsilons.fill(epsilon)
    return epsilon !== null
  }

  #descend(): void {
    const { network, parameters } = this
    const { batchSize: rows, importanceExponent, huberThreshold, targetPeriod } = this.#settings
    const { observations, actions, rewards, discounts, nextObservations, nextMasks = null, weights } = this.#batch

    if (this.sharing === null) this.#replay.sample(this.#draws, importanceExponent, this.#replayed)
    else this.sharing.sample(this.#draws, importanceExponent)
    this.#demonstrated?.sample(this.#draws)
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
      this.#demonstrated?.imitateChoices(this.#q, this.#tdErrors, this.#dQ, this.update.scheduleSteps)
      duelingGradient(this.#dQ, network.outputGradient('value'), network.outputGradient('advantage'))
      network.backward(parameters, observations, rows, this.#gradient)
      this.update.apply(this.#gradient)
    }
    const isTaken = this.update.iteration.updates > 0
    if (!isTaken) this.#forgetAbsurd()
    this.#prioritise()
    if (isTaken && ++this.#intake.updates % targetPeriod === 0) copyArena(this.target, parameters)
  }

  /**
   * Called after a skipped update. Zeroes the TD errors whose square overflows, so that their transitions are hardly drawn again and one
   * huge reward cannot end the run.
   */
  #forgetAbsurd(): void {
    const errors = this.#tdErrors
    for (let i = 0; i < errors.length; i++) if (!Number.isFinite(Math.fround(errors[i]! * errors[i]!))) errors[i] = 0
  }

  /** Updates the replay priorities from the batch's TD errors. */
  #prioritise(): void {
    const { slots } = this.#replayed
    const errors = prefix(this.#tdErrors, slots.length)
    if (this.sharing === null) this.#replay.update(slots, errors)
    else this.sharing.update(errors)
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
