/** Measures an environment's returns without any learning: with random actions, and with the best constant action. */
import { layout } from '../../engines/layout/layout.ts'
import type { Evaluation } from '../../learn/evaluate/evaluation.ts'
import { constantsOf } from '../../peer/evaluating/baselines.ts'
import type { Baseline } from '../../ports/evaluator.ts'
import { type Cell, type CellPlan, measured, openEvaluator } from './cell.ts'
import { BASELINES, FINAL_EPISODES } from './limits.ts'
import { SUSTAINED_EPISODES, SUSTAINED_EVALUATIONS } from './sustained.ts'

/** All three figures are mean returns, or success rates if the comparison judges runs by those. */
export interface Baselines {
  readonly random: number
  /** Null if no constant action ends its episodes. */
  readonly constant: number | null
  /** The level that a run must sustain to count as clearly better than both baselines. */
  readonly bar: number
}

/** The constant actions are ranked on the episodes of one seed, and the best action is then measured on the episodes of another seed. */
const SEEDS = { ranking: 500_000, measuring: 600_000 }

/** Plays the baselines in the environment of one run ("cell") of a comparison. Errors from that environment are rethrown. */
export async function playBaselines(plan: CellPlan, cell: Cell): Promise<Baselines> {
  const { evaluator, network } = await openEvaluator(plan, cell)
  const replica = { parameters: new Float32Array(layout(network).parameterCount), normalisers: [] }
  try {
    const options = { episodes: FINAL_EPISODES, deterministic: true, seed: SEEDS.measuring }
    const random = evaluator.evaluate(replica, { ...options, baseline: 'random' })
    // A constant action often never ends an episode that has no time limit, as when it walks into a wall.
    const mostLength = BASELINES.lengthTimes * Math.max(...random.lengths)
    const play = (baseline: Baseline, more = {}) => evaluator.evaluate(replica, { ...options, baseline, mostLength, ...more })
    const { few, grid } = constantsOf(evaluator.describe())
    const ranked = (grid !== null && grid.length <= BASELINES.mostConstants ? grid : few)
      .map((action) => ({ action, played: play(action, { episodes: SUSTAINED_EPISODES, seed: SEEDS.ranking }) }))
      // Skip an action if one of its episodes was cut short with a negative return, because that return would have kept falling.
      .filter(({ played }) => !played.outcomes.some((outcome) => outcome?.isCut && outcome.value < 0))
      .sort((a, b) => measured(b.played, cell) - measured(a.played, cell))
    const constant = ranked[0] && play(ranked[0].action)
    const bar = Math.max(...[random, constant ?? random].map((played) => barOf(played, cell)))
    return { random: measured(random, cell), constant: constant ? measured(constant, cell) : null, bar }
  } finally {
    evaluator.dispose()
  }
}

/** The baseline's mean, plus the margin by which a run's sustained mean could exceed it by chance. */
function barOf(played: Evaluation, cell: Cell): number {
  const mean = measured(played, cell)
  const deviation = cell.ofSuccess ? Math.sqrt(mean * (1 - mean)) : played.deviation
  const sustained = SUSTAINED_EVALUATIONS * (cell.episodes ?? SUSTAINED_EPISODES)
  return mean + BASELINES.errors * deviation * Math.sqrt(1 / played.returns.length + 1 / sustained)
}
