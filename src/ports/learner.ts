/**
 * The peer's interface to its learner. It is asynchronous and all its values can be structured-cloned, so the learner can run in a thread
 * (daemon) or inline on virtual time (simulator). All parameter vectors here are in canonical order: the slices of
 * `LearnerDescription.slices` in turn, row-major, without padding.
 */

import type { ExperienceFormat, SharedExperience } from './experience.ts'
import type { GoalWarning } from './goals.ts'
import type { AllReduce, GroupCall, GroupDescription, GroupResult, StateDigest } from './group.ts'
import type { Bound, TrainingInfo } from './info.ts'
import type { Horizon } from './learner-settings.ts'
import type { MachineUse } from './machine.ts'
import type { Slice } from './model.ts'
import type { LearnerState, MomentKind, MomentMix, Normaliser, Replica, SaveOptions, Snapshot } from './replica.ts'
import type { SearchAnswer, SearchCall, SearchProgress } from './search.ts'
import type { Findings } from './summary.ts'

export interface LearnerDescription {
  readonly slices: readonly Slice[]
  readonly parameterCount: number
  readonly engine: string
  /** Which build of Grapevine's kernels the engine uses. Absent if it uses none. */
  readonly kernels?: string
  /** A warning that a component installed for the engine could not be used. */
  readonly engineFallback?: string
  readonly machine?: MachineUse
  /** The optimiser moments that snapshots include and that are averaged. Absent if there are none. */
  readonly moments?: readonly MomentKind[]
  /** The format in which this learner shares experience. Absent if it shares none. */
  readonly experience?: ExperienceFormat
  /** Absent if this learner cannot average gradients. */
  readonly group?: GroupDescription
  /** If PopArt normalises the critic, the index of the first of the two normalisers that give the critic's units. */
  readonly criticNormaliser?: number
  /** True once a user's training loop has reported that it learns from whole rollouts. */
  readonly iterates?: boolean
}

/**
 * This peer's training counters, which stay current during a long update. `returnMean` is the mean over the last 100 finished training
 * episodes (fewer at the start), and null before the first.
 */
export interface Progress extends TrainingInfo {
  readonly steps: number
  readonly updates: number
  readonly episodes: number
  readonly returnMean: number | null
  /** Set if `returnMean` includes episodes that may never end. */
  readonly returnBound?: Bound
  readonly lengthMean: number | null
  /** The step count and the mean return when the 100-episode mean first reached the threshold. Null until then. */
  readonly solved: { readonly steps: number; readonly returnMean: number; readonly returnBound?: Bound } | null
  /**
   * The ring buffer of the returns that `returnMean` averages, and how many returns have been written to it in total. `successes` holds the
   * `is_success` of the same episodes.
   */
  readonly recent?: { readonly returns: Float64Array; readonly successes?: Float64Array; readonly recorded: number }
  /** True while the learner is paused (see `hold`). */
  readonly holding: boolean
  /** The steps of all trusted peers, as counted for `untilTotal`. Absent if that limit is not set. */
  readonly totalSteps?: number
  /** Named training statistics of the last update (`train/entropy_loss`, ...). */
  readonly statistics: Readonly<Record<string, number>>
  /**
   * How often an actor thread, or an environment in the learner's thread, was replaced after a crash or hang, and a description of the last
   * fault. Without actor threads, this is null until an environment fails.
   */
  readonly actors: { readonly restarts: number; readonly lastFault: string | null } | null
  /** Present while the learner waits for an environment that keeps failing. It gives the cause, such as `it raised OSError`. */
  readonly outage?: string
  /**
   * The number of rewards and observations that were replaced because their values were absurd, and a description of the last one. Absent
   * if there were none.
   */
  readonly absurd?: { readonly count: number; readonly last: string }
  /** What training has noticed about the environment, by the code of its warning. Each text continues a sentence about the environment. */
  readonly hints?: Readonly<Record<string, string>>
  /** The steps that the replica has learned from, and the position of its schedules. Present only if this learner can join a group. */
  readonly position?: Pick<StateDigest, 'steps' | 'scheduleAt'>
  /** Where the schedules now end, if the run was resumed with a step or time budget that differs from its original budget. */
  readonly continuedHorizon?: Horizon
  /** The size of the next iteration in a group. Present only if the run's rollout and minibatch sizes change during training. */
  readonly iteration?: GroupDescription
  /** The CPU time of the learner's shards in milliseconds, or null if it is unknown. */
  readonly cpuMs: number | null
  /** The time for which the learner's thread has waited for a core. Absent or 0 if that is unknown. */
  readonly queuedMs?: number
  /** With shared replay, the fraction of the learner's time spent stepping environments. Absent if it is unknown. */
  readonly collecting?: number
  readonly goalWarning?: GoalWarning | undefined
  /** Why the learner has given up its GPU, as a clause. */
  readonly deviceFailure?: string
  /** Absent unless the run is a hyperparameter search. */
  readonly search?: SearchProgress
  /** Absent if a custom training loop does the learning. */
  readonly signs?: LearningSigns
}

/** Indicators of whether the learner is making progress, since it started or resumed. */
export interface LearningSigns {
  readonly episodes: number
  /** How many of these episodes lasted longer than one step. */
  readonly lasting?: number
  /** If all episodes had the same return, so that there is nothing to learn from, that return. Otherwise null. */
  readonly onlyReturn: number | null
  /** The number of returns in `Progress.returnMean`, and their standard deviation. */
  readonly window: { readonly count: number; readonly std: number }
  /** The fraction of recent continuous actions that are at the bounds of the action space. */
  readonly atBounds: number
  /** The first continuous action that is nearly always at the same bound. */
  readonly stuck?: Findings['stuck']
  readonly lengthsDiffer?: boolean
  /** True if the policy's continuous actions are known to have other bounds than [-1, 1]. */
  readonly hasUnscaledActions?: boolean
}

/** T consecutive steps of B `environments`, as the policy saw them. Step t of environment b is row t * B + b. */
export interface Transitions {
  readonly environments: number
  readonly observations: Float32Array
  readonly actions: Float32Array
  readonly rewards: Float32Array
  /** 1 where the step ended its episode. */
  readonly ends: Uint8Array
}

/**
 * Calls that a learner handles between two updates, in the order in which they were made. Arguments and results can be structured-cloned,
 * so a call can be sent to a thread by its name.
 */
export interface LearnerCalls {
  /** Starts or resumes collecting and updating. A new learner is paused until this is called. */
  run(): Promise<void>
  /** Pauses training at the next update boundary. `snapshot` and `mix` still work while it is paused. */
  hold(): Promise<void>
  /**
   * A copy of the replica as of the last update boundary, including every `mix` call that has resolved. It does not wait for a long update
   * to finish. The caller may use the arrays until the next snapshot.
   */
  snapshot(): Promise<Snapshot>
  /**
   * Applies an averaging step at the next update boundary: adds `delta` to the parameters, and `moments` to the optimiser's moments. The
   * promise does not wait for that boundary, unless there are `moments` or very many steps are waiting. The caller may reuse the arrays
   * once the promise resolves.
   */
  mix(delta: Float32Array, moments?: MomentMix): Promise<void>
  /**
   * Replaces the normaliser statistics that came from other peers. `others` has one list per peer, in the order of the wrappers. Resolves
   * once they are in use.
   */
  mergeNormalisers(others: readonly (readonly Normaliser[])[]): Promise<void>
  /**
   * Sets a multiplier for the learning rate, from the next update on. It starts at 1, and is not saved in checkpoints because it depends on
   * which peers are present.
   */
  setRateFactor(factor: number): Promise<void>
  /** Reports other peers' step counts, for the schedules and limits that count them. */
  setOthersSteps(others: OthersSteps): Promise<void>
  /**
   * Reports the run's elapsed time in milliseconds, for schedules that end after a set duration. A time earlier than the last one is
   * ignored.
   */
  setRunTime(ms: number): Promise<void>
  /** Raises the replica's version (its count of updates) to the version of another replica with which it is being averaged. */
  raiseVersion(version: number): Promise<void>
  /**
   * Sets the fraction of the schedules' remaining steps that is skipped, so that a run can anneal early. Each call replaces the previous
   * `share`, which starts at 0 and is not saved in checkpoints.
   */
  shortenSchedules(share: number): Promise<void>
  /** Moves the end of the hyperparameter schedules to `horizon`. Checkpoints save it, and `Progress.continuedHorizon` reports it. */
  continueSchedules(horizon: Horizon): Promise<void>
  /** A few thousand recent steps of training. Null if none were recorded. */
  transitions(): Promise<Transitions | null>
  /** Empties the window of recent episodes, because the environment has changed. Episodes that began before the change do not enter it. */
  restartEpisodeWindow(): Promise<void>
  /** From the next rollout on, divides the run's rollout size and batch size by `times`. A value of 1 restores the run's own sizes. */
  setShrink(times: number): Promise<void>
  /** From the next rollout on, collects this peer's part of a rollout that gossip peers divide. Checkpoints do not save the division. */
  setDivision(division: Division): Promise<void>
  /**
   * Selects experience to share from what was collected since the last call: one rollout, or up to `most` transitions. Null if there is
   * none.
   */
  offerExperience(most: number): Promise<SharedExperience | null>
  /**
   * Stores experience from the peer `sender` for training, up to the run's share of foreign experience. Returns false, and discards the
   * experience, if its rewards are implausible compared with those that this learner has seen.
   */
  takeExperience(sender: string, experience: SharedExperience): Promise<boolean>
  /** Ends the control that `inGroup` took, so that the learner trains at its own pace again. */
  release(): Promise<void>
  /** A request to the search candidates in this learner. Returns null if the run is not a search. */
  search(call: SearchCall): Promise<SearchAnswer>
  /**
   * Replaces the replica, for example with the weights that a joining peer downloaded. The new normaliser statistics count as another
   * peer's. The learner must be paused.
   */
  adopt(replica: Replica): Promise<void>
  /**
   * Returns everything that a learner with the same settings needs to resume, as of the last update boundary. The caller owns the arrays. A
   * replay buffer can be copied only between two updates, so the call waits for that. If `hurry` aborts during an update, the state is
   * returned without the buffer.
   */
  saveState(options: SaveOptions, hurry?: AbortSignal): Promise<LearnerState>
  /**
   * Restores a saved state. New episodes begin if the environments cannot save their state, if actor threads are used, or if the number of
   * threads has changed. The learner must be paused and must not have made an update. Fails with the code `state` if the state does not fit
   * the settings.
   */
  restoreState(state: LearnerState): Promise<void>
}

export interface Learner extends LearnerCalls {
  describe(): LearnerDescription
  /** Resolves once the update count reaches `updates`, or immediately if the learner is paused. */
  reach(updates: number, signal?: AbortSignal): Promise<Progress>
  /**
   * Answers a call of a group of peers that average their gradients, at the next update boundary. The learner then waits, still handling
   * calls, until `inGroup` or `release` is called. An iteration (`begin`) calls `allReduce` for each of its sums and gradients. A learner
   * that is released in the middle of an iteration finishes it alone. Returns null if the learner is paused or pauses before it finishes; a
   * pause also releases the learner from the group. Requires `group` in the learner's description.
   */
  inGroup?(call: GroupCall, allReduce?: AllReduce): Promise<GroupResult | null>
  /** Asks the learner to end the rollout of its group's current iteration with the steps that it has. */
  hurry?(): void
  /**
   * Ends training for good, so that the progress and the saved state agree from then on. An iteration that takes longer than `waitMs` is
   * given up, and its steps do not count.
   */
  settle?(waitMs: number): Promise<void>
  /** Closes the environments after `settle`. The learner's replica can still be read and saved, but no longer changes. */
  closeEnvironments?(): Promise<void>
  progress(): Progress
  /**
   * Calls `listener` at most every 100 ms, and immediately when `solved` is first set, the learner pauses, or it fails. The returned
   * function unsubscribes.
   */
  onProgress(listener: (progress: Progress) => void): () => void
  /** Rejects if the learner fails permanently, for example through a crashed thread or ten bad updates in a row. It never resolves. */
  readonly failed: Promise<never>
  stop(): Promise<void>
}

/**
 * Levels of the relative consensus distance (how far replicas are apart): the `target` to aim for, and the `danger` level at which learning
 * is known to suffer.
 */
export interface ConsensusLevels {
  readonly target: number
  readonly danger: number
}

/**
 * How peers that average by gossip share the collection of one rollout, so that together they collect as much as a single learner would.
 */
export interface Division {
  /** The swarm's steps for each step of this peer. With equal speeds, that is the number of peers. */
  readonly peers: number
  /** The steps that this peer makes in the shortest round (time between two averaging steps) that its network connection allows. */
  readonly leastSteps: number
  /** True if the peer may lower `n_steps` below the manifest's value, although the run has no `Sizing` rule. */
  readonly shortens?: boolean
}

export interface OthersSteps {
  /** The total steps of all other trusted peers. */
  readonly sum: number
  /**
   * The steps of the most advanced other peer. A peer that joined the run advances its schedules to this position. It is 0 on the run's
   * creator.
   */
  readonly lead: number
}
