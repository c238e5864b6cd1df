/** Plays a run's baselines (random and constant actions) during training, so that the end of the run waits only for the policy. */
import type { Baseline, EvaluationPlan, EvaluatorFacts } from '../../ports/evaluator.ts'
import { seededRandom } from '../../util/random.ts'
import { dropStaleBaselines, playAndSaveBaseline } from './baseline-episodes.ts'
import { constantsOf, isGridCheap } from './baselines.ts'
import type { EvaluationBudget } from './budget.ts'
import { EPISODES, GLANCE, UNNEEDED_SHARE } from './limits.ts'
import type { Player, Referee } from './referee.ts'

/**
 * Plays the first rounds that the final comparison is likely to need, one baseline for each call of `next`, so that an evaluation that is
 * due never waits for more than one. Each call yields the time of the run before which the next one should not come. `plan` is that of the
 * final evaluation as it would be now. The baselines ignore the weights of `player`.
 */
export async function* earlyBaselines(
  referee: Referee,
  budget: EvaluationBudget,
  player: Player,
  plan: EvaluationPlan,
): AsyncGenerator<number, void> {
  const few = budget.roundUpToWorkers(GLANCE.episodes)
  const { savedBaselines: saved, options } = referee
  saved.begin(seededRandom(options.seed, 'baselines').uint32(), Math.min(plan.episodes, budget.roundUpToWorkers(EPISODES.first)))
  const facts = await dropStaleBaselines(referee, player, { ...plan, episodes: few })
  // An environment with a fixed sequence of episodes gets the number of its episodes from the first evaluation of a policy.
  if (facts.seeding === 'ordered') return
  const { seed, episodes } = saved.first!
  const play = async (baseline: Baseline, count: number) => {
    const round = { ...plan, episodes: count }
    return saved.find(baseline, seed, round) ?? playAndSaveBaseline(referee, player, baseline, seed, round)
  }
  if (few < episodes && episodes < GLANCE.below) {
    const glanceMs = yield* firstRounds(facts, budget, (baseline) => play(baseline, few))
    // A clear win needs no more than these few episodes, so a short run does not pay for the others.
    yield (glanceMs * (episodes / few)) / UNNEEDED_SHARE
  }
  yield* firstRounds(facts, budget, (baseline) => play(baseline, episodes))
}

/** Plays the baselines that `tryConstants` would choose, and random actions. Returns the time of all their episodes. */
async function* firstRounds(
  facts: EvaluatorFacts,
  budget: EvaluationBudget,
  play: (baseline: Baseline) => Promise<{ readonly ms: number }>,
): AsyncGenerator<number, number> {
  async function* playAll(baselines: readonly Baseline[]): AsyncGenerator<number, number> {
    let sumMs = 0
    for (const baseline of baselines) {
      yield 0
      sumMs += (await play(baseline)).ms
    }
    return sumMs
  }
  const { few, grid } = constantsOf(facts)
  const [randomMs, fewMs] = [yield* playAll(['random']), yield* playAll(few)]
  const others = grid?.filter((action) => !few.includes(action)) ?? []
  const isCheap = grid !== null && isGridCheap(grid, (fewMs / few.length) * others.length, budget.finalMs)
  return randomMs + fewMs + (isCheap ? yield* playAll(others) : 0)
}
