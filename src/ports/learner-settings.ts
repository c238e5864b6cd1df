/** What a learner is built from: the manifest's choices and this machine's. Structured-cloneable. */
import type { Demonstration } from './demonstrations.ts'
import type { Goals } from './goals.ts'
import type { Chosen, MachineUse } from './machine.ts'
import type { NetworkSpec } from './model.ts'
import type { MomentsPolicy } from './replica.ts'
import type { SearchSettings } from './search.ts'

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
  readonly goals?: Goals
}

/** What each can do is in engines/capabilities.ts. */
export type EngineName = 'wasm' | 'tfjs'

/** Of TensorFlow.js; `tensorflow` is the native one. */
export type BackendName = 'tensorflow' | 'wasm' | 'cpu'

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
  /** Absent: the first that works here. */
  readonly backend?: BackendName
  readonly deterministic: boolean
  /** `--cores`; absent: nothing is planned. */
  readonly cores?: number
  /** `--max-memory`, within which workers are planned. */
  readonly memoryLimitBytes?: number | null | undefined
  /** The path of what a callback sets in training instances of a Python environment. */
  readonly attributesFile?: string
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
  /** For an off-policy learner's batches, as its wrappers would give them; absent: this peer has none. */
  readonly demonstrations?: readonly Demonstration[]
  /** Absent: the run is no search. */
  readonly search?: SearchSettings
  /** Environment steps a second at most; null or absent: as many as it can. */
  readonly maxStepsPerSecond?: number | null
  /** The learner holds by itself after this many environment steps (at the next update boundary); null: never. */
  readonly untilSteps: number | null
  /** The same for the steps of all trusted peers together; absent: no limit. */
  readonly untilTotal?: number
}

/** `peer`: the steps of one peer. `total`: those of all trusted peers together. */
export type HorizonCounts = 'peer' | 'total'

/** Where schedules end. */
export interface Horizon {
  readonly horizonSteps: number
  /** Absent: the steps that the replica has learned from, other peers' too where rollouts are shared or rounds have a common start. */
  readonly horizonCounts?: HorizonCounts
}
