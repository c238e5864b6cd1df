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

/** The mean unnormalised returns of one evaluation. The metrics from `info` come from the greedy episodes. */
export interface EvaluationReturns extends InfoMetrics {
  /** The mean return with greedy actions. */
  readonly deterministic: number
  /** The mean return with sampled actions, or null if the policy does not sample. */
  readonly stochastic: number | null
  /** The number of episodes in each of the two means. */
  readonly episodes: number
  /** Absent if there are no warnings. */
  readonly warnings?: readonly EvaluationWarning[]
}

export interface ReplicaEvaluator {
  /**
   * Runs one evaluation, with environments seeded from `seed`. Calls must not overlap. Rejects if the environment or the thread fails; the
   * next call then starts afresh.
   */
  evaluate(replica: Pick<Replica, 'parameters' | 'normalisers'>, seed: number): Promise<EvaluationReturns>
  stop(): Promise<void>
}
