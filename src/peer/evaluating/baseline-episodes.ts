/** Plays and saves the episodes of baselines (random and constant actions). The evaluator needs `anyPolicy`, but ignores its weights. */
import type { Baseline, EvaluationPlan, EvaluatorFacts } from '../../ports/evaluator.ts'
import type { Player, Referee } from './referee.ts'

export async function playBaseline(referee: Referee, anyPolicy: Player, baseline: Baseline, seed: number, plan: EvaluationPlan) {
  const { seed: _, plan: __, warnings: ___, ...result } = await referee.play(anyPolicy, seed, { ...plan, baseline })
  return { ...result, mostLength: plan.mostLength }
}

export async function playAndSaveBaseline(referee: Referee, anyPolicy: Player, baseline: Baseline, seed: number, plan: EvaluationPlan) {
  const result = await playBaseline(referee, anyPolicy, baseline, seed, plan)
  if (referee.options.isSound?.() !== false) await referee.savedBaselines.add(baseline, seed, plan.episodes, result)
  return result
}

/**
 * Replays the episodes of `plan` with random actions, and drops the saved baselines if the returns differ from the saved ones. An
 * environment that never repeats an episode cannot be checked in this way, and keeps its baselines until this peer stops.
 */
export async function dropStaleBaselines(referee: Referee, anyPolicy: Player, plan: EvaluationPlan): Promise<EvaluatorFacts> {
  const { savedBaselines: saved, options } = referee
  const before = await options.evaluator.describe()
  if (before.seeding === 'unseeded' && !saved.isInherited) return before
  await saved.probed(plan.episodes, await playBaseline(referee, anyPolicy, 'random', saved.first!.seed, plan))
  return options.evaluator.describe()
}
