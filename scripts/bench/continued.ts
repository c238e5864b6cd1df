/**
 * PPO's defaults in one run of 100k steps, beside runs that reach those steps in several calls. Each call restores the last one's state with
 * a larger budget, as `train` and `--resume` do. Scores are those of small.ts.
 */
import { registerEnv } from '../../src/envs/registry.ts'
import { createLearner } from '../../src/learn/learner.ts'
import { planRun } from '../../src/peer/joining/create.ts'
import { learnerSettings } from '../../src/peer/run/run.ts'
import type { LearnerState } from '../../src/ports/replica.ts'
import type { NewRun } from '../../src/settings/new-run.ts'
import { type PeerSettings, resolveSettings } from '../../src/settings/settings.ts'
import { seededRandom } from '../../src/util/random.ts'
import { inCheckout } from './measures/command.ts'
import { replicaOf } from './measures/learner.ts'
import { meanWithError } from './runner/statistics.ts'
import type { Result, Row, Run, Study } from './runner/study.ts'
import { scorerOf } from './small/measure.ts'
import { SMALL, TASKS } from './small/tasks.ts'

interface ContinuedRun extends Run<'env'> {
  /** The run's steps at the end of each call. */
  readonly budgets: readonly number[]
  /** If true, the schedules end with the first call, as they do for a joiner that hears of no other horizon. */
  readonly keepsHorizon?: true
}

export const study: Study<ContinuedRun> = {
  setup: {},
  tasks: Object.fromEntries(Object.keys(SMALL).map((env) => [env, { env }])),
  defaultTasks: ['Arm', 'Dials', 'Signals'],
  sides: {
    'one-call': { budgets: [100_000] },
    'two-calls': { budgets: [5_000, 100_000] },
    'first-horizon': { budgets: [5_000, 100_000], keepsHorizon: true },
    'ten-calls': { budgets: Array.from({ length: 10 }, (_, i) => 10_000 * (i + 1)) },
  },
  seeds: { first: 1, count: 10 },
  figure: { name: 'score', better: 'higher' },
  isLight: true,
  isUntimed: true,
  measure: measureContinued,
  overall: (rows) => ({ text: rows.map(lineOf).join('\n') }),
}

function lineOf({ task, side, results }: Row): string {
  const { mean, error } = meanWithError(results.map(({ figures }) => figures.score!))
  return `${task}, ${side}: ${mean.toFixed(3)} ± ${error.toFixed(3)}`
}

async function measureContinued({ env, seed, budgets, keepsHorizon }: ContinuedRun): Promise<Result> {
  const task = TASKS[env]!
  registerEnv('Small', { make: task.make, maxEpisodeSteps: task.maxEpisodeSteps ?? null })
  const peerOf = (steps: number): PeerSettings => {
    const flags = { env: 'Small', algo: 'ppo', seed, until: `steps=${steps}` }
    return resolveSettings({ command: 'start', addresses: [], file: null, modules: [], randomSeed: 0, flags })
  }
  const manifest = planRun((peerOf(budgets[0]!).run as { newRun: NewRun }).newRun, seededRandom(seed), 'bench')
  const scorer = await scorerOf(inCheckout('.'), task, manifest)
  let [state, figures] = [null as LearnerState | null, {}]
  for (const steps of budgets) {
    const learner = await createLearner(learnerSettings(manifest, peerOf(steps), 'bench', keepsHorizon === true))
    if (state !== null) learner.restoreState(state)
    while (!learner.exhausted) learner.update()
    state = learner.saveState({ replay: true })
    if (steps === budgets.at(-1)) figures = scorer(replicaOf(learner))
    learner.dispose()
  }
  return { figures }
}
