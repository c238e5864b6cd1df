import type { Rehearsal } from '../envs/rehearsal/rehearsal.ts'
import type { WrapperUse } from '../envs/wrappers/wrap.ts'
import type { HyperValue } from '../ports/learner-settings.ts'
import type { Activation, LayerSpec, NetworkSpec } from '../ports/model.ts'
import type { SearchSpace } from '../ports/search-space.ts'
import type { Architecture } from '../ports/tensors.ts'
import type { Normalisers } from './defaults/normalisers.ts'
import type { LagFacts } from './defaults/policy-lag.ts'
import type { ObservationLayout } from './defaults/shapes.ts'

/** The choices with which a run's creator can override the preset or the defaults. */
export interface TaskChoices {
  /** Innermost first. */
  readonly wrappers?: readonly WrapperUse[]
  /** The wrappers from rl-zoo3's `env_wrapper`. They are applied before all other wrappers, and replace those with the same id. */
  readonly innerWrappers?: readonly WrapperUse[]
  /** The number of stacked frames, for all parts of the observation or for the named ones; 1 turns stacking off. */
  readonly frameStack?: number | Readonly<Record<string, number>>
  /** The number of its last actions that the policy sees. */
  readonly actionHistory?: number
  /** Units of the dense layers. */
  readonly layers?: readonly number[]
  /** The units of the critic's dense layers. If given, the critic shares no dense layer with the actor. */
  readonly criticLayers?: readonly number[]
  /** The keys of the observation that only the critics read. Nested keys are joined by dots. */
  readonly criticOnly?: readonly string[]
  readonly normalisers?: Normalisers
  /** Whether the network has convolutions. By default it does if there are images. */
  readonly convolves?: boolean
  /** The first layers for each image. */
  readonly convolutions?: readonly LayerSpec[]
  /** The units of a recurrent layer (GRU) after the torso. */
  readonly memory?: number
  readonly network?: NetworkSpec
  /** The activation of the dense layers. */
  readonly activation?: Activation
  /** How the network reads observation parts with several axes. By default, each part's shape and contents decide. */
  readonly observationLayout?: ObservationLayout
  /** Log standard deviation of continuous actions at the start. */
  readonly logStdInit?: number
}

export interface Task extends TaskChoices, Pick<LagFacts, 'cooperation'> {
  readonly algorithm: string
  readonly environment: string
  readonly environmentOptions: Readonly<Record<string, unknown>>
  /** Name of a preset; the default one when absent. */
  readonly preset?: string
  /** Set if the run starts from Stable-Baselines3's defaults instead of a preset, as an rl-zoo3 entry does. */
  readonly isEntry?: true
  /** Valid, and already merged with the preset and the defaults (settings/new-run.ts). */
  readonly hyperparameters: Readonly<Record<string, HyperValue>>
  /** The names of the hyperparameters that the user gave, which the plan never changes. */
  readonly given?: readonly string[]
  /** Defaults to the preset's horizon. */
  readonly horizonSteps?: number
  /** The ranges to search, if the run is a hyperparameter search. */
  readonly search?: SearchSpace
  /**
   * What a few random steps at start-up showed about the environment (envs/rehearsal). Null if they failed, and absent if none were
   * made.
   */
  readonly survey?: Survey | null
  /** Set if a custom model will replace the planned network. */
  readonly hasOwnModel?: true
  /** Set if the engine cannot read an observation as a table, with layers that all rows share (docs/networks.md). */
  readonly lacksTables?: true
  /** Whether the policy is cloned from demonstrations first. */
  readonly isCloned?: true
  /** The network and wrappers of the policy that the run starts from, which replace the defaults. */
  readonly source?: Architecture
}

/** Whether the run's network has a recurrent layer. */
export function hasMemory({ memory, network }: TaskChoices): boolean {
  return (network === undefined ? memory : network.memory) !== undefined
}

/** The rehearsal of a new run, with the sizes that follow from it. */
export interface Survey extends Rehearsal {
  /**
   * The episodes' time limit in steps. Set only if the run's step budget covers so few episodes that the number of instances must be
   * limited.
   */
  readonly episodeSteps?: number
  /**
   * The default number of instances, if it should differ from the usual number. It is higher if asynchronous instances mostly wait. It is
   * lower if the step budget would otherwise not let each instance finish an episode, or if memory does not allow a process for each.
   */
  readonly environments?: number
}
