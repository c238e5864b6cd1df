/** A gossip peer adds the changes that arrived during its rollout before it learns from that rollout. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createWasmEngine } from '../../src/engines/wasm/wasm.ts'
import { makeVectorEnv } from '../../src/envs/registry.ts'
import { wrapVector } from '../../src/envs/wrappers/wrap.ts'
import { Episodes } from '../../src/learn/collect/episodes.ts'
import { Rollout } from '../../src/learn/collect/rollout.ts'
import { createLearner } from '../../src/learn/learner.ts'
import { initialParameters } from '../../src/learn/networks/initialise.ts'
import { createPolicyHead } from '../../src/learn/networks/policy-head.ts'
import { seededRandom } from '../../src/util/random.ts'
import { inlineShards, inShards, SMALL_RUNS, settingsOfFlags } from '../support/machine.ts'
import { assertClose } from './helpers.ts'

const PENDULUM = { env: 'Pendulum-v1', algo: 'ppo', preset: 'modern', set: ['layers=8', 'horizonSteps=100000'] }
const DIVISION = { peers: 8, leastSteps: 0 }

// 416 steps are collected in pieces, and 410 at once. Both hold two truncations in each environment.
for (const length of [410, 416])
  for (const set of [[], ['memory=8']])
    test(`a rollout of ${length} steps ${set} gets the values that newer weights would have recorded`, () => {
      const spec = settingsOfFlags({ ...PENDULUM, set: [...PENDULUM.set, ...set] }).network
      const network = createWasmEngine({ deterministic: true }).build(spec, 64)
      const [older, newer] = [network.allocate(), network.allocate()]
      const values = initialParameters(spec, 1, 'orthogonal', 1)
      const kernel = network.slices.find(({ name }) => name === 'value/kernel')!
      network.write(older, values)
      network.write(newer, values.fill(1, kernel.offset, kernel.offset + 3))
      const [revalued, expected] = [older, newer].map((parameters) => {
        const environment = wrapVector(makeVectorEnv('Pendulum-v1', 2, {}), [])
        const acting = { environment, network, policy: createPolicyHead(network, environment.actionSpace), random: seededRandom(1) }
        return new Rollout({ ...acting, episodes: new Episodes(2, null), length, gamma: 0.9, seed: 1, scores: true }).collectUntil(
          parameters,
        )
      })
      assert.notDeepEqual(revalued!.values, expected!.values)
      revalued!.revalue(newer)
      for (const name of ['values', 'nextValues'] as const) assertClose(revalued!.trajectory[name], [...expected!.trajectory[name]], 1e-4)
    })

test('arrivals are taken between the rollout and its updates, and only by a gossip peer', async () => {
  const core = await createLearner(settingsOfFlags(PENDULUM))
  const seen: number[][] = []
  core.takeArrivalsWith(() => seen.push([core.steps, core.optimiserSteps]))
  core.update()
  const { optimiserSteps } = core
  core.setDivision(DIVISION)
  core.update()
  assert.deepEqual(seen, [[core.steps, optimiserSteps]])
  core.dispose()
})

/** The statistics of one update on a whole rollout, before which the others have moved the policy's mean by `move`. */
async function afterMove(move: number, peers: number, set: string[] = []) {
  const core = await createLearner(settingsOfFlags({ ...PENDULUM, set: [...PENDULUM.set, 'epochs=1', 'batchSize=65536', ...set] }))
  const { parameterCount, slices } = core.description
  const { offset } = slices.find(({ name }) => name === 'mean/bias')!
  core.takeArrivalsWith(() => core.mix(new Float32Array(parameterCount).with(offset, move)))
  core.setDivision({ ...DIVISION, peers })
  core.update()
  const { statistics } = core.progress(false, null)
  core.dispose()
  return statistics
}

for (const lag of ['policyLag=0', 'policyLag=1'])
  test(`with ${lag}, the others' move counts against a peer's clip range`, async () => {
    assert.equal((await afterMove(0, 8, [lag]))['train/clip_fraction'], 0)
    // A move by one standard deviation leaves a ratio within 0.625 and 1.375 for the noise from 0.03 to 0.82, which has a probability of 0.28.
    assertClose([(await afterMove(0.8, 8, [lag]))['train/clip_fraction']!], [0.72], 0.12)
  })

test('the clip range widens with the share of the rollout that others collect', async () => {
  const rangeOf = async (peers: number, set?: string[]) => (await afterMove(0, peers, set))['train/clip_range']!
  assertClose([await rangeOf(1), await rangeOf(2), await rangeOf(8)], [0.2, 0.3, 0.375])
  assertClose([await rangeOf(2, ['clipRange=0.1'])], [0.15])
})

test("an update that leads back from the others' move counts as a move for the adaptive rate", async () => {
  const statistics = await afterMove(2, 8, ['epochs=8'])
  // The policy's rate begins at a quarter of the critic's.
  assert.ok(statistics['train/policy_learning_rate']! < 0.25 * statistics['train/learning_rate']!)
})

test("all shards learn on from the leader's arrivals, and count no sample twice", async () => {
  const { cores, iterate } = await inlineShards(inShards(settingsOfFlags(SMALL_RUNS['the adaptive PPO']), 2), DIVISION)
  const leader = cores[0]!
  const { parameterCount, slices } = leader.description
  const { offset } = slices.find(({ name }) => name === 'mean/bias')!
  const before = leader.normalisers().own
  leader.takeArrivalsWith(() => {
    leader.mergeNormalisers([before.map((moments) => ({ ...moments, count: 1_000 }))])
    leader.mix(new Float32Array(parameterCount).with(offset, 0.5))
  })
  iterate()
  const [first, second] = cores.map((core) => core.saveState({ replay: false }).parameters!)
  assert.deepEqual(second, first)
  assert.ok(Math.abs(first![offset]! - 0.5) < 0.05)
  const { own, all } = leader.normalisers()
  assert.equal(all.at(-1)!.count - own.at(-1)!.count, 1_000)
  assert.equal(cores[1]!.normalisers().all.at(-1)!.count, all.at(-1)!.count)
})
