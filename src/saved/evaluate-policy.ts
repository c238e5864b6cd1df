/** Evaluates a trained policy over whole episodes in its environment, outside of training. */

import { createEngine } from '../engines/create.ts'
import type { Engine } from '../engines/engine.ts'
import { instancesWithin, withAllAgents } from '../learn/collect/instances.ts'
import { finished } from '../learn/evaluate/evaluate.ts'
import type { Evaluation } from '../learn/evaluate/evaluation.ts'
import { Exploitability } from '../learn/evaluate/exploitability.ts'
import { withMoreRows } from '../learn/evaluate/more-rows.ts'
import type { OpponentChoice } from '../learn/evaluate/opponents.ts'
import type { EvaluationOptions } from '../learn/evaluate/options.ts'
import { keptLimitWarnings, repeatsWarning } from '../learn/evaluate/warnings.ts'
import { MAX_EVALUATION_ROWS } from '../learn/limits.ts'
import { registerSavedNetwork } from '../platform/node/own-network.ts'
import { SavedEvaluator } from '../platform/node/saved-evaluator.ts'
import { Explainer } from '../policies/explain.ts'
import { replicaOf } from '../policies/saved-statistics.ts'
import type { BackendName } from '../ports/learner-settings.ts'
import type { Importance } from '../ports/play.ts'
import type { PolicyFacts, PolicyFile } from '../ports/policy.ts'

export interface PolicyPlay extends EvaluationOptions {
  /** The opponent in a two-player game. Defaults to the opponent of the policy's run. */
  readonly opponent?: OpponentChoice | undefined
  /**
   * The number of environment copies that share the episodes. By default as many as are useful, and no more than in training. A given 1
   * plays the episodes in order.
   */
  readonly nEnvs?: number | undefined
  /** The user's rule, which then plays in place of the policy, in the policy's environment. */
  readonly rule?: string | undefined
}

export interface PlayedPolicy extends PolicyFile {
  /**
   * The episode time limit (in steps) that was used in training. Set if that limit is still applied although the environment differs from
   * the training environment.
   */
  readonly keptLimit?: number
}

export interface PolicyEvaluation extends Evaluation {
  /** True if actions were sampled, false if they were greedy (the most probable action, or the highest Q value). */
  readonly sampled: boolean
  readonly nEnvs: number
}

/** The engine that plays a saved policy. `module` is the value of `--network`. Throws as `registerSavedNetwork` does. */
export async function engineFor({ network }: PolicyFacts, module: string | null = null, backend?: BackendName): Promise<Engine> {
  return createEngine(await registerSavedNetwork(network, module), { deterministic: true, backend })
}

function copiesFor({ facts }: PolicyFile, { episodes, nEnvs }: PolicyPlay): number {
  return withAllAgents(Math.min(episodes, nEnvs ?? instancesWithin(MAX_EVALUATION_ROWS, facts)), facts.environment)
}

/**
 * Plays whole episodes and returns their statistics. Throws the environment registry's errors, `network_mismatch` if the environment's
 * spaces do not fit the policy, and by default `broken_episodes` if the environment fails.
 */
export function evaluatePolicy(policy: PlayedPolicy, engine: Engine, options: PolicyPlay): PolicyEvaluation {
  const rows = copiesFor(policy, options)
  const { nEnvs, opponent, rule } = options
  const evaluator = new SavedEvaluator(policy.facts, engine, rows, opponent, rule)
  const exact = Exploitability.of(policy.facts, engine)
  try {
    const replica = replicaOf(policy)
    const how = {
      broken: 'fails' as const,
      ...options,
      inOrder: nEnvs === 1,
      countsAlikeOnce: true,
      ...(rule !== undefined && { baseline: 'rule' as const }),
    }
    const first = evaluator.evaluate(replica, how)
    // Each copy of such an environment begins with the same entry of its set, whatever the seed.
    const isOrdered = !first.inOrder && evaluator.opened().describe().seeding === 'ordered'
    const { games, ...evaluation } = isOrdered && nEnvs === undefined ? evaluator.evaluate(replica, { ...how, inOrder: true }) : first
    const isWarned = evaluation.inOrder || evaluation.warnings.some(({ code }) => code === 'evaluation_repeats')
    const repeats = isOrdered && !isWarned ? [repeatsWarning(rows - 1, rows)] : []
    const measured = exact && { exploitability: exact.measure(replica, options.deterministic) }
    return {
      ...evaluation,
      ...(games && { games: { ...games, ...measured } }),
      sampled: rule === undefined && evaluator.opened().samples && !options.deterministic,
      nEnvs: evaluation.inOrder ? 1 : rows,
      areDependent: evaluation.areDependent || (isOrdered && !evaluation.inOrder),
      warnings: [...evaluation.warnings, ...repeats, ...keptLimitWarnings(evaluation.lengths, policy.keptLimit)],
    }
  } finally {
    evaluator.dispose()
    exact?.dispose()
  }
}

/** The permutation importance of each observation part, most important first (see explain.ts). Throws like `evaluatePolicy`. */
export function explainPolicy(policy: PolicyFile, engine: Engine, options: PolicyPlay): readonly Importance[] {
  const explainer = new Explainer(policy.facts, engine, copiesFor(policy, options), options.opponent)
  let facts: PolicyFile['facts']
  try {
    return finished(explainer.explain(replicaOf(policy), options))
  } catch (error) {
    facts = withMoreRows(policy.facts, error)
  } finally {
    explainer.dispose()
  }
  return explainPolicy({ ...policy, facts }, engine, options)
}
