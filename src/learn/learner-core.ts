/**
 * The synchronous core of a learner: one algorithm on one replica (this peer's copy of the model), its counters, and the operations between
 * updates: copying the replica (snapshot), averaging it with others (mix), and replacing it by another peer's (adopt). The learner thread
 * and the simulator wrap it; it uses neither clocks nor messages. All parameter vectors here are in canonical order, which is the same for
 * every engine.
 */

import type { Engine } from '../engines/engine.ts'
import { infoStatistics } from '../envs/contract/infos/metrics.ts'
import { noMoments, type RunningMoments, withCount } from '../envs/wrappers/moments.ts'
import type { SharedExperience } from '../ports/experience.ts'
import type { Division, LearnerDescription, OthersSteps, Progress, Transitions } from '../ports/learner.ts'
import type { Horizon, LearnerSettings } from '../ports/learner-settings.ts'
import type { LearnerState, MomentMix, Normaliser, Replica, SaveOptions } from '../ports/replica.ts'
import type { SearchAnswer, SearchCall } from '../ports/search.ts'
import { GrapevineError } from '../util/errors.ts'
import type { Algorithm } from './algorithms/algorithm.ts'
import type { Iteration } from './algorithms/update.ts'
import { fitted, type LearnerParts, learnerFields } from './checkpoint-fields.ts'
import { describeLearner } from './description.ts'
import type { Faults } from './faults.ts'
import type { SelfPlay } from './games/self-play.ts'
import { GroupMember } from './group-member.ts'
import { initialParameters } from './networks/initialise.ts'
import { mixMoments, readMoments } from './networks/moments.ts'
import { RunPosition } from './position.ts'
import type { Population } from './search/population.ts'
import type { Sizer } from './sizes/sizer.ts'
import { type Room, restoreFields, saveFields } from './state.ts'
import { UpdateCounts } from './update-counts.ts'
import { upgradeHorizon, upgradeNormalisers } from './upgrade-horizon.ts'

/** The caller's arrays into which a snapshot is written. */
export interface SnapshotTarget {
  readonly parameters: Float32Array
  readonly target: Float32Array | null
  /** The optimiser's moments, in the order of the learner's description. Absent if the caller does not need them. */
  readonly moments?: Float32Array | null
}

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
  readonly parts: LearnerParts
  readonly #algorithm: Algorithm
  readonly #engine: Engine
  readonly #normalisers: readonly RunningMoments[]
  readonly #position: RunPosition
  readonly #sizer: Sizer
  readonly #faults: Faults
  readonly #counts = new UpdateCounts()
  #rateFactor = 1
  /** The statistics from the last `progress` call that fell between two updates. */
  #statistics: Record<string, number> = {}
  /** This peer's steps before the update in progress. */
  #stepsBefore = 0
  /** Whether a mix resets the optimiser's moments. */
  readonly #resetMoments: boolean

  /** `normalisers` are the running statistics of the environments' wrappers. `settings` are those of this shard (shards/settings.ts). */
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
    this.#engine = engine
    this.#normalisers = normalisers
    this.#faults = faults
    this.#position = new RunPosition(settings, this)
    // In a search, each candidate has its own position in the schedules.
    if (settings.search === undefined) algorithm.update.countedSteps = () => this.#position.scheduleAt
    algorithm.update.cameTrained = () => settings.algorithm.pretrained === true || this.#counts.adoptedVersion > 0
    sizer.position = () => [this.scheduleSteps, this.#position.scheduleAt, this.steps]
    this.#sizer = sizer
    const environments = { own: Number(settings.algorithm.hyperparameters.environments), stated: sizer.run.environments }
    this.parts = { algorithm, normalisers, position: this.#position, counts: this.#counts, environments }
    this.hasTarget = target !== null
    this.#resetMoments = settings.moments === 'reset'
    this.description = describeLearner(algorithm, engine, settings, normalisers)
    this.member = algorithm.group ? new GroupMember(algorithm, algorithm.group, normalisers, this, sizer) : null
    const scheme = settings.algorithm.hyperparameters.orthogonalInit === false ? 'uniform' : 'orthogonal'
    const flatCopyScale = Number(settings.algorithm.hyperparameters.flatCopyScale ?? 1)
    const initial = network.initial ?? initialParameters(settings.network, settings.weightsSeed, scheme, flatCopyScale)
    network.write(parameters, initial)
    if (target !== null) network.write(target, initial)
  }

  /** Optimiser steps of this peer. */
  get updates(): number {
    return this.#counts.updates
  }

  /** Environment steps of this peer. */
  get steps(): number {
    return this.#algorithm.episodes.steps
  }

  /** Whether the step limit is reached, so that the learner pauses. */
  get exhausted(): boolean {
    return !this.member?.isIterating && this.#position.isSpent
  }

  /** Whether the step limit allows another rollout after the steps that have been counted and `own` more. */
  needsMoreAfter(own: number): boolean {
    return this.#position.needsMoreAfter(own)
  }

  setOthersSteps(others: OthersSteps): void {
    this.#position.others = others
  }

  setRunTime(ms: number): void {
    this.#position.setRunTime(ms)
  }

  raiseVersion(version: number): void {
    this.#counts.adoptedVersion += Math.max(0, version - this.version)
  }

  shortenSchedules(share: number): void {
    this.#position.shortened = share
  }

  continueSchedules(horizon: Horizon): void {
    this.#position.continued = horizon
  }

  restartEpisodeWindow(): void {
    // The next rollout may already have been collected with the old policy, so its episodes are kept out of the mean return too.
    this.#algorithm.episodes.restart(this.#sizer.alone().usualFragment)
  }

  get solved(): Progress['solved'] {
    return this.#algorithm.episodes.solved
  }

  /** The number of updates that produced the replica, including those that another peer made before this peer copied it. */
  get version(): number {
    return this.#counts.adoptedVersion + this.#counts.updates
  }

  /** The environment steps that the replica has learned from, including other peers'. */
  get scheduleSteps(): number {
    return this.#position.learnedSteps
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
    if (this.#sizer.division !== null) this.#position.addGossiped(this.steps - before, this.rolloutFraction)
  }

  /** Updates the counters after an iteration. Throws like `update`. */
  count({ updates, bad, othersSteps = 0 }: Iteration): void {
    this.#stepsBefore = this.steps
    this.#counts.updates += updates
    this.#position.settle(othersSteps)
    this.selfPlay?.afterIteration()
    this.#counts.judge(updates, bad, this.steps)
  }

  /**
   * The learner's progress report. `within` is the number of steps made so far in a running update, or null between updates. The training
   * statistics are those of the last finished update.
   */
  progress(holding: boolean, cpuMs: number | null, within: number | null = null): Progress {
    const episodes = (within !== null && this.member?.shard?.preview()) || this.#algorithm.episodes
    const { reported, lengthMean, infos } = episodes
    if (within === null && !this.member?.isIterating) {
      this.#statistics = this.#algorithm.statistics()
      for (const [name, value] of Object.entries(this.#statistics)) if (!Number.isFinite(value)) delete this.#statistics[name]
    }
    const statistics = { ...this.#statistics, ...infoStatistics(infos), ...this.selfPlay?.statistics() }
    statistics['train/n_updates'] = this.#counts.updates
    statistics['train/skipped_updates'] = this.#counts.badUpdates
    if (reported.returnMean !== null) statistics['rollout/ep_rew_mean'] = reported.returnMean
    if (lengthMean !== null) statistics['rollout/ep_len_mean'] = lengthMean
    const { replaced, absurd, hints } = this.#faults
    if (replaced.restarts > 0) statistics['environment/restarts'] = replaced.restarts
    if (absurd.count > 0) statistics['environment/absurd_values'] = absurd.count
    const iteration = this.#sizer.run.rule && this.#algorithm.group?.describe?.(this.#sizer.inGroup(1))
    const [{ goalWarning }, { deviceFailure }] = [this.#algorithm, this.#engine]
    return {
      // If the next rollout is collected during the update, `within` includes its steps, which do not count yet.
      steps: within === null || this.#algorithm.actor ? this.steps : Math.max(this.steps, this.#stepsBefore + within),
      updates: this.#counts.updates,
      episodes: episodes.finished,
      ...reported,
      lengthMean,
      ...infos,
      signs: { ...episodes.signs.read(), window: episodes.window },
      solved: this.solved,
      recent: this.#algorithm.episodes.recent,
      holding,
      ...(this.#position.hasTotalLimit ? { totalSteps: this.#position.settledTotal } : {}),
      statistics,
      actors: copyOf(this.#algorithm.actors ?? (replaced.restarts > 0 ? replaced : null)),
      ...(absurd.count > 0 && { absurd }),
      ...(hints && { hints }),
      ...(this.member && { position: { steps: this.scheduleSteps, scheduleAt: this.#position.scheduleAt } }),
      ...(this.#position.continued && { continuedHorizon: this.#position.continued }),
      ...(iteration && { iteration: { ...iteration, growing: this.#sizer.growing } }),
      cpuMs,
      ...(goalWarning && { goalWarning }),
      ...(deviceFailure && { deviceFailure }),
      ...(this.population && { search: this.population.progress() }),
    }
  }

  transitions(): Transitions | null {
    return this.#algorithm.episodes.signs.recorder.latest
  }

  /** The optimiser's step count, which Adam's bias correction uses. */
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
    this.#algorithm.mixed?.(delta)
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
  takeExperience(sender: string, experience: SharedExperience): boolean {
    return this.#algorithm.sharing?.take(sender, experience) ?? false
  }

  /** Copies of the normaliser statistics: `own` from this peer's environments only, and `all` including other peers'. */
  normalisers(): { readonly own: readonly Normaliser[]; readonly all: readonly Normaliser[] } {
    return { own: this.#normalisers.map((moments) => moments.own()), all: this.#normalisers.map((moments) => moments.all()) }
  }

  /**
   * Replaces the part of the normaliser statistics that comes from other peers. `others` has one list of normalisers per peer. Throws
   * `moments` if their sizes do not fit.
   */
  mergeNormalisers(others: readonly (readonly Normaliser[])[]): void {
    const { critic } = this.#algorithm
    if (this.#sizer.division === null || !critic) this.#merge(others)
    else
      critic.keepValues(() => {
        this.#merge(others)
        // However many peers have reported, their statistics together weigh as much as the part of the rollout that this peer does not
        // collect, and at least as much as its own part.
        const { rollout, fraction = 1 } = this.#sizer.alone()
        const rest = Math.ceil(this.#sizer.run.agents * rollout * Math.max(1, 1 / fraction - 1))
        for (const moments of critic.normalisers) moments.setOthers([withCount(moments.others(), rest)])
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

  /**
   * Sets `take`, which answers the pending calls that deliver other peers' changes (ARRIVING in calls.ts). A peer that averages by gossip
   * runs `take` between collecting a rollout and learning from it.
   */
  takeArrivalsWith(take: () => void): void {
    this.#algorithm.update.takeArrivals = take
  }

  setDivision(division: Division): void {
    this.#sizer.division = division
  }

  /** The fraction of a whole rollout that this peer collects next. It is below 1 only if gossip peers divide the rollout among them. */
  get rolloutFraction(): number {
    return this.#sizer.division === null ? 1 : (this.#sizer.alone().fraction ?? 1)
  }

  /** Loads a candidate of a hyperparameter search. The candidate's normaliser statistics replace all of this learner's. */
  takeCandidate({ parameters, normalisers, steps }: Pick<Replica, 'parameters' | 'normalisers' | 'steps'>): void {
    this.#algorithm.network.write(this.#algorithm.parameters, parameters)
    this.#position.adoptedSteps = steps - this.steps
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
    const theirs = upgradeNormalisers(replica.normalisers, this.#normalisers)
    for (const [i, moments] of this.#normalisers.entries()) moments.adopt(theirs[i] ?? noMoments(moments.size), this.steps > 0)
    this.population?.adopted()
  }

  /** Sets the replica's update count and step count. */
  place(version: number, scheduleSteps: number): void {
    this.#counts.adoptedVersion = version - this.#counts.updates
    this.#position.adoptedSteps = scheduleSteps - this.steps
  }

  /** Saves the learner into new arrays, or into those that `room` provides. */
  saveState({ replay }: SaveOptions, room?: Room): LearnerState {
    return saveFields((fields) => learnerFields(fields, this, replay), room)
  }

  /** Restores a learner that has not updated yet. Throws `state` if the saved state does not fit, after which the learner is unusable. */
  restoreState(state: LearnerState): void {
    restoreFields(fitted(upgradeHorizon(state, this.#normalisers), this.parts), (fields) => learnerFields(fields, this, false))
    for (const moments of this.#normalisers) moments.keepOthers()
  }

  dispose(): void {
    this.population?.dispose()
    this.selfPlay?.dispose()
    this.#algorithm.dispose()
    this.#engine.dispose?.()
  }
}

/** Copies only the counters. The original may hold thread handles, which cannot be sent in a message. */
function copyOf(actors: Progress['actors']): Progress['actors'] {
  return actors === null ? null : { restarts: actors.restarts, lastFault: actors.lastFault }
}
