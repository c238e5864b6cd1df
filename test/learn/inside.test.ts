/** `probabilities` and `value` of policies whose outputs are known. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { forAgent } from '../../src/policies/agent-policy.ts'
import { policyFacts } from '../../src/policies/policy-facts.ts'
import { policyOf } from '../../src/policies/trained-policy.ts'
import type { PolicyFacts } from '../../src/ports/policy.ts'
import { facts, head } from '../support/exported.ts'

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
  assert.throws(() => linear(ODDS, { wrappers }).value(ONE), /export it again/)
  const sac = linear({ mean: [1], logStd: [1] }, { action: { kind: 'box', size: 1, stages: [] } })
  assert.throws(() => sac.value(ONE), /no value function/)
  assert.throws(() => sac.probabilities(ONE), /Continuous actions/)
})
