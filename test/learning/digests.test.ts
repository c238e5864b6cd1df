/**
 * Guards learning in CI, where the long learning tests do not run. Each default recipe makes a short deterministic run, planned as
 * `grapevine start` plans it. The plan has a digest as well as the weights, because some settings act only late in a run.
 */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { test } from 'node:test'
import { replicaOf } from '../../scripts/bench/measures/learner.ts'
import { TASKS } from '../../scripts/bench/small/tasks.ts'
import { withSurvey } from '../../src/daemon/surveyed.ts'
import { registerEnv } from '../../src/envs/registry.ts'
import { createLearner } from '../../src/learn/learner.ts'
import { planRun } from '../../src/peer/joining/create.ts'
import { learnerSettings } from '../../src/peer/run/run.ts'
import type { NewRun } from '../../src/settings/new-run.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { seededRandom } from '../../src/util/random.ts'
import { lottery } from '../support/lottery.ts'
import { filesOf } from '../support/tiers.ts'

for (const [name, { make, maxEpisodeSteps = null }] of Object.entries(TASKS)) registerEnv(`Small/${name}`, { make, maxEpisodeSteps })
registerEnv('Small/Lottery', () => lottery({ usual: -1, rare: 1_000 }))

/** The seed of the environments and of exploration. */
const ACTOR_SEED = 2_885_900_973

const OF_PPO = 'learning/collapse training/delayed training/invariance python/defaults'

/** The algorithm, the environment, the steps, the digests of the weights and of the plan, and the learning tests that stand behind them. */
const RUNS = [
  ['ppo', 'Small/Lottery', 20_000, '1531d778f4c8 e20e586448a9', OF_PPO],
  ['ppo', 'Small/Dispatch', 4_000, '9ef0c9aebd40 454c444bc215', OF_PPO],
  ['ppo', 'Small/Acrobot', 4_000, '736843e82ba3 ec318e6f7bf6', OF_PPO],
  ['ppo', 'Small/Arm', 4_000, 'fee48811cda8 dd4896463307', OF_PPO],
  ['ppo', 'Small/WideDials', 4_000, '5e3c9bf4623e e277c27dd7c8', OF_PPO],
  ['ppo', 'Small/Portfolio', 2_000, '34a643e0fe1e f8e45226a2f8', 'learning/'],
  ['ppo', 'CartPole-v1', 2_000, '57893ad4e376 d400d868a51c', 'learning/'],
  ['ppo', 'MinAtar/Breakout-v0', 1_000, 'fa4d0f73fbc9 52ebcb322b22', 'learning/ e2e/environments'],
  ['a2c', 'CartPole-v1', 4_000, 'c1c04d044bcf a7128bff920c', 'learning/ training/algorithms'],
  ['a3c', 'CartPole-v1', 4_000, 'ebe6ecc5cfdd fb663ac57688', 'learning/ training/algorithms'],
  ['impala', 'CartPole-v1', 4_000, 'dea9d27c1f09 78c9e8deca58', 'learning/ training/algorithms'],
  ['apex', 'Small/Dispatch', 1_600, '4c7f29d58011 75a6657784df', 'training/apex training/invariance'],
  ['sac', 'Small/Arm', 1_200, 'ca5e7dec5b20 61c076e03f1f', 'learning/sac training/invariance'],
] as const

async function digestOf(algo: string, env: string, steps: number) {
  const flags = { env, algo, seed: 1, cores: 1, actors: 0, deterministic: true, until: `steps=${steps}` }
  const peer = await withSurvey(resolveSettings({ command: 'start', addresses: [], file: null, modules: [], randomSeed: 0, flags }))
  const { experience: _, ...plan } = planRun((peer.run as { newRun: NewRun }).newRun, seededRandom(1), 'digests')
  const learner = await createLearner({ ...learnerSettings(plan, peer, 'digests', false), actorSeed: ACTOR_SEED })
  while (learner.steps < steps) learner.update()
  assert.ok(learner.updates > 0, 'the run is too short to learn')
  const { parameters } = replicaOf(learner)
  learner.dispose()
  const recipe = JSON.stringify([plan.algorithm, plan.wrappers, plan.network])
  return [parameters, recipe].map((part) => createHash('sha256').update(part).digest('hex').slice(0, 12)).join(' ')
}

for (const [algo, env, steps, expected, tests] of RUNS)
  test(`${algo} learns the same on ${env}`, async () => {
    const digest = await digestOf(algo, env, steps)
    assert.equal(
      digest,
      expected,
      `Learning has changed. Before you renew the digest to '${digest}', run: npm run test:release -- ${tests}`,
    )
  })

test('the learning tests that a failure names exist', () => {
  const files = filesOf('release')
  const missing = RUNS.flatMap((run) => run[4].split(' ')).filter((part) => !files.some((path) => path.includes(part)))
  assert.deepEqual(missing, [])
})
