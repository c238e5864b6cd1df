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
    test(`a rollout of ${length} steps ${set} gets the values and log-probabilities that newer weights would have recorded`, () => {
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
      const logProbs = new Float32Array(revalued!.rows)
      revalued!.revalue(newer, logProbs)
      assertClose(logProbs, [...expected!.logProbs!], 1e-4)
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

test("a peer's updates are clipped against the caught-up policy, so they do not undo the others' move", async () => {
  const core = await createLearner(settingsOfFlags({ ...PENDULUM, set: [...PENDULUM.set, 'epochs=1', 'batchSize=65536'] }))
  const { parameterCount, slices } = core.description
  const { offset } = slices.find(({ name }) => name === 'mean/bias')!
  core.takeArrivalsWith(() => core.mix(new Float32Array(parameterCount).with(offset, 0.6)))
  core.setDivision(DIVISION)
  core.update()
  // Against the collecting policy, three quarters of the ratios would lie outside the clip range before the first update.
  assert.ok(core.progress(false, null).statistics['train/clip_fraction']! < 0.01)
  core.dispose()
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
