/**
 * The learner as the peer sees it: one asynchronous interface whose values are all structured-cloneable, so that it may live in a thread
 * (daemon) or inline on virtual time (simulator). All parameter vectors that pass here are canonical: slices in the order of
 * `LearnerDescription.slices`, row-major, no padding.
 */
import type { TrainingInfo } from './info.ts'
import type { Chosen, MachineUse } from './machine.ts'
import type { SearchAnswer, SearchCall, SearchProgress, SearchSettings } from './search.ts'

export type Activation = 'tanh' | 'relu' | 'silu' | 'linear'

/** Dense kernels are [inputs, units]; convolution kernels [height, width, inputs, filters], valid padding, NHWC; a convolution's output is flattened row-major where a dense layer follows. */
export type LayerSpec =
  /** `batchNorm`, in critics only: the product is normalised over the batch before a gain and the bias, and each unit's weights keep length 1. */
  | { readonly kind: 'dense'; readonly units: number; readonly activation: Activation; readonly batchNorm?: true }
  | { readonly kind: 'conv'; readonly filters: number; readonly kernel: number; readonly stride: number; readonly activation: Activation }
  | { readonly kind: 'layerNorm' }

/** A linear output of `size` units on top of its own hidden `layers`, which start from the torso's output. */
export interface HeadSpec {
  readonly name: string
  readonly layers: readonly LayerSpec[]
  readonly size: number
  /** Gain of the orthogonal initialisation of the output layer (0.01 for a policy, 1 for a value). */
  readonly gain: number
}

/** A free parameter vector (the log standard deviation of a Gaussian policy). */
export interface VectorSpec {
  readonly name: string
  readonly size: number
  readonly initial: number
}

/** A model of the user's own in the place of layers: which module builds it, and the weights that it has, in canonical order. */
export interface OwnModelSpec {
  /** The file's name without its extension, for people. */
  readonly id: string
  /** SHA-256 of the module's file, hex. */
  readonly digest: string
  readonly weights: readonly { readonly name: string; readonly shape: readonly number[] }[]
}

/** What stands together in an observation, with layers of its own: [n], or a picture [height, width, channels]. */
export interface PartSpec {
  readonly name: string
  readonly shape: readonly number[]
  readonly layers: readonly LayerSpec[]
}

export interface NetworkSpec {
  /** Shape of one observation: [n] or [height, width, channels]. */
  readonly input: readonly number[]
  /** Of an observation [n] with several parts, in their order; what their layers make goes side by side into the torso. Absent: the observation does. */
  readonly parts?: readonly PartSpec[] | undefined
  readonly torso: readonly LayerSpec[]
  /** Units of a gated recurrent unit between torso and heads, which remembers what was seen since an episode began; absent: there is none. */
  readonly memory?: number | undefined
  readonly heads: readonly HeadSpec[]
  readonly vectors: readonly VectorSpec[]
  /** Then `torso` and the heads' `layers` are empty, heads are outputs of the model, and `vectors` are trained beside it. */
  readonly own?: OwnModelSpec | undefined
  /** What judges actions (SAC): its input is an observation, then an action, which is the last of its parts. Whoever only acts does without. */
  readonly critics?: CriticSpec | undefined
}

export type CriticSpec = Omit<NetworkSpec, 'own' | 'critics' | 'parts' | 'memory'> & { readonly parts: readonly PartSpec[] }

/** One named tensor of the canonical arena; offset and length in floats. */
export interface Slice {
  readonly name: string
  readonly shape: readonly number[]
  readonly offset: number
  readonly length: number
}

export type HyperValue = number | string | boolean | null

/** A module file of the user's own, with an environment or a model; `version` is a digest of the file. Its path is local: never in a manifest. */
export interface OwnModule {
  /** Absolute path. */
  readonly file: string
  readonly version: string
  /** Whether the environment gives action masks, where that is known. */
  readonly masked?: boolean
  /** Of a game in turns; known where `masked` is. */
  readonly players?: 2
}

/** What each can do is in engines/capabilities.ts. */
export type EngineName = 'wasm' | 'tfjs'

export interface LearnerSettings {
  /** Modules that the learner's thread registers before it builds anything. */
  readonly modules: readonly OwnModule[]
  /** `opponent`: as of StatedEnvironment. */
  readonly environment: { readonly id: string; readonly options: Readonly<Record<string, unknown>>; readonly opponent?: string | undefined }
  /** Names of wrappers with their options, innermost first. */
  readonly wrappers: readonly { readonly id: string; readonly options: Readonly<Record<string, unknown>> }[]
  readonly algorithm: { readonly id: string; readonly hyperparameters: Readonly<Record<string, HyperValue>> } & Horizon
  readonly network: NetworkSpec
  /** The module that builds `network.own`; null or absent: none was given here. */
  readonly networkModule?: OwnModule | null
  /** Seed of the initial weights: equal for all peers of a run. */
  readonly weightsSeed: number
  /** Seed of this peer's environments and action sampling: different for each peer. */
  readonly actorSeed: number
  readonly engine: EngineName
  readonly deterministic: boolean
  /** `--cores`; absent: nothing is planned. */
  readonly cores?: number
  readonly chosen?: readonly Chosen[]
  /** How it uses them, which the Workers port of a daemon plans; absent: environments are stepped as their options say. */
  readonly machine?: MachineUse
  readonly threads: number
  /** Threads that act beside the learner's own; 0: environments are stepped inside it. Some algorithms have no use for them. */
  readonly actors: number
  /** Mean raw return of the last 100 training episodes at which `solved` is reported; null: never. */
  readonly threshold: number | null
  /** Share of what it learns from that may be other peers' experience; 1: rollouts are collected together; absent: none is taken in or given. */
  readonly experienceShare?: number
  /** Every mix makes the optimiser begin anew, or averages its moments as well; absent: they stay as they are. */
  readonly moments?: MomentsPolicy
  /** Absent: the run is no search. */
  readonly search?: SearchSettings
  /** Environment steps a second at most; null or absent: as many as it can. */
  readonly maxStepsPerSecond?: number | null
  /** The learner holds by itself after this many environment steps (at the next update boundary); null: never. */
  readonly untilSteps: number | null
  /** The same for the steps of all trusted peers together; absent: no limit. */
  readonly untilTotal?: number
}

/** What a mix does to the optimiser's moments, where it does anything. */
export type MomentsPolicy = 'reset' | 'averaged'

/** A running mean of gradients (or their sum, for plain momentum), or of their squares, which are never negative. */
export type MomentKind = 'mean' | 'square'

export interface LearnerDescription {
  readonly slices: readonly Slice[]
  readonly parameterCount: number
  readonly engine: string
  readonly machine?: MachineUse
  /** The optimiser's moments that snapshots bring along and mixes average; absent: none. */
  readonly moments?: readonly MomentKind[]
  /** How what it experienced is laid out for others; absent where it shares nothing. */
  readonly experience?: ExperienceFormat
}

/** What experience looks like that peers share. It follows from the manifest, so that all peers of a run agree. */
export type ExperienceFormat = TransitionFormat | RolloutFormat

export interface TransitionFormat {
  readonly kind: 'transitions'
  readonly observationSize: number
  /** Observations are whole numbers from 0 to 255. */
  readonly bytes: boolean
  /** Of a discrete space; null: actions are `actionWidth` numbers from -1 to 1. */
  readonly actions: number | null
  readonly actionWidth?: number
  /** Whether it says what may be chosen; absent: everything, always. */
  readonly masked?: true
  /** Whether peers fill their memories together, so that each takes all; absent: the best of some. */
  readonly together?: true
}

export interface RolloutFormat {
  readonly kind: 'rollout'
  /** T steps of B environments. */
  readonly steps: number
  readonly environments: number
  readonly observationSize: number
  /** Of a discrete space; null: actions are `actionWidth` numbers. */
  readonly actions: number | null
  readonly actionWidth: number
  /** Of a composite space: how many there are to choose from in each of the first numbers of an action; absent: none of them is a choice. */
  readonly choices?: readonly number[]
  /** Whether it says what could be chosen; absent: everything, always. */
  readonly masked?: true
  /** Rows of one environment, where it has several agents. */
  readonly agents?: number
  /** Of a game in turns. */
  readonly players?: 2
  /** Where rollouts are parts of one that peers collect together: values of each normaliser. Absent: each stands for itself. */
  readonly parts?: readonly number[]
}

/** Where a part of a rollout belongs that peers collect together. */
export interface RolloutPart {
  /** Who collected it: a word that a peer drew, by which all put parts in the same order. */
  readonly collector: number
  /** The next one of a collector goes on with its episodes, unless it leaves a number out. */
  readonly number: number
  /** Environment steps behind the schedules when its policy acted. */
  readonly steps: number
  /** What the collector's environments showed its normalisers, as in a snapshot: all scale by the same then. */
  readonly normalisers: readonly Normaliser[]
}

/** n transitions of m steps each, d numbers an observation; for algorithms with a replay memory. */
export interface SharedTransitions {
  readonly kind: 'transitions'
  /** [n, d] */
  readonly observations: Float32Array
  /** [n, d]; the observation itself where the discount is 0 */
  readonly nextObservations: Float32Array
  /** [n] choices, or [n, a] numbers */
  readonly actions: Int32Array | Float32Array
  /** [n]: m-step sums */
  readonly rewards: Float32Array
  /** [n]: gamma^m, or 0 */
  readonly discounts: Float32Array
  /** [n]: sizes of their author's errors, from which first priorities come */
  readonly tdErrors: Float32Array
  /** [n, m]: what may be chosen in the next observations, where the format is masked */
  readonly nextMasks?: Uint8Array
}

/** T steps of B environments, row t * B + b, with the log-probabilities of the policy that acted. */
export interface SharedRollout {
  readonly kind: 'rollout'
  /** [T * B, d] */
  readonly observations: Float32Array
  /** What follows the last step [B, d]. */
  readonly lastObservations: Float32Array
  /** [T * B] numbers of actions, or [T * B, a] */
  readonly actions: Int32Array | Float32Array
  /** [T * B] */
  readonly logProbs: Float32Array
  /** [T * B] */
  readonly rewards: Float32Array
  /** [T * B], 0 or 1 */
  readonly terminated: Uint8Array
  /** [T * B], 0 or 1 */
  readonly truncated: Uint8Array
  /** [T * B], 1: the step of an agent that was absent, which is terminated as well, or in a game a move that no loss counts; left out where there is none. */
  readonly absent?: Uint8Array
  /** Of a game [T * B], 1: the other player is next. */
  readonly handedOver?: Uint8Array
  /** Of the truncated rows, in their order [k, d]. */
  readonly finalObservations: Float32Array
  /** [T * B, m]: what could be chosen, where the format is masked */
  readonly masks?: Uint8Array
  /** Where the format has parts. */
  readonly part?: RolloutPart
}

export type SharedExperience = SharedTransitions | SharedRollout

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
  /** Absent: the run is no search. */
  readonly search?: SearchProgress
}

/** Running moments of one normaliser (Welford's triple): `count` samples of `mean.length` values each, M2 the sum of squared deviations. */
export interface Normaliser {
  readonly count: number
  readonly mean: Float64Array
  readonly m2: Float64Array
}

export interface Replica {
  readonly parameters: Float32Array
  /** Target network parameters of value-based algorithms. */
  readonly target: Float32Array | null
  readonly version: number
  /** Environment steps behind the schedules. */
  readonly steps: number
  /** What its normalising wrappers know, own and others' together, innermost first; empty without such wrappers. */
  readonly normalisers: readonly Normaliser[]
}

/** Elements of one field of a saved state. */
export type StateArray = Float64Array | Float32Array | Int32Array | Uint32Array | Uint8Array

/**
 * Everything that a learner needs to go on bit for bit, by name. Canonical vectors of [parameterCount]: `parameters`, `target` (of value-based
 * algorithms), and the optimiser's moments `optimiser/0`, `optimiser/1`; the other names belong to the algorithm.
 */
export type LearnerState = Readonly<Record<string, StateArray>>

export interface SaveOptions {
  /** The replay memory as well, which may be a thousand times as large as the rest; without it the memory fills anew. */
  readonly replay: boolean
}

export interface Snapshot extends Replica {
  /** What this peer's own environments showed its normalisers: what travels to others, who must not count anything twice. */
  readonly ownNormalisers: readonly Normaliser[]
  /** Where they are averaged. */
  readonly moments?: Moments
}

/** The optimiser's moments as a learner describes them. */
export interface Moments {
  /** Optimiser steps behind them: Adam corrects its moments by them. */
  readonly steps: number
  /** One moment after the other, each [parameterCount], canonical. */
  readonly values: Float32Array
}

/** What a mix does to the moments: m += delta, and no square falls below what others that know only zeros would have left of it. */
export interface MomentMix {
  /** As `Moments.values`. */
  readonly delta: Float32Array
  /** Whose moments are in `delta`: each with its weight, which together are at most 1, and the steps behind them. */
  readonly others: readonly { readonly weight: number; readonly steps: number }[]
}

/** How far the policy moved in the round before the last iteration: KL divergences on that round's rollout, in nats. */
export interface PolicyMoves {
  /** By the peer's own updates. */
  readonly own: number
  /** By the step that it took in their place. */
  readonly common: number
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
  readonly moves: PolicyMoves | null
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
  /**
   * Multiplies the learning rates of all updates from the next one on; 1 at first, and no part of a saved state: it follows from who is there.
   * `isCommon`: the peer takes common steps, whose rate is that of `swarmSchedule`.
   */
  setRateFactor(factor: number, isCommon?: boolean): Promise<void>
  /** For schedules and limits that count other peers' steps. */
  setOthersSteps(others: OthersSteps): Promise<void>
  /** From the next rollout on, rollouts are `times` smaller than the run's hyper-parameters say, and batches `batchTimes` (absent: the same); 1: as they say. */
  setShrink(times: number, batchTimes?: number): Promise<void>
  /** For the check of the common step: call it after every iteration of a round, before the parameters change. Null: not known, or not yet. */
  policyMoves(): Promise<PolicyMoves | null>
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

/** `peer`: the steps of one peer. `total`: those of all trusted peers together. */
export type HorizonCounts = 'peer' | 'total'

/** Where schedules end. */
export interface Horizon {
  readonly horizonSteps: number
  /** Absent: the steps that the replica has learned from, other peers' too where rollouts are shared or rounds have a common start. */
  readonly horizonCounts?: HorizonCounts
}

export interface OthersSteps {
  /** Of all other trusted peers. */
  readonly sum: number
  /** Of the furthest peer, whose place in the schedules a joiner takes; 0 for the run's creator. */
  readonly lead: number
}
