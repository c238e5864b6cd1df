/** `criticOnly` through the library: a run, its policy in an environment without the critics' keys, fine-tuning, and swarms. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { registerEnv } from '../../src/envs/registry.ts'
import { loadPolicy, simulate, train } from '../../src/index.ts'
import { startLearnerThread } from '../../src/platform/node/learner/learner-thread.ts'
import { inShards, settingsOfFlags } from '../support/machine.ts'
import { make, observationAt } from '../support/privileged.ts'
import { scratchFolder } from '../support/scratch.ts'

const FILE = join(import.meta.dirname, '../support/privileged.ts')
const [ALL, SEEN] = ['state flags', 'flags']
const GREEDY = { deterministic: true, episodeStart: true }

type Acting = { act(observation: never, options: typeof GREEDY): unknown }

function assertIgnoresState(policy: Acting): void {
  const seen = observationAt(SEEN, 1) as object
  const [without, ...others] = [seen, observationAt(ALL, 1), { ...seen, state: Number.NaN }].map((given) =>
    policy.act(given as never, GREEDY),
  )
  assert.deepEqual(others, [without, without])
}

test('a run is evaluated without the keys, and one that starts from it keeps them for its critic', async () => {
  const folder = scratchFolder()
  const common = { envKwargs: { keys: ALL }, steps: 300, cores: 1, seed: 1, verbose: false }
  const dataDir = join(folder, 'first')
  const policy = await train(FILE, { ...common, criticOnly: ['state'], dataDir, evalEnvKwargs: { keys: SEEN } })
  const path = join(folder, 'policy.safetensors')
  await policy.save(path)
  const loaded = await loadPolicy(path)
  assertIgnoresState(loaded)
  assert.deepEqual(loaded.facts.network.input, [2])
  const [there, here] = [await policy.evaluate({ episodes: 1 }), await policy.evaluate({ episodes: 1, envKwargs: { keys: SEEN } })]
  assert.equal(here.mean, there.mean)
  assertIgnoresState(await train(FILE, { ...common, initFrom: dataDir, dataDir: join(folder, 'second') }))
})

for (const [title, way] of Object.entries({
  gossip: { cooperation: 'gossip' },
  'a group': { cooperation: 'auto' },
  "SAC's shared replay": { algo: 'sac', shareExperience: 'all', learningStarts: 50, batchSize: 16 },
} as const))
  test(`${title} trains with them`, async () => {
    const { policy } = await simulate({
      env: make,
      envKwargs: { keys: ALL },
      criticOnly: 'state',
      nodes: 2,
      steps: 200,
      layers: [8],
      ...way,
    })
    assert.ok(policy.facts.version > 0)
    assertIgnoresState(policy)
  })

test("in two shards, the critic's weights for them are trained", async (context) => {
  registerEnv('privileged-v0', make)
  const set = ['criticOnly=state', 'layers=8', 'environments=2', 'horizonSteps=1000']
  const settings = { ...settingsOfFlags({ env: 'privileged-v0', algo: 'ppo', set }), modules: [{ file: FILE, version: '1' }] }
  const learner = await startLearnerThread(inShards({ ...settings, untilSteps: 1 }, 2))
  context.after(() => learner.stop())
  const { offset, length, shape } = learner.describe().slices.find(({ name }) => name === 'value/dense1/kernel')!
  assert.deepEqual(shape, [5, 8])
  const lastRow = async () => (await learner.snapshot()).parameters.slice(offset + length - 8, offset + length)
  const before = await lastRow()
  await learner.run()
  await learner.reach(Number.MAX_SAFE_INTEGER)
  assert.notDeepEqual(await lastRow(), before)
})

test('DQN is refused', async () => {
  const env = () => ({ ...make(), actionSpace: { kind: 'discrete', n: 2 } as const, step: () => make().step([0]) })
  await assert.rejects(simulate({ env, algo: 'dqn', criticOnly: 'state', nodes: 1, steps: 10 }), /needs an actor and a critic/)
})
