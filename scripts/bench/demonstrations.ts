/**
 * Training from 50 episodes of a heuristic, on environments whose names the defaults do not get. Figures are scores of the greedy policy, from random
 * actions (0) to the heuristic (1), all on the same seeds: `cloned` before the first update, `lowest` of 40 evaluations, and `last`.
 * The heuristic of Jobs is optimal; that of ShortestJob ignores the weights.
 */
import { spacesOf, withReplayed } from '../../src/daemon/demonstrations.ts'
import { createEngine } from '../../src/engines/create.ts'
import { makeEnv, makeVectorEnv } from '../../src/envs/registry.ts'
import { sampleAction } from '../../src/envs/spaces.ts'
import { wrapVector } from '../../src/envs/wrappers/wrap.ts'
import { clonePolicy } from '../../src/learn/demonstrations/clone.ts'
import { Evaluator } from '../../src/learn/evaluate/evaluate.ts'
import { createLearner } from '../../src/learn/learner.ts'
import { seededRandom } from '../../src/util/random.ts'
import { finished, type Player, recorded } from '../../test/support/demonstrations.ts'
import { CpuWatch } from './measures/cpu.ts'
import { evaluationSeed, replicaOf } from './measures/learner.ts'
import { mean } from './runner/statistics.ts'
import type { Study } from './runner/study.ts'
import { planned, type SuiteRun } from './suite/measure.ts'
import { heuristic as weightedFirst } from './tasks/jobs.ts'

const DEMONSTRATED_EPISODES = 50
const EVALUATIONS = 40

const HEURISTICS = {
  weightedFirst,
  shortestFirst: (observation) => weightedFirst(observation.map((value, i) => (i % 2 === 0 ? value : Math.sign(value)))),
  withVelocity: ([, velocity]) => (velocity! < 0 ? 0 : 2),
  fullThrottle: ([, velocity]) => Float32Array.of(velocity! < 0 ? -1 : 1),
} satisfies Record<string, Player>

export const study: Study<SuiteRun & { readonly heuristic: keyof typeof HEURISTICS }> = {
  setup: { flags: {}, steps: 200_000, episodes: 100 },
  tasks: {
    Jobs: { env: './jobs.ts', heuristic: 'weightedFirst', episodes: 500 },
    ShortestJob: { env: './jobs.ts', heuristic: 'shortestFirst', episodes: 500 },
    MountainCar: { env: 'MountainCar-v0', heuristic: 'withVelocity' },
    MountainCarContinuous: { env: 'MountainCarContinuous-v0', heuristic: 'fullThrottle', episodes: 20 },
  },
  sides: {
    without: {},
    with: { flags: { demonstrations: 'recorded' } },
    apex: { steps: 50_000, flags: { demonstrations: 'recorded', algo: 'apex' } },
    sac: { steps: 15_000, flags: { demonstrations: 'recorded', algo: 'sac' } },
  },
  defaultSides: ['without', 'with'],
  seeds: { first: 1, count: 3 },
  figure: { name: 'last', better: 'higher' },
  async measure(run) {
    const { settings } = await planned(run)
    const { id, options } = settings.environment
    const [spaces, seed, random] = [spacesOf(settings), evaluationSeed(run.seed, 0), seededRandom(run.seed)]
    const returnOf = (player: Player) =>
      mean(recorded(makeEnv(id, options), player, run.episodes, seed).map(({ rewards }) => rewards.reduce((a, b) => a + b)))
    const [floor, heuristic] = [returnOf((_, mask) => sampleAction(spaces.actionSpace, random, mask)), returnOf(HEURISTICS[run.heuristic])]
    const episodes = recorded(makeEnv(id, options), HEURISTICS[run.heuristic], DEMONSTRATED_EPISODES, 1_000 * run.seed)
    const engine = await createEngine('wasm', { deterministic: true })
    const evaluator = new Evaluator(wrapVector(makeVectorEnv(id, run.episodes, options), settings.wrappers), settings.network, engine)
    const learner = await createLearner(withReplayed(settings, episodes, spaces))
    const watch = new CpuWatch()
    if (run.flags.demonstrations)
      learner.adopt(finished(clonePolicy({ episodes, spaces, settings, engine, initial: replicaOf(learner).parameters })))
    const cloningSeconds = watch.seconds
    const curve = Array.from({ length: EVALUATIONS + 1 }, (_, i): [number, number] => {
      while (learner.steps < (i * run.steps) / EVALUATIONS) learner.update()
      return [learner.steps, evaluator.evaluate(replicaOf(learner), { episodes: run.episodes, deterministic: true, seed }).mean]
    })
    const scores = curve.map(([, value]) => (value - floor) / (heuristic - floor))
    const figures = { cloned: scores[0]!, lowest: Math.min(...scores), last: scores.at(-1)! }
    return { figures: { ...figures, heuristic, greedy: curve.at(-1)![1], cloningSeconds }, curve }
  },
}
