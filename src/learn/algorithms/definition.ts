/**
 * All that the rest of Grapevine knows about an algorithm. Code outside an algorithm's folder reads these fields and never compares its id.
 * A definition is data and small pure functions; the learning code stays behind `load`, so that only a run that uses it loads it.
 */

import type { OptimiserSpec } from '../../engines/engine.ts'
import type { BoxSpace, Space } from '../../envs/types.ts'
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
  /** For `--algo` and manifests: a word in lower case. */
  readonly id: string
  /** Other names that `--algo` accepts. */
  readonly aliases?: readonly string[]
  /** One sentence for the reference. */
  readonly about: string
  /** They include `environments` and `rolloutLength`. `finalX` is where the linear schedule of `x` ends. */
  readonly hyperparameters: HyperparameterRules
  readonly conversions?: Conversions
  readonly sb3?: Counterpart
  /** What `--search` varies by default, all of it `mutable`; absent: it cannot search. */
  readonly search?: DefaultRanges
  readonly presets: Presets
  /** Throws `action_space` for actions that it does not support. */
  network(plan: NetworkPlan, observationSpace: BoxSpace, actionSpace: Space): NetworkSpec
  optimiser(hyperparameters: Values): OptimiserSpec
  /** The action spaces that it supports; `bounded`: continuous actions with finite bounds. */
  readonly actions: 'any' | 'discrete' | 'bounded'
  /** What it can learn from other peers' experience; absent: nothing. */
  readonly sharing?: {
    /** A share below 1: rows of each batch from the replay buffer, or whole rollouts with an off-policy correction. */
    readonly sampled?: 'replay' | 'rollouts'
    /** A share of 1: all peers learn from all experience. */
    readonly pooled?: true
    /**
     * A new run measures whether pooling pays, unless its creator chose. `modern`: not with `--preset classic` or a built-in environment, whose runs
     * stay open to every release, nor with agents, which cannot be timed.
     */
    readonly automatic?: 'always' | 'modern'
  }
  /** What its peers learn from the same start. Where that differs, they take rounds with a common start; absent: not measured. */
  readonly changes?: 'differ' | 'agree'
  /** Its algorithm has a `group`. */
  readonly averagesGradients?: true
  /** It plays both sides of games in turns, as `Rollout` lets it; absent: they are refused. */
  readonly games?: true
  /** It can train a recurrent layer (GRU). */
  readonly recurrent?: true
  /** Its rollouts and batches can shrink as the swarm grows (`Algorithm.shrink`). */
  readonly shrinks?: true
  /**
   * How a peer may run more environments than the manifest's; absent: it may not. `rollouts`: with a shorter `rolloutLength`, so that rollouts keep
   * their size. `replay`: without more ado, since updates follow the steps.
   */
  readonly widens?: 'rollouts' | 'replay'
  /** Its network needs the engine wasm and the built-in layers: neither `--engine tfjs` nor `--network`. */
  readonly needsWasm?: true
  /**
   * For environments without a preset. `running`: observations and rewards are normalised as they arrive. `deferred`: observations, and rewards where the
   * preset says so, are stored raw and normalised when they are learned from. Absent: neither, since a replay buffer or actor threads would mix different scales.
   */
  readonly normalisation?: 'running' | 'deferred'
  /** How far replicas may be apart; absent: not measured, so the cautious levels hold. */
  readonly consensus?: ConsensusLevels
  /** The statistics of learn/statistics.ts that it reports, beside those that every algorithm does. */
  readonly statistics?: readonly string[]
  /** Share of random actions of an agent that acts with a copy of the policy; absent: the policy explores by itself. */
  epsilon?(hyperparameters: Values, seed: number, steps: number, horizonSteps: number): number
  load(): Promise<new (context: AlgorithmContext) => Algorithm>
  /** What each of its actor threads runs (`--actors`); absent: it steps its environments in the learner's thread. */
  loadActor?(): Promise<ActorLoop>
}

/** The algorithm's counterpart in Stable-Baselines3, from which an entry of rl-zoo3 starts. */
export interface Counterpart {
  /** The defaults of its arguments, under their names. */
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
 * An entry is named after its environment, or `*` for all others; further presets of an environment are "ENVIRONMENT NAME". Where `*` uses abilities
 * that released peers lack, "* classic" does without them. "* game" takes the place of `*` for games in turns, and "* goals" with hindsight replay.
 */
export type Presets = Readonly<Record<string, Preset>> & { readonly '*': Preset }

/** What a preset reached, and how to see it again. */
interface PresetResult {
  /**
   * Mean return at horizonSteps, its median over the seeds: of the last 100 training episodes, or, for apex and sac, whose actors explore, of
   * greedy ones: 100, or as many as the command says.
   */
  readonly returnMean: number
  readonly seeds: number
  /**
   * Environment steps until the environment's threshold was reached, for apex by 8 evaluations in a row: median and largest over the seeds;
   * null where it has none.
   */
  readonly stepsMedian: number | null
  readonly stepsMax: number | null
  readonly command: string
}

export interface Preset {
  readonly hyperparameters: Readonly<Record<string, HyperValue>>
  readonly network: NetworkPlan
  /** Wrappers of the environment, innermost first; none when absent. Those of a task without a preset are chosen in task-plan.ts. */
  readonly wrappers?: readonly WrapperUse[]
  /** Of `*`: learn/defaults fits its sizes and its network to the environment and the budget. */
  readonly adapts?: true
  /** Of `*`: outliers are screened, and value targets are normalised in place of rewards. */
  readonly normalisesValues?: true
  /** Steps per peer over which the schedules run. */
  readonly horizonSteps: number
  /** Updates between two averaging rounds. */
  readonly period: number
  /** When absent, the learning rate does not rise with the number of peers. */
  readonly swarm?: {
    /** How it does (peer/averaging/scaling.ts). */
    readonly rate: { readonly rule: 'sqrt'; readonly from: number; readonly cap: number }
    /** How many times smaller rollouts and batches get at most; when absent they stay. */
    readonly shrink?: number
    /** When absent, chosen by the size of the model. */
    readonly strategy?: 'broadcast' | 'pairwise'
  }
  /** null: not measured yet. */
  readonly result: PresetResult | null
}
