/**
 * Evaluation as the peer sees it: a frozen replica plays whole episodes beside training, in a thread of its own (daemon) or inline on virtual
 * time (simulator), and training notices nothing. Values are structured-cloneable.
 */
import type { InfoMetrics } from './info.ts'
import type { Replica } from './replica.ts'

/** Why the result of an evaluation may mislead. */
export interface EvaluationWarning {
  readonly code: 'evaluation_cut' | 'evaluation_repeats'
  readonly message: string
}

/** Mean raw returns over the episodes of one evaluation; metrics from `info` are of the greedy ones. */
export interface EvaluationReturns extends InfoMetrics {
  /** Of the likeliest actions. */
  readonly deterministic: number
  /** Of sampled actions; null where the policy samples none. */
  readonly stochastic: number | null
  /** Episodes behind each of the two. */
  readonly episodes: number
  /** Absent: none. */
  readonly warnings?: readonly EvaluationWarning[]
}

export interface ReplicaEvaluator {
  /** One at a time. Environments of this evaluation are seeded from `seed`. Rejects when the environment or the thread fails; the next call starts anew. */
  evaluate(replica: Pick<Replica, 'parameters' | 'normalisers'>, seed: number): Promise<EvaluationReturns>
  stop(): Promise<void>
}
