/**
 * What the algorithms with a replay buffer have in common. The actors' rollouts go into the buffer, and after `learningStarts` every
 * environment step earns `updatesPerStep` updates. A subclass makes an update from each batch that is drawn.
 */

import type { Arena, EngineNetwork } from '../../engines/engine.ts'
import { GrapevineError } from '../../util/errors.ts'
import { type SeededRandom, seededRandom } from '../../util/random.ts'
import type { Episodes } from '../collect/episodes.ts'
import type { ExperienceSource } from '../collect/experience.ts'
import type { Overlap } from '../collect/lagging-actor.ts'
import type { TrainingVector } from '../collect/lanes.ts'
import { MAX_UPDATES_DUE } from '../limits.ts'
import { CentredValues } from '../networks/centred-values.ts'
import { type Actions, prefix } from '../networks/heads/head.ts'
import { type GoalSource, goalSource } from '../replay/goal-source.ts'
import { PrioritisedReplay, type ReplayBatch } from '../replay/replay.ts'
import { ReplayFeed, type ReplayFeedOptions } from '../replay/replay-feed.ts'
import { replaySharing } from '../sharing/shared-replay.ts'
import { type PlainFormat, shapeOf } from '../sharing/transitions.ts'
import { randomField, type StateFields } from '../state.ts'
import type { Algorithm, AlgorithmContext } from './algorithm.ts'
import { DemonstratedRows } from './demonstrated-rows.ts'
import type { OFF_POLICY, ValuesOf } from './rules.ts'
import type { Iteration, UpdateStep } from './update.ts'

interface Parts extends Omit<ReplayFeedOptions, 'replay'> {
  readonly environment: TrainingVector
  readonly network: EngineNetwork
  readonly source: ExperienceSource
  readonly format: PlainFormat
  readonly batch: ReplayBatch<Actions>
  /** Exponent of the priorities; 0 for uniform replay. */
  readonly alpha: number
  /** The names of the biases that are added to every Q value. */
  readonly biases: readonly string[]
}

export abstract class OffPolicy<Settings extends ValuesOf<typeof OFF_POLICY>> implements Algorithm {
  readonly network: EngineNetwork
  readonly parameters: Arena
  readonly target: Arena
  readonly update: UpdateStep
  readonly episodes: Episodes
  readonly sharing: ReturnType<typeof replaySharing>
  protected readonly settings: Settings
  protected readonly gradient: Arena
  protected readonly demonstrated: DemonstratedRows | null
  protected readonly draws: SeededRandom
  /** Updates taken so far. */
  protected updates = 0
  readonly #source: ExperienceSource
  readonly #overlap: Overlap
  readonly #goals: GoalSource | undefined
  readonly #replay: PrioritisedReplay
  /** The rows of the batch that come from replay buffers, as opposed to demonstrations. */
  readonly #replayed: ReplayBatch<Actions>
  readonly #feed: ReplayFeed
  readonly #centred: CentredValues | null
  readonly #values: TrainingVector['values']
  /** The updates that the collected steps call for (`updatesPerStep`) and that have not been made yet. */
  #due = 0
  /** The updates that other peers' steps have called for since this peer's last rollout. */
  #dueFromOthers = 0
  /** The step count at which the replay buffer began to fill. Other peers' steps lower it, so that they count towards `learningStarts`. */
  #emptyAtSteps = 0
  #badRewards = 0

  constructor({ settings, makeUpdateStep, overlap }: AlgorithmContext, own: Settings, parts: Parts) {
    const { network, format, batch, alpha, rows, nStep, gamma, units } = parts
    this.settings = own
    this.network = network
    this.parameters = network.allocate()
    this.target = network.allocate()
    this.gradient = network.allocate()
    this.update = makeUpdateStep(network, this.parameters)
    this.episodes = parts.episodes
    this.draws = seededRandom(settings.actorSeed, 'replay')
    this.#source = parts.source
    this.#overlap = overlap
    this.#goals = goalSource(settings, parts.environment, { rows, nStep, gamma })
    const capacity = requireCapacity(settings.algorithm.id, own.replayCapacity, rows, nStep)
    const [space, { observationBytes }] = [parts.environment.observationSpace, settings.algorithm]
    this.#replay = new PrioritisedReplay({ ...shapeOf(format, space), observationBytes, capacity, alpha, hindsight: this.#goals })
    this.#feed = new ReplayFeed({ ...parts, replay: this.#replay })
    this.#values = parts.environment.values
    this.#centred = own.centreValues ? CentredValues.of(network, parts.biases) : null
    this.demonstrated = DemonstratedRows.of(settings, batch, { ...own, nStep, gamma, countsSteps: units?.countsSteps === true })
    this.#replayed = this.demonstrated?.rest ?? batch
    const share = settings.experienceShare ?? 0
    const stored = { format, space, observationBytes, nStep }
    this.sharing = replaySharing({ share, ...stored, alpha, own: this.#replay, batch: this.#replayed, open: unfinished(rows, nStep) })
  }

  abstract iterate(steps: number, rateFactor: number): Iteration

  /** Whether the actions before the first update are random. */
  protected abstract startsRandomly(): boolean

  get actors(): ExperienceSource['faults'] {
    return this.#source.faults
  }

  get goalWarning(): Algorithm['goalWarning'] {
    return this.#replay.hindsight?.realSteps.warning
  }

  /**
   * Takes rollouts until an update is due, or just one rollout before `learningStarts`. Returns false if no update is due, including when
   * no rollout arrives in time.
   */
  protected collect(): boolean {
    const { parameters, episodes, update } = this
    const { learningStarts, updatesPerStep } = this.settings
    const [source, replay, overlap] = [this.#source, this.#replay, this.#overlap]
    // The updates for other peers' steps become due only with this peer's next rollout. Otherwise a peer that is busy updating would stop
    // collecting.
    const othersSteps = this.sharing?.heard() ?? 0
    update.iteration.othersSteps = othersSteps
    this.#emptyAtSteps -= othersSteps
    this.#dueFromOthers = Math.min(this.#dueFromOthers + othersSteps * updatesPerStep, MAX_UPDATES_DUE)
    while (this.#due < 1) {
      source.publish(parameters, this.updates)
      const experience = source.take()
      if (experience === null) break
      this.#feed.take(experience, this.updates === 0)
      source.release()
      if (episodes.steps - this.#emptyAtSteps < learningStarts || !replay.ready) break
      this.#due += experience.rewards.length * updatesPerStep + this.#dueFromOthers
      this.#dueFromOthers = 0
    }
    if (this.#hadBadReward()) update.skip('reward')
    if (this.#due < 1) return false
    this.#due--
    // The episodes with random actions before the first update say nothing about the policy, so they are dropped from the mean return.
    if (this.updates === 0 && this.startsRandomly()) episodes.restart(0)
    if (overlap.isParallel && overlap.needsMore()) source.keepUp?.()
    return true
  }

  /** Fills the batch. `beta` is the exponent of the importance weights. */
  protected sample(beta: number): void {
    if (this.sharing === null) this.#replay.sample(this.draws, beta, this.#replayed)
    else this.sharing.sample(this.draws, beta)
    this.demonstrated?.sample(this.draws)
  }

  /** Counts an update that was made towards `targets`, whose discounts were `discounts`. */
  protected countUpdate(targets: Float32Array, discounts: Float32Array): void {
    this.updates++
    // Without the wrapper normaliseValues, nothing counts terminations, so they are assumed.
    this.#centred?.follow(targets, discounts, this.#values?.hasTerminated ?? true, this.parameters, this.target)
  }

  /** Updates the replay priorities from the batch's TD errors. */
  protected prioritise(tdErrors: Float32Array): void {
    const { slots } = this.#replayed
    const errors = prefix(tdErrors, slots.length)
    if (this.sharing === null) this.#replay.update(slots, errors)
    else this.sharing.update(errors)
  }

  mixed(delta: Float32Array): void {
    this.#centred?.followMix(delta, this.target)
  }

  statistics(): Record<string, number> {
    const slots = this.sharing?.ownSlots ?? this.#replayed.slots
    const statistics = { 'replay/size': this.#replay.size, 'replay/sample_age': this.updates === 0 ? 0 : this.#replay.meanAge(slots) }
    this.#source.describe(statistics)
    this.sharing?.describe(statistics)
    return statistics
  }

  dispose(): void {
    this.#source.stop()
    this.#goals?.close()
    this.network.dispose()
  }

  /** Whether any reward since the last call was not finite. */
  #hadBadReward(): boolean {
    const before = this.#badRewards
    const { refused, hindsight } = this.#replay
    this.#badRewards = this.#feed.badRewards + refused + (hindsight?.badRewards ?? 0)
    return this.#badRewards > before
  }

  /** Saves or restores the counters. The replay buffer is saved if `savesReplay` is true, and restored if it was saved. */
  state(fields: StateFields, savesReplay: boolean): void {
    const [source, replay, { episodes, draws }] = [this.#source, this.#replay, this]
    const withReplay = fields.restoring ? fields.has('replay/counters') : savesReplay
    fields.numbers(
      'counters',
      () => [this.#due, this.updates, this.#emptyAtSteps],
      ([due, updates, emptyAtSteps]) => {
        // Whole updates that were due cannot be made from an empty buffer.
        this.#due = withReplay ? due! : due! % 1
        this.updates = updates!
        this.#emptyAtSteps = withReplay ? emptyAtSteps! : episodes.steps
      },
    )
    randomField(fields, 'draws', draws)
    this.#centred?.state(fields)
    replay.hindsight?.realSteps.findingsState(fields)
    if (withReplay) replay.state(fields.under('replay'))
    if (source.state(fields)) {
      if (withReplay) this.#feed.state(fields.under('open'))
      episodes.runningState(fields)
    }
    if (fields.restoring) this.#hadBadReward()
  }
}

/**
 * The most stored observations that may not yet be complete transitions: n + 1 per environment, and as many final observations if all its
 * episodes are short.
 */
function unfinished(environments: number, n: number): number {
  return 2 * environments * (n + 1)
}

/** Returns `capacity`. Throws `hyperparameter` if it cannot hold the `unfinished` observations. */
function requireCapacity(algorithm: string, capacity: number, environments: number, n: number): number {
  const least = unfinished(environments, n)
  if (capacity >= least) return capacity
  throw new GrapevineError(
    'hyperparameter',
    'local',
    `The hyperparameter replayCapacity of ${algorithm} must be at least ${least} for ${environments} environments${n === 1 ? '' : ` and nStep ${n}`}, not ${capacity}.`,
    { capacity, least },
  )
}
