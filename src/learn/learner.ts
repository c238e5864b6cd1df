/**
 * The synchronous core of a learner: one algorithm on one replica (this peer's copy of the model), its counters, and the operations between
 * updates: copying the replica (snapshot), averaging it with others (mix), and replacing it by another peer's (adopt). The learner thread
 * and the simulator wrap it; it uses neither clocks nor messages. All parameter vectors here are in canonical order, which is the same for
 * every engine.
 */

import { createEngine } from '../engines/create.ts'
import type { Engine } from '../engines/engine.ts'
import { momentKinds } from '../engines/optimisers.ts'
import { infoStatistics } from '../envs/infos/metrics.ts'
import { takesTurns } from '../envs/registry.ts'
import { noMoments, type RunningMoments, withCount } from '../envs/wrappers/moments.ts'
import type { WrappedVector } from '../envs/wrappers/wrap.ts'
import type { SharedExperience } from '../ports/experience.ts'
import type { GroupDescription } from '../ports/group.ts'
import type { Division, LearnerDescription, OthersSteps, Progress, Transitions } from '../ports/learner.ts'
import type { Horizon, LearnerSettings } from '../ports/learner-settings.ts'
import type { LearnerState, MomentMix, Normaliser, Replica, SaveOptions } from '../ports/replica.ts'
import type { SearchAnswer, SearchCall } from '../ports/search.ts'
import { GrapevineError } from '../util/errors.ts'
import type { Algorithm } from './algorithms/algorithm.ts'
import { flatCopyScaleOf, recipeOf } from './algorithms/ppo/recipe-versions.ts'
import { algorithmNamed } from './algorithms/registry.ts'
import { type Iteration, UpdateStep } from './algorithms/update.ts'
import { type ActorThreads, NO_FAULTS } from './collect/actors.ts'
import { makeEnvironments, type StepWatch, watchedEnvironments } from './collect/environments.ts'
import type { TrainingVector } from './collect/lanes.ts'
import { Faults } from './faults.ts'
import type { SelfPlay } from './games/self-play.ts'
import { GroupMember } from './group-member.ts'
import { MAX_BAD_UPDATES } from './limits.ts'
import { runSizesOf } from './machine/run-sizes.ts'
import { openPosition, schedulePosition } from './maths/schedules.ts'
import { initialParameters } from './networks/initialise.ts'
import { mixMoments, readMoments } from './networks/moments.ts'
import { Population } from './search/population.ts'
import type { ShardLink } from './shards/link.ts'
import { shardSettings } from './shards/settings.ts'
import { Shard } from './shards/shard.ts'
import { requireSharing } from './sharing-support.ts'
import { Sizer } from './sizes/sizer.ts'
import {
  arenaField,
  normaliserFields,
  numberField,
  optimiserFields,
  type Room,
  RUN_TIME_FIELD,
  restoreFields,
  type StateFields,
  saveFields,
  withNewEpisodes,
} from './state.ts'

/** The caller's arrays into which a snapshot is written. */
export interface SnapshotTarget {
  readonly parameters: Float32Array
  readonly target: Float32Array | null
  /** The optimiser's moments, in the order of the learner's description. Absent if the caller does not need them. */
  readonly moments?: Float32Array | null
}

/** The field for the number of a shard's environments. It is saved only if that number is not the manifest's. */
const ENVIRONMENTS_FIELD = 'environmentCount'

export class LearnerCore {
  readonly description: LearnerDescription
  /** Whether the replica includes a target network. */
  readonly hasTarget: boolean
  /** The search candidates that take turns in this learner. Null unless the run is a search. */
  population: Population | null = null
  /** Null unless the environment is a game. */
  selfPlay: SelfPlay | null = null
  /** Null if the algorithm cannot average gradients. */
  readonly member: GroupMember | null
  readonly #algorithm: Algorithm
  readonly #normalisers: readonly RunningMoments[]
  readonly #untilSteps: number | null
  readonly #untilTotal: number
  readonly #horizon: Horizon
  readonly #deterministic: boolean
  readonly #sizer: Sizer
  /** The number of this shard's environments. */
  readonly #environments: number
  readonly #faults: Faults
  #updates = 0
  #badUpdates = 0
  #badInARow = 0
  /**
   * The replica's updates that this peer did not make, because it adopted the replica. `#adoptedSteps` is the same for steps, and also
   * counts other peers' steps that were learned from.
   */
  #adoptedVersion = 0
  #adoptedSteps = 0
  #others: OthersSteps = { sum: 0, lead: 0 }
  /**
   * `#totalSteps` after the last update, or null before the first. The step limit is checked against this value, so a running learner stops
   * only after an update.
   */
  #totalAtUpdate: number | null = null
  /** The run's elapsed time, as the peer last reported it. */
  #runMs = 0
  /** The share of the schedules' remainder that is skipped. The peer raises it to anneal early when learning has reached a plateau. */
  #shortened = 0
  #rateFactor = 1
  /** The statistics from the last `progress` call that fell between two updates. */
  #statistics: Record<string, number> = {}
  /** This peer's steps before the update in progress. */
  #stepsBefore = 0
  /** Whether a mix resets the optimiser's moments. */
  readonly #resetMoments: boolean

  /** `normalisers` are those of the environments' wrappers. `settings` are this shard's. */
  constructor(
    algorithm: Algorithm,
    engine: Engine,
    settings: LearnerSettings,
    normalisers: readonly RunningMoments[],
    faults: Faults,
    sizer: Sizer,
  ) {
    const { network, parameters, target } = algorithm
    this.#algorithm = algorithm
    this.#normalisers = normalisers
    this.#faults = faults
    this.#untilSteps = settings.untilSteps
    this.#untilTotal = settings.untilTotal ?? Number.POSITIVE_INFINITY
    this.#horizon = settings.algorithm
    this.#deterministic = settings.deterministic
    // In a search, each candidate has its own position in the schedules.
    if (settings.search === undefined) algorithm.update.countedSteps = () => this.#shortenedPosition
    sizer.position = () => [this.scheduleSteps, this.#shortenedPosition, this.steps]
    this.#sizer = sizer
    this.#environments = Number(settings.algorithm.hyperparameters.environments)
    this.hasTarget = target !== null
    this.#resetMoments = settings.moments === 'reset'
    const experience = algorithm.sharing?.format
    const moments = settings.moments === 'averaged' ? momentKinds(algorithm.update.optimiser.spec) : []
    const [ofCritic] = algorithm.critic?.normalisers ?? []
    this.description = {
      slices: network.slices,
      parameterCount: network.parameterCount,
      engine: engine.name,
      ...(engine.kernels && { kernels: engine.kernels }),
      ...(engine.fallback && { engineFallback: engine.fallback }),
      ...(settings.machine && { machine: settings.machine }),
      ...(moments.length === 0 ? {} : { moments }),
      ...(experience === undefined ? {} : { experience }),
      ...(ofCritic && { criticNormaliser: normalisers.indexOf(ofCritic) }),
      ...(algorithm.group && {
        group: timed({ ...algorithm.group.description, ...(algorithm.actor && { collectsAhead: true }) }, settings),
      }),
    }
    this.member = algorithm.group ? new GroupMember(algorithm, algorithm.group, normalisers, this, sizer) : null
    const scheme = settings.algorithm.hyperparameters.orthogonalInit === false ? 'uniform' : 'orthogonal'
    const flatCopyScale = flatCopyScaleOf(recipeOf(settings.algorithm.hyperparameters), settings.network)
    const initial = network.initial ?? initialParameters(settings.network, settings.weightsSeed, scheme, flatCopyScale)
    network.write(parameters, initial)
    if (target !== null) network.write(target, initial)
  }

  /** Optimiser steps of this peer. */
  get updates(): number {
    return this.#updates
  }

  /** Environment steps of this peer. */
  get steps(): number {
    return this.#algorithm.episodes.steps
  }

  /** Whether the step limit is reached, so that the learner pauses. */
  get exhausted(): boolean {
    if (this.member?.isIterating) return false
    return this.#settledTotal >= this.#untilTotal || (this.#untilSteps !== null && this.steps >= this.#untilSteps)
  }

  /** Whether the step limit allows another rollout after the steps that have been counted and `own` more. */
  needsMoreAfter(own: number): boolean {
    return this.#totalSteps + own < this.#untilTotal && this.steps + own < (this.#untilSteps ?? Number.POSITIVE_INFINITY)
  }

  get #settledTotal(): number {
    return this.#totalAtUpdate ?? this.scheduleSteps
  }

  /**
   * The steps of all trusted peers. The counts in their heartbeats are seconds old. If the replica learns from all peers' steps, its own
   * count is more recent, so the larger of the two is taken.
   */
  get #totalSteps(): number {
    return Math.max(this.steps + this.#others.sum, this.scheduleSteps)
  }

  setOthersSteps(others: OthersSteps): void {
    this.#others = others
  }

  setRunTime(ms: number): void {
    if (!this.#deterministic) this.#runMs = Math.max(this.#runMs, ms)
  }

  raiseVersion(version: number): void {
    this.#adoptedVersion += Math.max(0, version - this.version)
  }

  shortenSchedules(share: number): void {
    this.#shortened = share
  }

  restartEpisodeWindow(): void {
    // The next rollout may have been collected already, before the change that empties the window, so its episodes are kept out too.
    this.#algorithm.episodes.restart(this.#sizer.alone().usualFragment)
  }

  get #shortenedPosition(): number {
    const position = this.#schedulePosition
    return position + this.#shortened * Math.max(0, this.#horizon.horizonSteps - position)
  }

  get #schedulePosition(): number {
    const { horizonSteps, horizonCounts, horizonSeconds } = this.#horizon
    const ofPeer = Math.max(this.steps, this.#others.lead)
    const steps = horizonCounts === undefined ? this.scheduleSteps : horizonCounts === 'peer' ? ofPeer : this.#totalSteps
    const position = schedulePosition(this.#horizon, steps, this.#runMs)
    // A deterministic learner ignores the clock, so in a run that ends at a time its steps move the schedules on.
    return this.#deterministic && horizonSeconds !== undefined ? Math.max(position, openPosition(horizonSteps, steps)) : position
  }

  get solved(): Progress['solved'] {
    return this.#algorithm.episodes.solved
  }

  /** The number of updates that produced the replica, including those before it was adopted. */
  get version(): number {
    return this.#adoptedVersion + this.#updates
  }

  /** The environment steps that the replica has learned from, including other peers'. */
  get scheduleSteps(): number {
    return this.#adoptedSteps + this.steps
  }

  /** Runs one iteration. Throws the GrapevineError `diverged` after MAX_BAD_UPDATES consecutive updates that were not finite. */
  update(): void {
    if (this.population === null) this.learn(this.scheduleSteps)
    else this.population.update()
  }

  /** Runs one iteration of the algorithm, with the schedules at `scheduleSteps`. */
  learn(scheduleSteps: number): void {
    const before = this.steps
    this.#stepsBefore = before
    if (this.member?.shard) this.member.iterateAlone(this.#rateFactor)
    else this.count(this.#algorithm.iterate(scheduleSteps, this.#rateFactor))
    if (this.#sizer.division === null || this.#horizon.horizonCounts === 'peer') return
    // The replica has also learned from the other gossip peers' steps. They count as the rest of the rollout, unless a
    // budget needs their exact number.
    const isCounted = this.#horizon.horizonCounts === 'total' || Number.isFinite(this.#untilTotal)
    this.#adoptedSteps += isCounted ? this.#totalSteps - this.scheduleSteps : Math.round((1 / this.share - 1) * (this.steps - before))
  }

  /** Updates the counters after an iteration. Throws like `update`. */
  count({ updates, bad, othersSteps = 0 }: Iteration): void {
    this.#stepsBefore = this.steps
    this.#updates += updates
    this.#adoptedSteps += othersSteps
    this.#totalAtUpdate = this.#totalSteps
    this.selfPlay?.afterIteration()
    if (bad !== null) this.#badUpdates++
    if (updates > 0) this.#badInARow = 0
    if (bad === null || updates > 0) return
    if (++this.#badInARow < MAX_BAD_UPDATES) return
    this.#badInARow = 0
    throw new GrapevineError(
      'diverged',
      'local',
      `Training stopped because ${bad} ${bad.includes(' and ') ? 'were no finite numbers' : 'was not a finite number'} in ${MAX_BAD_UPDATES} updates in a row; lower the learning rate or check the rewards of the environment.`,
      { term: bad, steps: this.steps },
    )
  }

  /**
   * `within` is the steps made so far in an update that is in progress, or null between updates. The statistics are those of the last
   * update.
   */
  progress(holding: boolean, cpuMs: number | null, within: number | null = null): Progress {
    const episodes = (within !== null && this.member?.shard?.preview()) || this.#algorithm.episodes
    const { returnMean, lengthMean, infos } = episodes
    if (within === null && !this.member?.isIterating) {
      this.#statistics = this.#algorithm.statistics()
      for (const [name, value] of Object.entries(this.#statistics)) if (!Number.isFinite(value)) delete this.#statistics[name]
    }
    const statistics = { ...this.#statistics, ...infoStatistics(infos), ...this.selfPlay?.statistics() }
    statistics['train/n_updates'] = this.#updates
    statistics['train/skipped_updates'] = this.#badUpdates
    if (returnMean !== null) statistics['rollout/ep_rew_mean'] = returnMean
    if (lengthMean !== null) statistics['rollout/ep_len_mean'] = lengthMean
    const { replaced, absurd, hints } = this.#faults
    if (replaced.restarts > 0) statistics['environment/restarts'] = replaced.restarts
    if (absurd.count > 0) statistics['environment/absurd_values'] = absurd.count
    const iteration = this.#sizer.run.rule && this.#algorithm.group?.describe?.(this.#sizer.inGroup(1))
    const { goalWarning } = this.#algorithm
    return {
      // If the next rollout is collected during the update, `within` includes its steps, which do not count yet.
      steps: within === null || this.#algorithm.actor ? this.steps : Math.max(this.steps, this.#stepsBefore + within),
      updates: this.#updates,
      episodes: episodes.finished,
      returnMean,
      lengthMean,
      ...infos,
      signs: { ...episodes.signs.read(), window: episodes.window },
      solved: this.solved,
      recent: this.#algorithm.episodes.recent,
      holding,
      ...(Number.isFinite(this.#untilTotal) ? { totalSteps: this.#settledTotal } : {}),
      statistics,
      actors: copyOf(this.#algorithm.actors ?? (replaced.restarts > 0 ? replaced : null)),
      ...(absurd.count > 0 && { absurd }),
      ...(hints && { hints }),
      ...(this.member && { position: { steps: this.scheduleSteps, scheduleAt: this.#shortenedPosition } }),
      ...(iteration && { iteration: { ...iteration, growing: this.#sizer.growing } }),
      cpuMs,
      ...(goalWarning && { goalWarning }),
      ...(this.population && { search: this.population.progress() }),
    }
  }

  transitions(): Transitions | null {
    return this.#algorithm.episodes.signs.recorder.latest
  }

  /** The optimiser's step count, to which its moments belong. */
  get optimiserSteps(): number {
    return this.#algorithm.update.optimiser.count
  }

  /** Copies the replica into the caller's arrays [parameterCount]. */
  snapshot(into: SnapshotTarget): void {
    const { network, parameters, target, update } = this.#algorithm
    network.read(parameters, into.parameters)
    if (target !== null && into.target !== null) network.read(target, into.target)
    if (into.moments != null) readMoments(network, update.optimiser, into.moments)
  }

  /**
   * Adds `delta` [parameterCount] to the parameters, and `moments` to the optimiser's moments. Resets the optimiser if the run's settings
   * say so.
   */
  mix(delta: Float32Array, moments?: MomentMix): void {
    const { network, parameters } = this.#algorithm
    const { optimiser } = this.#algorithm.update
    network.add(parameters, delta)
    if (moments !== undefined) mixMoments(network, optimiser, moments)
    if (!this.#resetMoments) return
    for (const { data } of optimiser.moments) data.fill(0)
    optimiser.count = 0
  }

  /** New experience since the last call that is worth sending to other peers, or null. */
  offerExperience(most: number): SharedExperience | null {
    return this.#algorithm.sharing?.offer(most) ?? null
  }

  /** Stores another peer's experience. Returns false if it is implausible, or if the run shares no experience. */
  takeExperience(author: string, experience: SharedExperience): boolean {
    return this.#algorithm.sharing?.take(author, experience) ?? false
  }

  /** Copies of the normaliser statistics: `own` from this peer's environments only, and `all` including other peers'. */
  normalisers(): { readonly own: readonly Normaliser[]; readonly all: readonly Normaliser[] } {
    return { own: this.#normalisers.map((moments) => moments.own()), all: this.#normalisers.map((moments) => moments.all()) }
  }

  /** Replaces what other peers have added to the replica's statistics, given as one list per peer. Throws `moments` if they do not fit. */
  mergeNormalisers(others: readonly (readonly Normaliser[])[]): void {
    const { critic } = this.#algorithm
    if (this.#sizer.division === null || !critic) this.#merge(others)
    else
      critic.keepValues(() => {
        this.#merge(others)
        // However many peers were heard, their statistics stand for the rest of the rollout.
        const rest = Math.max(1, 1 / this.share - 1)
        for (const moments of critic.normalisers) moments.setOthers([withCount(moments.others(), Math.ceil(rest * moments.own().count))])
      })
  }

  #merge(others: readonly (readonly Normaliser[])[]): void {
    for (const [i, moments] of this.#normalisers.entries()) moments.setReported(others.flatMap((peer) => peer[i] ?? []))
  }

  /** Sets the factor for the learning rate of later updates. Throws `rate` unless it is a finite positive number. */
  setRateFactor(factor: number): void {
    if (!(factor > 0) || !Number.isFinite(factor)) {
      throw new GrapevineError('rate', 'local', `A learning rate cannot be multiplied by ${factor}; this is a bug of ours.`, { factor })
    }
    this.#rateFactor = factor
  }

  /** Shrinks rollouts and batches by this factor. Does nothing if the algorithm cannot shrink. */
  setShrink(times: number): void {
    this.#algorithm.shrink?.(times, times)
  }

  setDivision(division: Division): void {
    this.#sizer.division = division
  }

  /** The fraction of one learner's rollout that this peer collects next, outside a group. */
  get share(): number {
    return this.#sizer.division === null ? 1 : (this.#sizer.alone().share ?? 1)
  }

  /** Continues from a search's candidate, whose normaliser statistics replace all of this learner's. */
  takeCandidate({ parameters, normalisers, steps }: Pick<Replica, 'parameters' | 'normalisers' | 'steps'>): void {
    this.#algorithm.network.write(this.#algorithm.parameters, parameters)
    this.#adoptedSteps = steps - this.steps
    for (const [i, moments] of this.#normalisers.entries()) moments.replace(normalisers[i]!)
  }

  search(call: SearchCall): SearchAnswer {
    return this.population?.answer(call) ?? null
  }

  /**
   * Replaces the replica, and takes over its position in the schedules. The optimiser's moments are kept.
   */
  adopt(replica: Replica): void {
    const { network, parameters, target } = this.#algorithm
    network.write(parameters, replica.parameters)
    this.#algorithm.actor?.follow(parameters)
    if (target !== null) network.write(target, replica.target ?? replica.parameters)
    this.place(replica.version, replica.steps)
    for (const [i, moments] of this.#normalisers.entries()) moments.adopt(replica.normalisers[i] ?? noMoments(moments.size), this.steps > 0)
    this.population?.adopted()
  }

  /** Sets the replica's update count and step count. */
  place(version: number, scheduleSteps: number): void {
    this.#adoptedVersion = version - this.#updates
    this.#adoptedSteps = scheduleSteps - this.steps
  }

  #state(fields: StateFields, replay: boolean): void {
    const { network, parameters, target, update, episodes } = this.#algorithm
    arenaField(fields, 'parameters', network, parameters)
    if (target !== null) arenaField(fields, 'target', network, target)
    optimiserFields(fields.under('optimiser'), network, update.optimiser)
    fields.numbers(
      'counters',
      () => [this.#updates, this.#badUpdates, this.#badInARow, this.#adoptedVersion, this.#adoptedSteps],
      ([updates, badUpdates, badInARow, adoptedVersion, adoptedSteps]) => {
        this.#updates = updates!
        this.#badUpdates = badUpdates!
        this.#badInARow = badInARow!
        this.#adoptedVersion = adoptedVersion!
        this.#adoptedSteps = adoptedSteps!
      },
    )
    if (this.#horizon.horizonSeconds !== undefined && (!fields.restoring || fields.has(RUN_TIME_FIELD)))
      this.#runMs = numberField(fields, RUN_TIME_FIELD, this.#runMs)
    episodes.state(fields.under('episodes'))
    // Restore the normalisers before the environments, which may reset and add their first observations to the statistics.
    normaliserFields(fields, this.#normalisers)
    this.#shardState(fields, replay)
    this.selfPlay?.state(fields.under('game'))
    this.population?.state(fields.under('search'))
  }

  /** What each shard has of its own: its environments and random streams. */
  #shardState(fields: StateFields, replay: boolean): void {
    if (!fields.restoring && this.#environments !== this.#sizer.run.environments)
      fields.array(ENVIRONMENTS_FIELD, Float64Array.of(this.#environments))
    this.#algorithm.state(fields.under('algorithm'), replay)
  }

  /** Like `saveState`, for a shard that follows another. */
  saveShard(room: Room): LearnerState {
    return saveFields((fields) => this.#shardState(fields, false), room)
  }

  restoreShard(state: LearnerState): void {
    restoreFields(this.#fitted(state), (fields) => this.#shardState(fields, false))
  }

  /** Leaves out the saved environments if this shard has another number of them. */
  #fitted(state: LearnerState): LearnerState {
    return (state[ENVIRONMENTS_FIELD]?.[0] ?? this.#sizer.run.environments) === this.#environments ? state : withNewEpisodes(state, 0)
  }

  /** Saves the learner into new arrays, or into those that `room` provides. */
  saveState({ replay }: SaveOptions, room?: Room): LearnerState {
    return saveFields((fields) => this.#state(fields, replay), room)
  }

  /** Restores a learner that has not updated yet. Throws `state` if the saved state does not fit, after which the learner is unusable. */
  restoreState(state: LearnerState): void {
    restoreFields(this.#fitted(state), (fields) => this.#state(fields, false))
    for (const moments of this.#normalisers) moments.keepOthers()
  }

  dispose(): void {
    this.population?.dispose()
    this.selfPlay?.dispose()
    this.#algorithm.dispose()
  }
}

/**
 * Builds the environments, network and algorithm that `settings` describe. `engine` replaces the one that the settings name. `threads` is
 * needed if `settings.actors` is above 0. `watch` is told of the environments' steps in the learner's own thread. `before` has the faults
 * counted in threads that this learner replaces. `link` is needed if the machine's plan has several shards, and says which of them this
 * learner is. Throws the errors of the registry and the engine, `hyperparameter` and `network_mismatch`.
 */
export async function createLearner(
  ofPeer: LearnerSettings,
  engine?: Engine,
  threads?: ActorThreads,
  watch?: StepWatch,
  before: NonNullable<Progress['actors']> = NO_FAULTS,
  link?: ShardLink,
): Promise<LearnerCore> {
  const sizer = new Sizer(ofPeer, (agents) => runSizesOf(ofPeer, agents))
  const { settings, firstEnvironment } = shardSettings(ofPeer, sizer.layout, link?.rank ?? 0)
  const { deterministic, backend } = settings
  const used = engine ?? (await createEngine(settings.engine, { deterministic, backend, threads: settings.threads }))
  const moments: RunningMoments[] = []
  const environments: WrappedVector[] = []
  const faults = new Faults(before)
  const { tell, warn } = faults
  let first = firstEnvironment
  const game = takesTurns(settings.environment.id, settings.environment.options)
    ? (await import('./games/self-play.ts')).selfPlay(firstEnvironment)
    : null
  let last: TrainingVector | undefined
  const make = (count: number, close?: () => void) => {
    const again = close !== undefined
    const running = again ? last?.resized?.(count) : undefined
    close?.()
    if (again) [first, environments.length] = [firstEnvironment, 0]
    const own = makeEnvironments(
      settings,
      count,
      { first, tell, warn, stepped: () => watch?.stepped() },
      again ? moments : undefined,
      running,
    )
    last = own
    const made = game === null ? own : { ...own, rival: game.rival }
    first += count
    sizer.setAgents(made.count / count)
    if (!again) moments.push(...made.moments)
    environments.push(made, ...(made.split?.vectors ?? []))
    return watch === undefined ? made : watchedEnvironments(made, watch)
  }
  const { id, hyperparameters } = settings.algorithm
  if (settings.experienceShare) requireSharing(id, hyperparameters, settings.experienceShare)
  const { load, optimiser } = algorithmNamed(id)
  const Chosen = await load()
  const algorithm = new Chosen({
    settings,
    engine: used,
    threads: settings.actors > 0 ? (threads ?? null) : null,
    makeEnvironments: (count) => make(count),
    warn,
    overlap: {
      tempo: watch?.tempo,
      isParallel: settings.machine?.overlaps === true,
      needsMore: (): boolean => (link ? core.member!.portion!.needsMore : core.needsMoreAfter(0)),
    },
    remaking: { least: sizer.leastEach, make },
    sizer,
    makeUpdateStep: (network, parameters) => new UpdateStep(network, parameters, optimiser(hyperparameters), settings.algorithm),
  })
  const core = new LearnerCore(algorithm, used, settings, moments, faults, sizer)
  const { member } = core
  if (link && member) {
    const gameState = (fields: StateFields): void => game?.rival.state(fields, algorithm.network.parameterCount)
    member.shard = new Shard(link, { member, episodes: algorithm.episodes, faults, gameState }, settings.machine?.balances === true)
  }
  algorithm.episodes.isSelfPlay = game !== null
  if (link && link.rank > 0) return core
  const parts = { settings, core, algorithm, engine: used, environments, watch, tell }
  core.selfPlay = game?.begin(parts) ?? null
  core.population = settings.search === undefined ? null : new Population(parts)
  return core
}

/** Adds what is known about an iteration's time before any has been timed. */
function timed(group: GroupDescription, { maxStepsPerSecond, machine }: LearnerSettings): GroupDescription {
  const throttledMs = maxStepsPerSecond ? (1_000 * group.steps) / maxStepsPerSecond : 0
  const expectedMs = Math.max((machine?.reason ?? 'pace') === 'pace' ? throttledMs : 0, (machine?.sampleMs ?? 0) * group.steps)
  return { ...group, ...(throttledMs > 0 && { throttledMs }), ...(expectedMs > 0 && { expectedMs }) }
}

/** Copies only the counters. The original may hold thread handles, which cannot be sent in a message. */
function copyOf(actors: Progress['actors']): Progress['actors'] {
  return actors === null ? null : { restarts: actors.restarts, lastFault: actors.lastFault }
}
