/** `probabilities`, `meanAndStd`, `value` and `qValues` of policies whose outputs are known. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createEngine } from '../../src/engines/create.ts'
import { actingPart, layout } from '../../src/engines/layout/layout.ts'
import { CriticStatistics, savedCriticStatistics } from '../../src/learn/networks/critic-statistics.ts'
import { softActorCriticNetwork } from '../../src/learn/networks/networks.ts'
import { restoreFields, saveFields } from '../../src/learn/state.ts'
import { forAgent } from '../../src/policies/agent-policy.ts'
import { policyFacts } from '../../src/policies/policy-facts.ts'
import { criticsOf } from '../../src/policies/saved-critics.ts'
import { policyOf } from '../../src/policies/trained-policy.ts'
import { loadPolicy } from '../../src/policy.ts'
import type { ActionStage, PolicyFacts } from '../../src/ports/policy.ts'
import { sealTensors } from '../../src/store/formats/sealed-tensors.ts'
import { policyTensors } from '../../src/store/policy-file.ts'
import { facts, head } from '../support/exported.ts'
import { someParameters, someValues } from '../support/networks.ts'
import { assertClose } from './helpers.ts'

/** Of two inputs; each output is its weight times the first. */
function linear(weights: Readonly<Record<string, readonly number[]>>, more: Partial<PolicyFacts> = {}) {
  const heads = Object.entries(weights).map(([name, { length }]) => ({ ...head(name, length), layers: [] }))
  const parameters = Float32Array.from(Object.values(weights).flatMap((row) => [...row, ...Array(2 * row.length).fill(0)]))
  return policyOf({
    facts: { ...facts({ input: [2], torso: [], heads, vectors: [] }, []), action: { kind: 'discrete', n: 3 }, ...more },
    parameters,
  })
}

const ODDS = { logits: [1, 3, 4].map(Math.log), value: [2] }
const [ONE, TWO] = [
  [1, 0],
  [2, 0],
]
const rounded = (values: Float32Array) => Array.from(values, (value) => Number(value.toFixed(5)))

test('an actor-critic, with masks, batches and an agent that has fewer actions', () => {
  const policy = linear(ODDS, { roles: [{ agents: ['a'], inputs: [{ from: 0, size: 1 }], choices: [2], numbers: [] }] })
  assert.deepEqual(rounded(policy.probabilities(ONE)), [0.125, 0.375, 0.5])
  assert.deepEqual(
    policy
      .probabilities([ONE, TWO], {
        actionMask: [
          [1, 0, 1],
          [1, 1, 0],
        ],
      })
      .flatMap(rounded),
    [0.2, 0, 0.8, 0.1, 0.9, 0],
  )
  assert.deepEqual(policy.value([ONE, TWO]), [2, 4])
  assert.deepEqual(rounded(forAgent(policy, 'a').probabilities([1])), [0.25, 0.75])
  assert.throws(() => policy.value([ONE, TWO], { actionMask: [[1, 1, 1]] }), { code: 'shape' })
})

test('DQN is greedy, and its value is the best allowed Q value', () => {
  const policy = linear({ value: [10], advantage: [1, 2, 6] })
  assert.deepEqual([policy.value(ONE), policy.value(ONE, { actionMask: [1, 1, 0] })], [13, 9])
  assert.deepEqual(rounded(policy.probabilities(ONE, { actionMask: [1, 1, 0] })), [0, 1, 0])
})

test('DQN has a Q value for each action, in the units of the rewards', () => {
  const roles = [{ agents: ['a'], inputs: [{ from: 0, size: 1 }], choices: [2], numbers: [] }]
  const policy = linear({ value: [10], advantage: [1, 2, 6] }, { rewardScale: 2, roles })
  assert.deepEqual(policy.qValues([ONE, TWO]).flatMap(rounded), [16, 18, 26, 32, 36, 52])
  assert.deepEqual([...policy.qValues(ONE, { actionMask: [1, 0, 1] })], [16, Number.NEGATIVE_INFINITY, 26])
  assert.deepEqual([...forAgent(policy, 'a').qValues([1])], [16, 18])
  assert.throws(() => linear(ODDS).qValues(ONE), /no Q value for each action/)
})

test('the Gaussian is in the units of the actions and not clipped, and that of SAC is before tanh', () => {
  const weights = { mean: [0.5, 3], logStd: [Math.log(0.1), 5] }
  const rescale = { kind: 'rescale', from: [-1, 1], low: [0, 10], high: [4, 11] } as const
  const of = (first: ActionStage) => linear(weights, { action: { kind: 'box', size: 2, stages: [first, rescale] } }).meanAndStd(ONE)
  const clipped = of({ kind: 'clip', low: [-1, -1], high: [1, 1] })
  assertClose([...clipped.mean, ...clipped.std], [3, 12, 0.2, Math.exp(5) / 2], 1e-6, 1e-6)
  const squashed = of({ kind: 'squash', logStd: [-20, 2] })
  assertClose([...squashed.mean, ...squashed.std], [0.5, 3, 0.1, Math.exp(2)], 1e-6, 1e-6)
  const roles = [{ agents: ['a'], inputs: [{ from: 0, size: 1 }], choices: [], numbers: [1] }]
  const shared = linear(weights, { action: { kind: 'box', size: 2, stages: [] }, roles })
  assert.deepEqual([...forAgent(shared, 'a').meanAndStd([1]).mean], [3])
  assert.throws(() => linear(ODDS).meanAndStd(ONE), /Discrete actions have no mean/)
})

for (const batchNorm of [true, false])
  test(`SAC's value is that of the critics in training, ${batchNorm ? 'with' : 'without'} batch normalisation`, async () => {
    const ROWS = 16
    const box = (size: number) =>
      ({ kind: 'box', shape: [size], low: new Float32Array(size).fill(-1), high: new Float32Array(size).fill(1) }) as const
    const torso = [12, 5].map((units) => ({ kind: 'dense', units, activation: 'relu' }) as const)
    const spec = softActorCriticNetwork({ torso, head: [], critics: { batchNorm, logTemperature: 0 } }, box(3), box(2))
    const values = someParameters(spec, 3)
    const observations = someValues(3 * ROWS, -2, 2, 1)
    const network = (await createEngine('wasm', { deterministic: true })).build(spec, ROWS)
    const [critics, arena] = [network.critics!, network.allocate()]
    network.write(arena, values)
    network.forward(arena, observations, ROWS)
    critics.actions.set(network.output('mean').map(Math.tanh))
    critics.forward(arena, observations, ROWS)
    const expected = critics.output('q1').map((q1, row) => 7 * Math.min(q1, critics.output('q2')[row]!))

    const running = new CriticStatistics(critics)
    const saved = () => criticsOf(spec, values, savedCriticStatistics(saveFields((fields) => running.state(fields.under('algorithm')))))
    // A checkpoint of version 0.3 has no statistics.
    restoreFields({}, (fields) => running.state(fields))
    assert.equal(saved().critics === undefined, batchNorm)
    running.track()
    running.track()
    const actor = layout(actingPart(spec))
    const described = { ...facts(actingPart(spec), []), action: { kind: 'box', size: 2, stages: [] }, rewardScale: 7 } as const
    const file = { facts: described, parameters: values.slice(0, actor.parameterCount), ...saved() }
    const policy = await loadPolicy(sealTensors(policyTensors(file, actor.slices)))
    assertClose(policy.value(Array.from(expected, (_, row) => observations.subarray(3 * row, 3 * row + 3))), expected, 1e-4, 1e-4)
    network.dispose()
  })

test('they see the stacked frames, and add none', () => {
  const policy = linear(ODDS, { observationShape: [1], observe: [{ kind: 'stack', frames: 2, depth: 1 }] })
  policy.act([3])
  assert.deepEqual([policy.value([5]), policy.value([7], { episodeStart: true }), policy.value([5])], [6, 14, 6])
})

test('a value has the units of the rewards, or is refused', () => {
  const wrappers = [{ id: 'normaliseRewards', options: { epsilon: 1e-24 } }]
  const normalisers = [{ count: 4, mean: Float64Array.of(1), m2: Float64Array.of(36) }]
  const { rewardScale = 1 } = policyFacts({ ...linear(ODDS).facts, environment: { id: 'CartPole-v1', options: {} }, wrappers, normalisers })
  assert.equal(linear(ODDS, { wrappers, rewardScale }).value(ONE), 6)
  assert.throws(() => linear(ODDS, { wrappers, rewardScale: null }).value(ONE), /export it again/)
  const sac = linear({ mean: [1], logStd: [1] }, { action: { kind: 'box', size: 1, stages: [] } })
  assert.throws(() => sac.value(ONE), /without its critics/)
  assert.throws(() => sac.probabilities(ONE), /Continuous actions/)
})
