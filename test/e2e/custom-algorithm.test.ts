/** An algorithm that `src` knows nothing about, registered through the library: it trains, averages, resumes and exports. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { createPeer, loadPolicy, makeEnv, type PeerChoices, type Policy, registerAlgorithm, simulate } from '../../src/index.ts'
import { reinforce } from '../support/reinforce.ts'
import { scratchFolder } from '../support/scratch.ts'

registerAlgorithm(reinforce)

/** A random policy has about 22 on CartPole. */
const LEARNED_RETURN = 80

async function trained(choices: PeerChoices) {
  const peer = createPeer(choices)
  await peer.start()
  await peer.finished
  return peer
}

function greedyReturn(policy: Policy): number {
  const environment = makeEnv('CartPole-v1')
  let { observation } = environment.reset({ seed: 1 })
  for (let steps = 1; ; steps++) {
    const result = environment.step(policy.act(observation, { deterministic: true }) as number)
    if (result.terminated || result.truncated) return steps
    observation = result.observation
  }
}

test('it trains, resumes from its checkpoint bit for bit, and exports a policy that acts', async () => {
  const [once, twice] = [scratchFolder(), scratchFolder()]
  const run = { env: 'CartPole-v1', algo: 'reinforce', seed: 1, deterministic: true, set: { vf_coef: 0.25 } }
  const whole = await trained({ ...run, dataDir: once, until: 'steps=51200' })
  await trained({ ...run, dataDir: twice, until: 'steps=25600' })
  const resumed = await trained({ resume: true, deterministic: true, dataDir: twice, until: 'steps=51200' })
  const [expected, actual] = [await whole.evaluate({ of: 'self', episodes: 10 }), await resumed.evaluate({ of: 'self', episodes: 10 })]
  assert.equal(actual.version, 51_200 / (8 * 16))
  assert.deepEqual(actual, expected)
  assert.ok(actual.mean > LEARNED_RETURN, `${actual.mean}`)

  const file = join(twice, 'policy.safetensors')
  await resumed.export(file, { of: 'self' })
  const policy = await loadPolicy(file)
  assert.equal(policy.facts.algorithm, 'reinforce')
  assert.ok(greedyReturn(policy) > LEARNED_RETURN)
})

test('a second peer joins its run and averages with the first', { timeout: 120_000 }, async (context) => {
  const set = { maxStepsPerSecond: 1_000 }
  const creator = createPeer({ env: 'CartPole-v1', algo: 'reinforce', period: 5, set, dataDir: scratchFolder() })
  context.after(() => creator.stop())
  await creator.start()
  const joiner = createPeer({ join: creator.status().addresses, set, dataDir: scratchFolder() })
  context.after(() => joiner.stop())
  const mixed = joiner.once('mix')
  await joiner.start()
  assert.equal((await mixed).with, creator.status().peer)
  await joiner.stop()
  await creator.stop()
})

test('in the simulator, averaging keeps its replicas together', async () => {
  const swarm = { env: 'CartPole-v1', algo: 'reinforce', nodes: 2, rounds: 20, seed: 1 }
  const [averaged, alone] = [await simulate(swarm), await simulate({ ...swarm, strategy: 'none' })]
  assert.ok(averaged.consensusDistance.at(-1)! < alone.consensusDistance.at(-1)! / 2)
})

test('what its definition does not claim is refused', () => {
  const run = { env: 'CartPole-v1', algo: 'reinforce' }
  assert.throws(() => createPeer({ ...run, env: 'Pendulum-v1' }), { message: /reinforce supports only discrete actions/ })
  assert.throws(() => createPeer({ ...run, set: { memory: 8 } }), { message: /reinforce/ })
  assert.throws(() => createPeer({ ...run, shareExperience: 0.5 }), { message: /--share-experience/ })
  assert.throws(() => createPeer({ ...run, set: { baselineWeight: 11 } }), { code: 'hyperparameter' })
})

test('an id that is taken and an incomplete definition are named', () => {
  const { gamma } = reinforce.hyperparameters
  for (const [definition, message] of [
    [null, /^"undefined" is not a valid id/],
    [{ ...reinforce, id: 'Upper' }, /^"Upper" is not a valid id/],
    [reinforce, /already an algorithm "reinforce"/],
    [{ ...reinforce, id: 'dqn' }, /already an algorithm "dqn"/],
    [
      { id: 'other' },
      /a function network; a function optimiser; a function load; actions: .*the hyperparameter learningRate; a preset "\*"/,
    ],
    [
      { ...reinforce, id: 'other', hyperparameters: { ...reinforce.hyperparameters, gamma: { ...gamma, initial: 2 } } },
      /default \(initial\) for gamma/,
    ],
  ] as const) {
    assert.throws(() => registerAlgorithm(definition as never), { code: 'usage', message })
  }
})
