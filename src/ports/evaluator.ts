/**
 * The peer's interface to evaluation. A frozen copy of the replica plays whole episodes without affecting training, in its own thread
 * (daemon) or inline on virtual time (simulator). All values can be structured-cloned.
 */
import type { InfoMetrics } from './info.ts'
import type { Replica } from './replica.ts'

/** Why the result of an evaluation may mislead. */
export interface EvaluationWarning {
  readonly code: 'evaluation_cut' | 'evaluation_repeats'
  readonly message: string
}

/** The return of one episode. If the evaluation cut the episode before its end, that is only the return so far. */
export interface Outcome {
  readonly value: number
  readonly isCut: boolean
}

/** The mean unnormalised returns of one evaluation. The metrics from `info` come from the greedy episodes. */
export interface EvaluationReturns extends InfoMetrics {
  /** The mean return with greedy actions. */
  readonly deterministic: number
  /** The mean return with sampled actions, or null if the policy does not sample. */
  readonly stochastic: number | null
  /** The number of episodes in each of the two means. */
  readonly episodes: number
  /** The episodes of `deterministic`; null for one that was not played. Equal seeds and numbers of episodes give the same ones in order. */
  readonly outcomes: readonly (Outcome | null)[]
  /** The time until the first reset of new environments had returned, which is when Python's processes start. */
  readonly startMs?: number
  /** Absent if there are no warnings. */
  readonly warnings?: readonly EvaluationWarning[]
}

/**
 * Actions that ignore the observation: random ones, or a constant one. A number in [0, 1) selects the constant action: it is the action's
 * relative position in the list of allowed discrete actions, or between the lower and upper bounds of continuous ones. A list has
 * a position for each continuous component, and then one for each discrete component.
 */
export type Baseline = 'random' | number | readonly number[]

/** The episodes of an evaluation and its actions, which are greedy by default. */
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
  /** If true, one new instance plays all episodes, as an `ordered` environment needs. */
  readonly inOrder?: boolean
}

/**
 * What decides an environment's episodes. `seeded`: its seed, as far as is known. `ordered`: also the episodes that the instance has played
 * before, as in a validation set that is taken in turn. `unseeded`: not even new instances repeat an episode.
 */
export type Seeding = 'seeded' | 'ordered' | 'unseeded'

export interface EvaluatorFacts {
  /** Whether the policy can sample its actions. */
  readonly samples: boolean
  /** The number of options of each discrete component of an action, and the number of continuous components. */
  readonly choices: readonly number[]
  readonly continuous: number
  readonly isMasked: boolean
  /** Checked after the first evaluation. Absent means `seeded`. */
  readonly seeding?: Seeding
}

export interface ReplicaEvaluator {
  /** Begins to load in the background, so that the first evaluation need not wait for that. A failure shows in that evaluation. */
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
