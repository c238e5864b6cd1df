/**
 * The peer's interface to evaluation. A frozen copy of the replica (this peer's weights and normalisers) plays whole episodes without
 * affecting training, in its own thread (daemon) or inline on virtual time (simulator). All values can be structured-cloned.
 */
import type { InfoMetrics } from './info.ts'
import type { Replica } from './replica.ts'

/** Why the result of an evaluation may mislead. */
export interface EvaluationWarning {
  readonly code: 'evaluation_cut' | 'evaluation_repeats' | 'broken_episodes'
  readonly message: string
}

/** The return of one episode. If the evaluation cut the episode before its end, that is only the return so far. */
export interface Outcome {
  readonly value: number
  readonly isCut: boolean
  /** Set if the episode was cut while it was stuck in a loop. */
  readonly isStuck?: true
  /** Set if a fault of the environment ended the episode. */
  readonly isBroken?: true
  /** The episode's steps. */
  readonly length?: number
  /** The episode's `is_success`, as 0 or 1. Absent if it reported none. */
  readonly success?: number
  /** Present if the plan asked for `traces`, except in a game. */
  readonly trace?: Trace
}

/** Some observations of an episode, before any wrapper. The last point has the final observation. */
export interface Trace {
  /** `earned` is the sum of the rewards of the first `step` steps. `features` is the observation, shortened if it is large. */
  readonly points: readonly { readonly step: number; readonly earned: number; readonly features: readonly number[] }[]
  readonly isTruncated: boolean
}

/** The mean unnormalised returns of one evaluation. The metrics from `info` come from the greedy episodes. */
export interface EvaluationReturns extends InfoMetrics {
  /** The mean return with greedy actions. */
  readonly deterministic: number
  /** The mean return with sampled actions, or null if the policy does not sample. */
  readonly stochastic: number | null
  /** The number of episodes in each of the two means. */
  readonly episodes: number
  /**
   * The greedy episodes whose mean is `deterministic`, with null for an episode that was not played. Evaluations with the same seed and
   * number of episodes list the same episodes in the same order.
   */
  readonly outcomes: readonly (Outcome | null)[]
  /** The time until the first reset of newly created environments returned. It includes the start of any Python processes. */
  readonly startMs?: number
  /** Absent if there are no warnings. */
  readonly warnings?: readonly EvaluationWarning[]
}

/**
 * Actions that ignore the observation: random ones, or a constant one. A number in [0, 1) selects the constant action: it is the action's
 * relative position in the list of allowed discrete actions, or between the lower and upper bounds of continuous ones. A list has
 * a position for each continuous component, and then one for each discrete component. `rule` stands for the user's own rule.
 */
export type Baseline = 'random' | 'rule' | number | readonly number[]

/** How many episodes an evaluation plays, and how it chooses actions. Actions are greedy by default. */
export interface EvaluationPlan {
  readonly episodes: number
  /** The steps after which an episode without a time limit is cut. */
  readonly mostLength: number
  /** If set, the policy's actions are sampled. */
  readonly samples?: true | undefined
  /** If set, these actions are played in place of the policy's. */
  readonly baseline?: Baseline
  /** If set, a policy that can sample plays as many episodes again with sampled actions. */
  readonly alsoSamples?: true
  /** If true, each outcome has the trace of its episode. */
  readonly traces?: boolean
  /** If true, one new instance of the environment plays all episodes, as an environment whose `Seeding` is `ordered` needs. */
  readonly inOrder?: boolean
}

/**
 * What determines an environment's episodes:
 * - `seeded`: only the seed, as far as is known.
 * - `ordered`: the seed and the episodes that the instance has played before, as when it steps through a validation set.
 * - `unseeded`: something else as well, so that even new instances with the same seed do not repeat an episode.
 */
export type Seeding = 'seeded' | 'ordered' | 'unseeded'

export interface EvaluatorFacts {
  /** Whether the policy can sample its actions. */
  readonly samples: boolean
  /** The number of options of each discrete component of an action. `continuous` is the number of continuous components. */
  readonly choices: readonly number[]
  readonly continuous: number
  readonly isMasked: boolean
  /** What determines the environment's episodes, as checked after the first evaluation. Absent means `seeded`. */
  readonly seeding?: Seeding
}

export interface ReplicaEvaluator {
  /** Starts loading the evaluator in the background, so that the first evaluation need not wait. That evaluation reports any failure. */
  prepare?(): void
  /** Starts the evaluator unless it is running. Rejects as `evaluate` does. */
  describe(): Promise<EvaluatorFacts>
  /**
   * Runs one evaluation, with environments seeded from `seed`. Calls must not overlap. Rejects if the environment or the thread fails; the
   * next call then starts afresh. Without `plan`, it plays EVALUATION_EPISODES greedy episodes and as many sampled ones.
   */
  evaluate(replica: Pick<Replica, 'parameters' | 'normalisers'>, seed: number, plan?: EvaluationPlan): Promise<EvaluationReturns>
  stop(): Promise<void>
}
