/**
 * Guards learning in CI, where the long learning tests do not run. Each default recipe makes a short deterministic run, planned as
 * `grapevine start` plans it. The digest covers the plan as well as the weights, because some settings act only late in a run.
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

/** The seed of the environments and of exploration, with which every release has recorded its digests. */
const ACTOR_SEED = 2_885_900_973

const OF_PPO = 'learning/collapse training/delayed training/invariance python/defaults'

/** The algorithm, the environment, the steps, the digest, and the learning tests that stand behind that digest. */
const RUNS = [
  ['ppo', 'Small/Lottery', 20_000, 'b44505479167', OF_PPO],
  ['ppo', 'Small/Dispatch', 4_000, '817add109448', OF_PPO],
  ['ppo', 'Small/Acrobot', 4_000, 'e9c57987549a', OF_PPO],
  ['ppo', 'Small/Arm', 4_000, '59007e0b0eca', OF_PPO],
  ['ppo', 'Small/WideDials', 4_000, 'c9b348190d45', OF_PPO],
  ['ppo', 'Small/Portfolio', 2_000, 'ccc17e42bf24', 'learning/'],
  ['ppo', 'CartPole-v1', 2_000, 'd43d483df769', 'learning/'],
  ['ppo', 'MinAtar/Breakout-v0', 1_000, 'a89c78db40e8', 'learning/ e2e/environments'],
  ['a2c', 'CartPole-v1', 4_000, '96845125b16b', 'learning/ training/algorithms'],
  ['a3c', 'CartPole-v1', 4_000, 'bcb37295f8e8', 'learning/ training/algorithms'],
  ['impala', 'CartPole-v1', 4_000, 'f487ae193a4d', 'learning/ training/algorithms'],
  ['apex', 'Small/Dispatch', 1_600, '965967c9ee42', 'training/apex training/invariance'],
  ['sac', 'Small/Arm', 1_200, '863e002f4ff8', 'learning/sac training/invariance'],
] as const

async function digestOf(algo: string, env: string, steps: number, stored?: { preset?: string; set?: string[] }) {
  const flags = { env, algo, ...stored, seed: 1, cores: 1, actors: 0, deterministic: true, until: `steps=${steps}` }
  const peer = await withSurvey(resolveSettings({ command: 'start', addresses: [], file: null, modules: [], randomSeed: 0, flags }))
  const { experience: _, ...plan } = planRun((peer.run as { newRun: NewRun }).newRun, seededRandom(1), 'digests')
  // No release has stored the length of an episode.
  if (stored?.set) Reflect.deleteProperty(plan.algorithm!, 'episodeSteps')
  const learner = await createLearner({ ...learnerSettings(plan, peer, 'digests', false), actorSeed: ACTOR_SEED })
  while (learner.steps < steps) learner.update()
  assert.ok(learner.updates > 0, 'the run is too short to learn')
  const { parameters } = replicaOf(learner)
  learner.dispose()
  const recipe = JSON.stringify([plan.algorithm, plan.wrappers, plan.network])
  return createHash('sha256').update(recipe).update(parameters).digest('hex').slice(0, 12)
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

// The hyperparameters of this version never change. Its digests may, but only when a rule that all versions share is mended or deleted.
// docs/upgrading.md must then say what a stored run learns differently.
for (const [env, steps, expected] of [
  ['Small/Lottery', 20_000, 'ae1f84ea45d8'],
  ['Small/Dispatch', 4_000, '00951d9b5201'],
  ['Small/Arm', 4_000, '5093ba26f1a2'],
] as const)
  test(`the first version of the recipe learns the same on ${env}`, async () => {
    assert.equal(await digestOf('ppo', env, steps, { set: ['recipeVersion=1'] }), expected)
  })

test('the learning tests that a failure names exist', () => {
  const files = filesOf('release')
  const missing = RUNS.flatMap((run) => run[4].split(' ')).filter((part) => !files.some((path) => path.includes(part)))
  assert.deepEqual(missing, [])
})

for (const [algo, env, steps, expected] of [
  ['ppo', 'Small/Lottery', 20_000, '43c31f2bf8a3'],
  ['ppo', 'Small/Dispatch', 4_000, 'b01afb72074b'],
  ['ppo', 'Small/Arm', 4_000, '59007e0b0eca'],
  ['apex', 'Small/Dispatch', 1_600, '00eab5086c37'],
  ['sac', 'Small/Arm', 1_200, '475151f5239f'],
] as const)
  test(`the preset modern-1 of ${algo} learns what earlier defaults did on ${env}`, async () => {
    assert.equal(await digestOf(algo, env, steps, { preset: 'modern-1' }), expected)
  })
