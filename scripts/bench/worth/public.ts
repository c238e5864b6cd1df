/** Makes and scores a task of the yardstick's public half. */
import type { ActingReplica } from '../../../src/learn/evaluate/episode-runner.ts'
import { type Cell, type CellPlan, openEvaluator } from '../../../src/sim/compare/cell.ts'
import { inCheckout } from '../measures/command.ts'
import type { PublicTask } from './public-tasks.ts'

/** All runs are scored on the episodes of this seed. */
const EVALUATION_SEED = 1_000_000

/** The fields of a simulation's cell that select the task `name`. */
export function publicEnvironment(name: string): Pick<Cell, 'env' | 'flags'> {
  return { env: inCheckout('scripts/bench/public/environments.py'), flags: { 'set.env.name': name } }
}

/** Returns a function that gives the mean return of a replica with greedy or sampled actions, and the score of that return. */
export async function publicScorer(
  { episodes, random, good }: PublicTask,
  plan: CellPlan,
  cell: Cell,
): Promise<{ play(replica: ActingReplica, isGreedy: boolean): { score: number; mean: number }; close(): void }> {
  const { evaluator } = await openEvaluator(plan, { ...cell, episodes })
  return {
    play(replica, isGreedy) {
      const { mean } = evaluator.evaluate(replica, { episodes, deterministic: isGreedy, seed: EVALUATION_SEED })
      return { score: (mean - random) / (good - random), mean }
    },
    close: () => evaluator.dispose(),
  }
}
