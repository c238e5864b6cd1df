/**
 * All that the rest of Grapevine knows about an algorithm. Code outside an algorithm's folder reads these fields and never compares its id.
 * A definition is data and small pure functions; the learning code stays behind `load`, so that only a run that uses it loads it.
 */

import type { OptimiserSpec } from '../../engines/engine.ts'
import type { BoxSpace, Space } from '../../envs/contract/types.ts'
import type { WrapperUse } from '../../envs/wrappers/wrap.ts'
import type { ConsensusLevels } from '../../ports/learner.ts'
import type { HyperValue } from '../../ports/learner-settings.ts'
import type { Activation, NetworkSpec } from '../../ports/model.ts'
import type { ActorLoop } from '../collect/actors.ts'
import type { NetworkPlan } from '../networks/networks.ts'
import type { Algorithm, AlgorithmContext } from './algorithm.ts'
import type { Conversions } from './conversions.ts'
import type { DefaultRanges, HyperparameterRules } from './rules.ts'

export interface AlgorithmDefinition<Values = Readonly<Record<string, HyperValue>>> {
  /** The algorithm's name in `--algo` and in a run's manifest (the settings that all its peers share): one lower-case word. */
  readonly id: string
  /** Other names that `--algo` accepts. */
  readonly aliases?: readonly string[]
  /** One sentence for the hyperparameter reference in the manual. */
  readonly about: string
  /** Must include `environments` and `rolloutLength`. A hyperparameter `finalX` is the end of the linear schedule of `x`. */
  readonly hyperparameters: HyperparameterRules
  readonly conversions?: Conversions
  readonly sb3?: Counterpart
  /** The hyperparameters that `--search` varies by default, all of which must be `mutable`. Absent if search is not supported. */
  readonly search?: DefaultRanges
  readonly presets: Presets
  /**
   * Set if `--preset classic` selects the general preset "* classic" even for an environment with a tuned preset, which it would otherwise
   * select.
   */
  readonly classicIsGeneral?: true
  /** Builds the network's specification. Throws `action_space` for an unsupported action space. */
  network(plan: NetworkPlan, observationSpace: BoxSpace, actionSpace: Space): NetworkSpec
  optimiser(hyperparameters: Values): OptimiserSpec
  /** The supported action spaces. `bounded` means continuous actions with finite bounds. */
  readonly actions: 'any' | 'discrete' | 'bounded'
  /** How the algorithm can learn from other peers' experience. Absent if it cannot. */
  readonly sharing?: {
    /**
     * How a share of other peers' experience below 1 (`--share-experience`) is used: as rows of each replay batch, or as whole rollouts
     * with an off-policy correction.
     */
    readonly sampled?: 'replay' | 'rollouts'
    /**
     * Set if `--share-experience all` is accepted. With `sampled: 'replay'`, all peers then learn from all transitions. Any other algorithm
     * cooperates as it does without the flag.
     */
    readonly pooled?: true
    /**
     * Set if a new run measures whether sharing all experience is faster, and decides by itself, unless the user has chosen. That is
     * skipped for the plain `--preset classic`, for built-in environments, whose steps take microseconds, and for external agents (the
     * user's program steps the environment), whose steps cannot be timed.
     */
    readonly automatic?: true
  }
  /**
   * Whether peers that start from the same parameters make similar updates (`agree`) or not (`differ`). `--outer rounds` is accepted only
   * with `differ`. Absent if this was not measured.
   */
  readonly changes?: 'differ' | 'agree'
  /** Set if the algorithm implements `Algorithm.group`. */
  readonly averagesGradients?: true
  /** Set if the algorithm can play both sides of a turn-based game through `Rollout`. Otherwise games are refused. */
  readonly games?: true
  /** Set if the algorithm can train a recurrent layer (GRU). */
  readonly recurrent?: true
  /** Set if rollouts and batches can shrink as the swarm grows (`Algorithm.shrink`). */
  readonly shrinks?: true
  /**
   * How a peer may run more environments than the manifest says; absent if it may not. `rollouts`: with a shorter `rolloutLength`, so that
   * rollouts keep their size. `replay`: with no other change, because the number of updates follows the number of steps.
   */
  readonly widens?: 'rollouts' | 'replay'
  /** Set if the network needs the wasm engine and the built-in layers, which rules out `--engine tfjs` and `--network`. */
  readonly needsWasm?: true
  /**
   * How environments without a preset are normalised. `running`: observations and rewards are normalised as they arrive. `deferred`:
   * observations, and rewards if the preset says so, are stored raw and normalised when they are learned from. If absent, nothing is
   * normalised, because a replay buffer or actor threads would mix different scales.
   */
  readonly normalisation?: 'running' | 'deferred'
  /** The boolean hyperparameter that turns `normalisation` on. If absent, `normalisation` is always on. */
  readonly normalisesWith?: string
  /**
   * How far apart the peers' parameters may drift before learning suffers. If this was not measured, it is absent and cautious default
   * levels apply.
   */
  readonly consensus?: ConsensusLevels
  /** The statistics from learn/statistics.ts that the algorithm reports in addition to the common ones. */
  readonly statistics?: readonly string[]
  /**
   * The fraction of random actions for an external agent that acts with a copy of the policy. Absent if the policy explores by sampling.
   */
  epsilon?(hyperparameters: Values, seed: number, steps: number, horizonSteps: number): number
  load(): Promise<new (context: AlgorithmContext) => Algorithm>
  /** Loads the loop that each actor thread runs (`--actors`). If absent, environments are stepped in the learner's thread. */
  loadActor?(): Promise<ActorLoop>
  /** Set if the actor threads also make the updates, which therefore stay on the CPU. */
  readonly updatesInActors?: true
}

/** The algorithm's counterpart in Stable-Baselines3. Its defaults are the base to which an rl-zoo3 entry is applied. */
export interface Counterpart {
  /** The default arguments, under Stable-Baselines3's names. */
  readonly defaults: Readonly<Record<string, HyperValue>>
  /** Further hyperparameters, under our names, that make the algorithm act like its counterpart. */
  readonly hyperparameters: Readonly<Record<string, HyperValue>>
  /** Units and activation of the hidden layers. */
  readonly layers: readonly number[]
  readonly activation: Activation
  /** The critic's key in `net_arch`. */
  readonly critic?: 'vf' | 'qf'
  /** Updates between two averaging rounds. */
  readonly period: number
}

/**
 * An algorithm's presets by name. A preset is named after its environment, and `*` serves all other environments. Further presets for an
 * environment are named "ENVIRONMENT NAME". "* classic" is the plain algorithm, without the additions of `*`. "* game"
 * replaces `*` for turn-based games, and "* goals" replaces it with hindsight replay. "* large goals" replaces "* goals" if observations
 * are large (learn/defaults/goals.ts).
 */
export type Presets = Readonly<Record<string, Preset>> & { readonly '*': Preset }

/** The presets of a presets.json. An entry with `sameAs` takes the fields that it lacks from the entry that it names. */
export function presetsOf(file: Readonly<Record<string, { readonly sameAs?: string; readonly result: unknown }>>): Presets {
  const entries = Object.entries(file).map(([name, { sameAs = name, ...own }]) => [name, { ...file[sameAs], ...own }])
  return Object.fromEntries(entries)
}

/** The measured result of a preset, and the command that reproduces it. */
interface PresetResult {
  /**
   * The median over the seeds of the mean return at `horizonSteps`. The mean is over the last 100 training episodes. For apex and sac,
   * whose actors explore, it is over greedy episodes: 100, or as many as the command says.
   */
  readonly returnMean: number
  readonly seeds: number
  /**
   * The environment steps until the threshold was reached (for apex, in 8 consecutive evaluations): the median and the maximum over the
   * seeds. Null if the environment has no threshold.
   */
  readonly stepsMedian: number | null
  readonly stepsMax: number | null
  readonly command: string
}

export interface Preset {
  readonly hyperparameters: Readonly<Record<string, HyperValue>>
  readonly network: NetworkPlan
  /** The environment's wrappers, innermost first; none if absent. For an environment without a preset, the spaces decide them. */
  readonly wrappers?: readonly WrapperUse[]
  /** For `*` only: learn/defaults adapts the preset's sizes and network to the environment and the step budget. */
  readonly adapts?: true
  /** For `*` only: outliers are filtered, and value targets are normalised instead of rewards. */
  readonly normalisesValues?: true
  /** Steps per peer over which the schedules run. */
  readonly horizonSteps: number
  /** If the run's budget has fewer steps than this, the general preset is the default instead. */
  readonly leastSteps?: number
  /** Updates between two averaging rounds. */
  readonly period: number
  /** When absent, the learning rate does not rise with the number of peers. */
  readonly swarm?: {
    /** How the learning rate rises with the number of peers (peer/gossip/snapshots/scaler.ts). */
    readonly rate: { readonly rule: 'sqrt'; readonly from: number; readonly cap: number }
    /** The largest factor by which rollouts and batches shrink. If absent, they keep their size. */
    readonly shrink?: number
    /** The averaging strategy. If absent, the size of the model decides. */
    readonly strategy?: 'broadcast' | 'pairwise'
  }
  /** Null if the preset has not been measured. */
  readonly result: PresetResult | null
}
