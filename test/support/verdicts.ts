/** Simulated returns with a known truth, for the error rates of `learned` and `improving`. All noise has a standard deviation of 1. */
import { judge, tryConstants } from '../../src/peer/evaluating/baselines.ts'
import { Contest } from '../../src/peer/evaluating/contest.ts'
import { isImproving } from '../../src/peer/evaluating/trend.ts'
import type { Baseline } from '../../src/ports/evaluator.ts'
import type { Random } from '../../src/ports/random.ts'
import { sampleOf } from '../../src/util/statistics.ts'

const normal = (random: Random) => Math.sqrt(-2 * Math.log(1 - random.uniform())) * Math.cos(2 * Math.PI * random.uniform())
const rareLoss = (chance: number) => (random: Random) => (chance - Number(random.uniform() < chance)) / Math.sqrt(chance * (1 - chance))

export const NOISES = {
  normal,
  // Student's t with three degrees of freedom.
  heavy: (random: Random) => normal(random) / Math.hypot(normal(random), normal(random), normal(random)),
  'loss-in-20': rareLoss(0.05),
  'loss-in-100': rareLoss(0.01),
}
export type Noise = keyof typeof NOISES

/**
 * `learned` for a policy that is `gain` above the one good constant action of four, with time for `episodes`. That action returns exactly
 * 0, as doing nothing often does, so no noise of the baseline hides the policy's skew.
 */
export async function simulatedLearned(random: Random, noise: Noise, gain: number, episodes: number): Promise<boolean | null> {
  type Player = 'greedy' | 'sampled' | Baseline
  const returnOf = (player: Player) => {
    if (String(player) === '0.375') return 0
    return NOISES[noise](random) + (player === 'greedy' || player === 'sampled' ? gain : -1)
  }
  const play = async (player: Player, _: number, length: number) =>
    Array.from({ length }, () => ({ value: returnOf(player), isCut: false }))
  const contest = new Contest(play, 10, { now: () => 0 })
  const constants = await tryConstants(contest, { samples: true, choices: [4], continuous: 0, isMasked: false }, 0)
  return (await judge<Player>(contest, { greedy: 'greedy', sampled: 'sampled' }, constants, (now) => 2 * now.episodes <= episodes)).learned
}

/**
 * `improving` after 32 evaluations of 20 episodes, over which the return rises evenly by `gain`. With a `memory`, the policy also wanders
 * with a standard deviation of 1, and that is the correlation between two evaluations in a row.
 */
export function simulatedImproving(random: Random, noise: Noise, gain: number, memory: number | null): boolean | null {
  let wander = normal(random)
  const points = Array.from({ length: 32 }, (_, i) => {
    wander = memory === null ? 0 : memory * wander + Math.sqrt(1 - memory * memory) * normal(random)
    return { steps: i + 1, ...sampleOf(Array.from({ length: 20 }, () => (gain * i) / 32 + wander + NOISES[noise](random))) }
  })
  return isImproving(points, 0)
}
