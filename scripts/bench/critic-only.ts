/**
 * What a critic gains from the true state of a robot with noisy sensors (tasks/noisy-robot.ts). On all sides the actor sees four frames of
 * the sensors. The figure is the steps until the greedy return has made 90% of the mean gain of the side `plain`, which has no state.
 * On the side `seeing`, the actor reads the state too. The side `sb3` is Stable-Baselines3 without the state (critic-only/rival.py), and its
 * runs in critic-only/stored.jsonl are not repeated.
 */
import { join } from 'node:path'
import { withSurvey } from '../../src/daemon/surveyed.ts'
import { instanceSeed, seedsFrom } from '../../src/envs/contract/seeds.ts'
import { registerEnv } from '../../src/envs/registry.ts'
import { evaluatorFor } from '../../src/learn/evaluate/replica-evaluation.ts'
import { createLearner } from '../../src/learn/learner.ts'
import { planRun } from '../../src/peer/joining/create.ts'
import { learnerSettings } from '../../src/peer/run/run.ts'
import type { NewRun } from '../../src/settings/new-run.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { meanOf } from '../../src/util/numbers.ts'
import { seededRandom } from '../../src/util/random.ts'
import { replicaOf } from './measures/learner.ts'
import { runPython, storedFigures } from './public/runs.ts'
import type { Result, Row, Run, Study } from './runner/study.ts'
import { id, make } from './tasks/noisy-robot.ts'

const EVALUATIONS = 30
const EVALUATION = { episodes: 48, deterministic: true, seed: 1_000_000 }
const SHARE_OF_GAIN = 0.9

interface RobotRun extends Run<'algo' | 'steps' | 'flags' | 'python'> {
  readonly isRival?: true
}

async function measureRival({ algo, steps, seed, python }: RobotRun): Promise<Result> {
  const folder = join(import.meta.dirname, 'critic-only')
  const words = [algo, steps, seed, EVALUATIONS].map(String)
  const episodes = Array.from({ length: EVALUATION.episodes }, (_, k) => String(instanceSeed(seedsFrom(EVALUATION.seed) + k)))
  const returns = storedFigures(folder, words) ?? (await runPython(python, join(folder, 'rival.py'), [...words, ...episodes]))
  const curve = Object.entries(returns).map(([made, greedy]): [number, number] => [Number(made), greedy])
  return { figures: { greedy: curve.at(-1)![1] }, curve }
}

async function measureOurs({ algo, steps, seed, flags }: RobotRun): Promise<Result> {
  registerEnv(id, make)
  const set = [
    `horizonSteps=${steps}`,
    'frameStack=4',
    'actionHistory=0',
    ...Object.entries(flags).map((pair) => pair.join('=').replace(/^set\./, '')),
  ]
  const start = { command: 'start', addresses: [], file: null, modules: [], randomSeed: 0 } as const
  const peer = await withSurvey(resolveSettings({ ...start, flags: { env: id, algo, seed, set, until: `steps=${steps}` } }))
  const { experience: _, ...plan } = planRun((peer.run as { newRun: NewRun }).newRun, seededRandom(seed), 'bench')
  const settings = learnerSettings(plan, peer, 'bench', false)
  const [learner, evaluator] = [await createLearner(settings), await evaluatorFor(settings)]
  const curve = Array.from({ length: EVALUATIONS + 1 }, (_, i): [number, number] => {
    while (learner.steps < (i * steps) / EVALUATIONS) learner.update()
    return [learner.steps, evaluator.evaluate(replicaOf(learner), EVALUATION).mean]
  })
  const { 'train/explained_variance': explained = Number.NaN } = learner.progress(false, null).statistics
  learner.dispose()
  evaluator.dispose()
  return { figures: { greedy: curve.at(-1)![1], explained }, curve }
}

function withSteps(rows: readonly Row[]): Row[] {
  const [first = 0, last = 0] = [0, -1].map((at) => meanOf(rows[0]!.results.map(({ curve }) => curve!.at(at)![1])))
  const goal = first + SHARE_OF_GAIN * (last - first)
  const stepsOf = ({ curve }: Result): number => curve!.find(([, greedy]) => greedy >= goal)?.[0] ?? Number.POSITIVE_INFINITY
  return rows.map((row) => ({ ...row, results: row.results.map((one) => ({ ...one, figures: { steps: stepsOf(one), ...one.figures } })) }))
}

export const study: Study<RobotRun> = {
  setup: { flags: {}, python: 'python3' },
  tasks: { ppo: { algo: 'ppo', steps: 60_000 }, sac: { algo: 'sac', steps: 6_000 } },
  sides: {
    plain: { flags: { 'set.env.state': 'false' } },
    criticOnly: { flags: { 'set.criticOnly': 'state' } },
    seeing: {},
    sb3: { isRival: true },
  },
  seeds: { first: 1_000, count: 10 },
  figure: { name: 'steps', better: 'lower' },
  isLight: true,
  isUntimed: true,
  measure: (run) => (run.isRival ? measureRival(run) : measureOurs(run)),
  derive: withSteps,
}
