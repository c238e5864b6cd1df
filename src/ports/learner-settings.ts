/**
 * The settings that a learner is built from. Some come from the manifest (the settings that all peers of a run share), and the others are
 * local to this machine. All values can be structured-cloned.
 */

import type { ReplayedDemonstrations } from './demonstrations.ts'
import type { InstanceUse, Sharing } from './files.ts'
import type { Goals } from './goals.ts'
import type { Chosen, GpuUse, GpuWish, MachineUse } from './machine.ts'
import type { NetworkSpec } from './model.ts'
import type { MomentsPolicy } from './replica.ts'
import type { SearchSettings } from './search.ts'

export type HyperValue = number | string | boolean | null

/**
 * A user's module file with a custom environment or model. `version` is a digest of the file. The path is local, and never goes into a
 * manifest.
 */
export interface OwnModule {
  /** Absolute path. */
  readonly file: string
  readonly version: string
  /** Whether the environment provides action masks. Absent if that is not known yet. */
  readonly masked?: boolean
  /** Set for a turn-based two-player game. It is determined together with `masked`. */
  readonly players?: 2
  readonly goals?: Goals
  /** True if the environment returns promises, or lives in the user's program. Its instances are then in another thread. */
  readonly isRemote?: true
  /** Appended to the environment's id when it is registered. */
  readonly idSuffix?: string
  /** The id under which the environment is registered, if its run was created with its other form (util/class-and-file.ts). */
  readonly idInRun?: string
  /** The value of `--env`, while the module waits for the options of its run. Until it is loaded, `version` covers only its own file. */
  readonly untried?: string
}

/** The engine that computes the networks. engines/capabilities.ts lists what each engine supports. */
export type EngineName = 'wasm' | 'webgpu' | 'tfjs'

/** The TensorFlow.js backend. `tensorflow` is the native one. */
export type BackendName = 'tensorflow' | 'wasm' | 'cpu'

export interface LearnerSettings {
  /** Set for an evaluator whose `environment` is that of `--eval-env`. */
  readonly inEvalEnv?: true
  /** In an evaluator's settings: the user's rule, which plays as the baseline `rule` (envs/identity/rule.ts). */
  readonly rule?: string
  /** Modules that the learner's thread registers before it builds anything. */
  readonly modules: readonly OwnModule[]
  /** In a two-player game, returns are measured against `opponent`. If `opponent` is absent, they are measured against random play. `sharing` says whether instances need a process or a thread each. */
  readonly environment: {
    readonly id: string
    readonly options: Readonly<Record<string, unknown>>
    readonly opponent?: string | undefined
    readonly sharing?: Sharing | undefined
  }
  /** Names of wrappers with their options, innermost first. */
  readonly wrappers: readonly { readonly id: string; readonly options: Readonly<Record<string, unknown>> }[]
  readonly algorithm: {
    readonly id: string
    readonly hyperparameters: Readonly<Record<string, HyperValue>>
    readonly sizing?: Sizing
  } & Horizon &
    Circumstances
  readonly network: NetworkSpec
  /** The module that builds the custom model `network.own`. Null or absent if none was given on this machine. */
  readonly networkModule?: OwnModule | null
  /** Seed of the initial weights: equal for all peers of a run. */
  readonly weightsSeed: number
  /** Seed of this peer's environments and action sampling: different for each peer. */
  readonly actorSeed: number
  /** The engine on the CPU. */
  readonly engine: EngineName
  /** Absent if the peer must not use a GPU. */
  readonly gpuWish?: GpuWish | undefined
  /** Set by the plan if the learner trains on a GPU, with the engine `webgpu` in place of `engine`. */
  readonly gpu?: GpuUse | undefined
  /** If absent, the first backend that works on this machine is used. */
  readonly backend?: BackendName
  readonly deterministic: boolean
  /**
   * The number of CPU cores that this peer may use (`--cores`). If absent, the numbers of workers and threads are not planned
   * automatically.
   */
  readonly cores?: number
  /** The number of peers that divide this machine's memory and its limit on threads. The default is 1. */
  readonly localPeers?: number | undefined
  /** The value of `--max-memory`. The planned workers must fit within it. */
  readonly memoryLimitBytes?: number | null | undefined
  /** The path of the file through which a callback's `set_attr` calls reach the training instances of a Python environment. */
  readonly attributesFile?: string
  /**
   * Protects the files that an environment writes, such as logs, from instances that do not train. With `yields`, such an instance stops
   * instead of writing to a file that training writes. `note` is the path at which the first such conflict is recorded. `copies` is the
   * folder into which a file is copied before such an instance empties the file.
   */
  readonly files?: Pick<InstanceUse, 'yields' | 'note' | 'copies'>
  /**
   * True if the peer follows the run without training (`--observe`). Its environment instances then get the role `check` instead of
   * `train`, to protect the log files that a training peer may write at the same paths.
   */
  readonly observes?: boolean
  /** True if an environment that has worked and then keeps failing is waited for. Only a learner in a thread of its own can wait. */
  readonly waitsOutOutages?: boolean
  /** The number of peers that this peer expects to train with, itself included. If absent, it plans to train alone. */
  readonly members?: number
  /** The names of the settings that the user gave explicitly. The automatic planning of workers and threads must not change them. */
  readonly chosen?: readonly Chosen[]
  /**
   * How the learner uses this machine's cores, as planned by the daemon's `Workers` port. If absent, environments are stepped as their
   * options say.
   */
  readonly machine?: MachineUse
  readonly threads: number
  /**
   * The number of actor threads besides the learner's thread. With 0, the learner's thread steps the environments. Some algorithms ignore
   * this setting.
   */
  readonly actors: number
  /** The mean unnormalised return of the last 100 training episodes at which `solved` is reported. If null, it is never reported. */
  readonly threshold: number | null
  /**
   * The fraction of the learner's data that may come from other peers; 1 means shared replay. If absent, no experience is sent or
   * received.
   */
  readonly experienceShare?: number
  /** Whether each averaging step resets the optimiser's moments or averages them too. If absent, they are left unchanged. */
  readonly moments?: MomentsPolicy
  /**
   * Demonstrations for an off-policy learner's batches, already transformed as the run's wrappers would transform them. Absent if this peer
   * has none.
   */
  readonly demonstrations?: ReplayedDemonstrations
  /** Absent unless the run is a hyperparameter search. */
  readonly search?: SearchSettings
  /** The most environment steps per second. If null or absent, there is no limit. */
  readonly maxStepsPerSecond?: number | null
  /** The learner pauses at the first update boundary after this many environment steps. If null, there is no limit. */
  readonly untilSteps: number | null
  /** Like `untilSteps`, but counts the steps of all trusted peers together. If absent, there is no limit. */
  readonly untilTotal?: number
  /** True if the run is expected to end at a goal or a plateau, before `untilSteps` and `untilTotal`. */
  readonly hasGoal?: boolean
  /** Only the run's creator has it. */
  readonly budget?: RunBudget | undefined
}

/**
 * The rule by which rollouts and minibatches follow the steps that the run will make (learn/sizes/sizes.ts). Runs without the rule use
 * the hyperparameters `rolloutLength` and `batchSize`.
 */
export interface Sizing {
  /** A rollout has `perRoot` times the square root of the run's steps, in `minibatches` minibatches. */
  readonly rule: 'root'
  readonly perRoot: number
  /** The fewest steps of a rollout, if the run is long enough for that. */
  readonly leastRollout?: number
  /** The fewest samples of a minibatch, if that differs from the usual limit. */
  readonly leastMinibatch?: number
  readonly minibatches: number
  /** The sizes that the user set explicitly. The rule leaves these at the values of their hyperparameters. */
  readonly given: readonly ('environments' | 'batchSize')[]
}

/** Facts that a run's creator records for the algorithm besides its hyperparameters. */
export interface Circumstances {
  /** Set if the hyperparameters are PPO's general defaults, fitted to this run, and do not come from a tuned preset or an rl-zoo3 entry. */
  readonly fitted?: true
  /** Set if the run began with a trained policy. An off-policy algorithm then skips its random actions before `learningStarts`. */
  readonly pretrained?: true
  /** Set if the run has a single environment instance although the user did not ask for that. Peers may then create more instances. */
  readonly freeInstances?: true
  /** The time limit of an episode in steps. Set only if episodes are not known to end sooner, and few of them fit the run's budget. */
  readonly episodeSteps?: number
  /**
   * The memory of one stored observation, in which each frame counts once and in the type that the creator measured. Set only if that is
   * less than the network's input takes as floats.
   */
  readonly observationBytes?: number
}

/** Whose steps the schedules count: one peer's (`peer`), or those of all trusted peers together (`total`). */
export type HorizonCounts = 'peer' | 'total'

/**
 * `horizon` is where the schedules of a new run would end with the current `--until`, or null if that sets no step or time budget.
 * `isStated` is true if the run's manifest states the same horizon.
 */
export interface RunBudget {
  readonly horizon: Horizon | null
  readonly isStated: boolean
}

/** The number of environment steps at which the hyperparameter schedules end. */
export interface Horizon {
  readonly horizonSteps: number
  /**
   * If absent, the schedules count the steps that the replica has learned from. With shared replay or
   * in a group, that includes other peers' steps.
   */
  readonly horizonCounts?: HorizonCounts
  /**
   * The schedules end after this many seconds of the run's elapsed time. If `horizonCounts` is also set, they end at `horizonSteps` if that
   * comes first. Otherwise steps do not count.
   */
  readonly horizonSeconds?: number
  /** Set if the run has no step or time budget. Its schedules then advance ever more slowly and never end. */
  readonly horizonOpen?: true
}
