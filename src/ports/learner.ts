/**
 * The learner as the peer sees it: one asynchronous interface whose values are all structured-cloneable, so that it may live in a thread
 * (daemon) or inline on virtual time (simulator). All parameter vectors that pass here are canonical: slices in the order of
 * `LearnerDescription.slices`, row-major, no padding.
 */

import type { ExperienceFormat, SharedExperience } from './experience.ts'
import type { GoalWarning } from './goals.ts'
import type { GroupAnswer, GroupDescription, GroupOrder } from './group.ts'
import type { TrainingInfo } from './info.ts'
import type { MachineUse } from './machine.ts'
import type { Slice } from './model.ts'
import type { LearnerState, MomentKind, MomentMix, Normaliser, Replica, SaveOptions, Snapshot } from './replica.ts'
import type { SearchAnswer, SearchCall, SearchProgress } from './search.ts'

export interface LearnerDescription {
  readonly slices: readonly Slice[]
  readonly parameterCount: number
  readonly engine: string
  /** The build of the engine's kernels; absent: the engine has none of Grapevine's. */
  readonly kernels?: string
  /** A warning: something that is installed for the engine could not be used. */
  readonly engineFallback?: string
  readonly machine?: MachineUse
  /** The optimiser's moments that snapshots bring along and mixes average; absent: none. */
  readonly moments?: readonly MomentKind[]
  /** How what it experienced is laid out for others; absent where it shares nothing. */
  readonly experience?: ExperienceFormat
  /** Absent: it cannot average gradients. */
  readonly group?: GroupDescription
}

/** Counters of this peer, also from the middle of an update that takes long; `returnMean` is over the last 100 finished training episodes (fewer at the start), null before the first. */
export interface Progress extends TrainingInfo {
  readonly steps: number
  readonly updates: number
  readonly episodes: number
  readonly returnMean: number | null
  readonly lengthMean: number | null
  /** Steps at which the threshold was first reached over 100 episodes, with the mean then; null before. */
  readonly solved: { readonly steps: number; readonly returnMean: number } | null
  readonly holding: boolean
  /** Of all trusted peers, as `untilTotal` counts them; absent without that limit. */
  readonly totalSteps?: number
  /** Named training statistics of the last update (`train/entropy_loss`, ...). */
  readonly statistics: Readonly<Record<string, number>>
  /** How often an actor thread, or an environment in the learner's own, crashed or hung and was replaced, and the last time in words; null without threads until an environment does. */
  readonly actors: { readonly restarts: number; readonly lastFault: string | null } | null
  /** CPU milliseconds of the learner's own thread; null where unknown. */
  readonly cpuMs: number | null
  /** Share of its time that goes into environments, where peers collect rollouts together; absent: not known. */
  readonly collecting?: number
  /** Steps of pooled rollouts that were too old when their turn came, so far; absent: none can be. */
  readonly lateSteps?: number
  readonly goalWarning?: GoalWarning | undefined
  /** Absent: the run is no search. */
  readonly search?: SearchProgress
  /** Absent: a training loop learns. */
  readonly signs?: LearningSigns
}

/** What shows whether a learner learns, since it started or resumed. */
export interface LearningSigns {
  readonly episodes: number
  /** The return of every episode, where none was better than another; else null. */
  readonly onlyReturn: number | null
  /** Returns vary, and the later ones are no better than the first. */
  readonly isFlat: boolean
  /** Share of the latest continuous actions that are at their bounds. */
  readonly atBounds: number
}

/** What all peers of a round begin with. */
export interface RoundStart {
  readonly parameters: Float32Array
  /** They replace all that the learner's normalisers know. */
  readonly normalisers: readonly Normaliser[]
  /** Environment steps behind the schedules. */
  readonly scheduleSteps: number
}

/** A learner's work of one round; the arrays are the caller's. */
export interface RoundWork {
  /** The parameters before it, and after it. */
  readonly start: Float32Array
  readonly end: Float32Array
  /** Environment steps that it made. */
  readonly steps: number
  /** Environment steps behind the schedules before it. */
  readonly scheduleSteps: number
  /** All that the normalisers know after it. */
  readonly normalisers: readonly Normaliser[]
}

/** What a learner does between two updates, in the order of the calls. Arguments and answers are cloneable: a thread is told the name of a call. */
export interface LearnerCalls {
  /** Starts or goes on collecting and updating. A fresh learner holds. */
  run(): Promise<void>
  /** Stops collecting at the next update boundary; snapshots and mixes still work. */
  hold(): Promise<void>
  /**
   * A copy of the replica as of the last update boundary, with every mix that has resolved; it does not wait for an update that takes long. The
   * arrays are the caller's until the next snapshot.
   */
  snapshot(): Promise<Snapshot>
  /**
   * Adds `delta` (canonical) to the parameters, and to the moments what belongs to them, at the next update boundary; resolves when done. The
   * arrays are the caller's again then.
   */
  mix(delta: Float32Array, moments?: MomentMix): Promise<void>
  /** Replaces what other peers' normalisers have seen: one list for each peer, in the order of the wrappers. Resolves when in force. */
  mergeNormalisers(others: readonly (readonly Normaliser[])[]): Promise<void>
  /** Multiplies the learning rates of all updates from the next one on; 1 at first, and no part of a saved state: it follows from who is there. */
  setRateFactor(factor: number): Promise<void>
  /** For schedules and limits that count other peers' steps. */
  setOthersSteps(others: OthersSteps): Promise<void>
  /** From the next rollout on, rollouts are `times` smaller than the run's hyper-parameters say, and batches `batchTimes` (absent: the same); 1: as they say. */
  setShrink(times: number, batchTimes?: number): Promise<void>
  /** What is most worth showing to others of what is new since the last call: a rollout, or at most `most` transitions; null: nothing. */
  offerExperience(most: number): Promise<SharedExperience | null>
  /**
   * Keeps what the peer `author` experienced, in the learner's own format, to learn from as far as its share goes. False: it cannot be true, by what
   * this learner knows of rewards, and is not kept.
   */
  takeExperience(author: string, experience: SharedExperience): Promise<boolean>
  /** Sets what the next round begins with, while the learner stands after `iterate`. The optimiser's moments stay. */
  takeStart(start: RoundStart): Promise<void>
  /** Ends what `iterate` began: the learner goes on at its own pace. */
  release(): Promise<void>
  /** What a peer asks of its members; null where the run is no search. */
  search(call: SearchCall): Promise<SearchAnswer>
  /** Replaces the replica (a joiner's first weights); its normalisers count as another peer's. Only while holding. */
  adopt(replica: Replica): Promise<void>
  /**
   * Everything that a learner with the same settings needs to go on, as of the last update boundary; the arrays are the caller's. A replay memory can
   * only be had between two updates, and is waited for; once `hurry` aborts, a learner that is in the middle of one is saved without.
   */
  saveState(options: SaveOptions, hurry?: AbortSignal): Promise<LearnerState>
  /**
   * Goes on where a saved learner stood. Where environments cannot save their state, where actors are threads, and where the number of threads
   * changed, new episodes begin. Only while holding, and before the first update. Fails with `state` where it does not fit.
   */
  restoreState(state: LearnerState): Promise<void>
}

export interface Learner extends LearnerCalls {
  describe(): LearnerDescription
  /** Resolves once `updates` is reached, at once when the learner holds. */
  reach(updates: number, signal?: AbortSignal): Promise<Progress>
  /**
   * From the next update boundary on, makes so many iterations (0: none), and then stands, answering calls, until it is asked again or released.
   * Null: it holds, or came to hold first, which releases it.
   */
  iterate(iterations: number): Promise<RoundWork | null>
  /** The same for one stage of a group's iteration; a learner that is released in the middle of one ends it alone. Needs `group` in its description. */
  inGroup?(order: GroupOrder): Promise<GroupAnswer | null>
  progress(): Progress
  /** The returned function unsubscribes. Called at most every 100 ms, and at once when `solved` is first set, a hold begins, or the learner fails. */
  onProgress(listener: (progress: Progress) => void): () => void
  /** Rejects when the learner fails for good (a crashed thread, ten bad updates in a row); never resolves otherwise before `stop`. */
  readonly failed: Promise<never>
  stop(): Promise<void>
}

/** Relative consensus distances: where to stay, and from where on learning is known to suffer. */
export interface ConsensusLevels {
  readonly target: number
  readonly danger: number
}

export interface OthersSteps {
  /** Of all other trusted peers. */
  readonly sum: number
  /** Of the furthest peer, whose place in the schedules a joiner takes; 0 for the run's creator. */
  readonly lead: number
}
