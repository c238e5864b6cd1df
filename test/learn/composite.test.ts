/** Actions of several choices and a number, from learning to the exported policy. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createEngine } from '../../src/engines/create.ts'
import { layout } from '../../src/engines/layout/layout.ts'
import type { BoxSpace, CompositeSpace } from '../../src/envs/contract/types.ts'
import { registerEnv } from '../../src/envs/registry.ts'
import { createLearner } from '../../src/learn/learner.ts'
import { actorCriticNetwork, duelingNetwork } from '../../src/learn/networks/networks.ts'
import { policyFacts } from '../../src/policies/policy-facts.ts'
import { loadPolicy } from '../../src/policy.ts'
import { evaluatePolicy } from '../../src/saved/evaluate-policy.ts'
import { sealTensors } from '../../src/store/formats/sealed-tensors.ts'
import { policyTensors } from '../../src/store/policy-file.ts'
import { someParameters } from '../support/networks.ts'
import { algorithmSettings, parametersOf } from './toy.ts'

const OBSERVED: BoxSpace = { kind: 'box', shape: [2], low: Float32Array.of(-1, -1), high: Float32Array.of(1, 1) }
const SPACE: CompositeSpace = { kind: 'composite', choices: [2, 3], low: Float32Array.of(-1), high: Float32Array.of(0.6) }
const NETWORK = actorCriticNetwork({ torso: [{ kind: 'dense', units: 8, activation: 'tanh' }], head: [] }, OBSERVED, SPACE)

/** Four steps; each pays 1 for [1, 2, 0.5], less for what differs. */
registerEnv('Toy/Several', () => {
  let step = 0
  const observation = Float32Array.of(1, -1)
  return {
    observationSpace: OBSERVED,
    actionSpace: SPACE,
    reset() {
      step = 0
      return { observation, info: {} }
    },
    step(action) {
      const [first, second, number] = action as Float32Array
      assert.ok(number! >= -1 && number! <= Math.fround(0.6), `${number}`)
      const reward = (first === 1 ? 0.5 : 0) + (second === 2 ? 0.5 : 0) - (number! - 0.5) ** 2
      return { observation, reward, terminated: ++step === 4, truncated: false, info: {} }
    },
    close() {},
  }
})

for (const [algorithm, updates] of [
  ['a2c', 400],
  ['a3c', 600],
  ['impala', 400],
  ['ppo', 1_000],
] as const) {
  test(`${algorithm} finds both choices and the number`, async () => {
    const own = algorithm === 'ppo' ? { rolloutLength: 32, batchSize: 32 } : { entropyCoefficient: 0.001 }
    const learner = await createLearner(algorithmSettings(algorithm, 'Toy/Several', own, { network: NETWORK }))
    while (learner.updates < updates) learner.update()
    const { statistics } = learner.progress(false, null)
    assert.equal(statistics['train/skipped_updates'], 0)
    assert.ok(statistics['train/std']! > 0)
    const parameters = parametersOf(learner)
    learner.dispose()

    const file = { facts: factsOf(algorithm), parameters }
    const engine = await createEngine('wasm', { deterministic: true })
    const { mean } = evaluatePolicy(file, engine, { episodes: 1, deterministic: true, seed: 1 })
    assert.ok(mean > 3.8, `${mean} of 4`)
    const policy = await loadPolicy(sealTensors(policyTensors(file, layout(NETWORK).slices)))
    const [first, second, number] = policy.act([1, -1], { deterministic: true }) as Float32Array
    assert.deepEqual([first, second], [1, 2])
    assert.ok(Math.abs(number! - 0.5) < 0.23)
  })
}

function factsOf(algorithm: string) {
  const environment = { id: 'Toy/Several', options: {} }
  return policyFacts({
    environment,
    ...{ wrappers: [], algorithm, network: NETWORK, normalisers: [], run: '', version: 1, steps: 1, returnMean: null },
  })
}

test('an exported policy heeds masks in each of its choices, keeps numbers in their bounds, and refuses a mask that cannot be', async () => {
  const facts = factsOf('ppo')
  assert.deepEqual(facts.action, {
    kind: 'composite',
    choices: [2, 3],
    size: 1,
    stages: [{ kind: 'clip', low: [-1], high: [Math.fround(0.6)] }],
  })
  const file = { facts, parameters: someParameters(NETWORK, 7) }
  const policy = await loadPolicy(sealTensors(policyTensors(file, layout(NETWORK).slices)))
  const seen = new Set<string>()
  for (let seed = 0; seed < 200; seed++) {
    const actionMask = [true, false, 0, 1, 1]
    const [first, second, number] = policy.act([0.5, 0.5], { seed, actionMask, deterministic: seed % 10 === 0 }) as Float32Array
    seen.add(`${first} ${second}`)
    assert.ok(number! >= -1 && number! <= Math.fround(0.6))
  }
  assert.deepEqual([...seen].sort(), ['0 1', '0 2'])
  const act = (actionMask: number[]) => policy.act([0.5, 0.5], { actionMask })
  assert.throws(() => act([1, 1, 1]), { code: 'shape', message: "The array 'actionMask' has 3 elements where 5 are needed." })
  assert.deepEqual([...(act([0, 1, 0, 0, 0]) as Float32Array)].slice(0, 2), [1, 0])
  assert.equal((policy.act([0.5, 0.5], { actionMask: [null, [0, 0, 1]] }) as Float32Array)[1], 2)
  assert.throws(() => policy.act([0.5, 0.5], { actionMask: [[1, 1, 1], null] }), {
    code: 'shape',
    message: "The array 'actionMask' has 6 elements where 5 are needed.",
  })
})

test('Ape-X refuses several choices at once in one sentence', () => {
  assert.throws(() => duelingNetwork({ torso: [], head: [] }, OBSERVED, SPACE), {
    code: 'action_space',
    message:
      'DQN (apex) chooses among a number of actions, and those of this environment are multi-discrete or mixed; use ppo, or sac for continuous actions.',
  })
})
