/** Agents with different spaces in a module, and the policy that they share. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { layout } from '../../src/engines/layout/layout.ts'
import { makeEnv, makeVectorEnv, registerEnv } from '../../src/envs/registry.ts'
import { checkEnvironment } from '../../src/envs/rehearsal/check/check.ts'
import { forAgent } from '../../src/policies/agent-policy.ts'
import { policyFacts } from '../../src/policies/policy-facts.ts'
import { policyOf } from '../../src/policies/trained-policy.ts'
import type { NetworkSpec } from '../../src/ports/model.ts'
import { assertCrew } from '../contract/roles.ts'
import { crew } from '../support/crew.ts'

registerEnv('Crew-v0', crew)

const discrete = (n: number) => ({ kind: 'discrete', n }) as const
const image = (side: number) => ({ kind: 'box', shape: [side, side, 1], low: 0, high: 255 }) as const

/** Two agents that see 0. */
function pair(spaces: object) {
  registerEnv('Pair-v0', () => ({
    ...{ agents: 2, observationSpace: discrete(2), actionSpace: discrete(2), ...spaces },
    reset: () => ({ observation: [0, 0] }),
    step: () => ({ observation: [0, 0], reward: 0, terminated: true, truncated: false }),
  }))
  return makeVectorEnv('Pair-v0', 1)
}

test('observations are padded and end with the role, and each agent gets its own part of an action', () => {
  assertCrew(makeVectorEnv('Crew-v0', 1))
  assert.deepEqual(
    checkEnvironment(() => makeEnv('Crew-v0'), 5),
    [],
  )
})

test('equal spaces are not padded, and there are masks only where an agent lacks a choice', () => {
  assert.deepEqual(pair({ actionSpace: [discrete(2), discrete(2)] }).observationSpace, pair({}).observationSpace)
  assert.equal(pair({ observationSpace: [discrete(2), discrete(3)] }).actionMasks, undefined)
  const vector = pair({ actionSpace: [discrete(2), discrete(3)] })
  vector.reset(0, new Float32Array(8))
  assert.deepEqual([vector.actionSpace, vector.actionMasks?.observations.join('')], [discrete(3), '110111'])
})

test('images of different sizes have their own inputs', () => {
  const { parts } = pair({ observationSpace: [image(8), image(9)] }).observationSpace
  assert.deepEqual(
    parts?.map(({ kind, shape }) => `${kind} ${shape}`),
    ['picture 8,8,1', 'picture 9,9,1', 'vector 2'],
  )
})

test('a list of spaces has one for each agent', () => {
  assert.throws(() => pair({ actionSpace: [discrete(2)] }), {
    code: 'space',
    message: /a list of 1 spaces, and the environment has agents: 2/,
  })
  assert.throws(() => pair({ agents: 1, actionSpace: [discrete(2)] }), { code: 'space', message: /is for an environment with agents: N/ })
})

test('forAgent takes the observation and the mask of one agent, and gives its action', () => {
  const heads = [
    { name: 'logits', layers: [], size: 5, gain: 1 },
    { name: 'mean', layers: [], size: 2, gain: 1 },
  ]
  const network: NetworkSpec = { input: [8], torso: [], heads, vectors: [{ name: 'logStd', size: 2, initial: 0 }] }
  const trained = { wrappers: [], algorithm: 'ppo', network, normalisers: [], run: '', version: 0, steps: 0, returnMean: null }
  const facts = policyFacts({ environment: { id: 'Crew-v0', options: {} }, ...trained })
  const { slices, parameterCount } = layout(network)
  const parameters = new Float32Array(parameterCount)
  const set = (name: string, values: readonly number[]) => parameters.set(values, slices.find((slice) => slice.name === name)!.offset)
  set('logits/bias', [0, 1, 2, 0, 1])
  set('mean/bias', [0.5, -0.25])
  const policy = policyOf({ facts: { ...facts, forms: 'flat' }, parameters })
  const deterministic = true
  assert.equal(forAgent(policy, 1).act([1, 2], { deterministic }), 1)
  assert.equal(forAgent(policy, 1).act([1, 2], { deterministic, actionMask: [true, false] }), 0)
  assert.deepEqual(forAgent(policy, 2).act([0, 1, -3, 4, 5], { deterministic, actionMask: [null, [1, 0]] }), Float32Array.of(2, 0, 0.5))
  assert.deepEqual(forAgent(policy, 3).act([9], { deterministic }), Float32Array.of(-0.25, 0.5))
  assert.throws(() => forAgent(policy, 3).act([1, 2]), { code: 'shape' })
  assert.throws(() => forAgent(policy, 'pilot'), { code: 'usage', message: 'This policy has no agent "pilot"; its agents are 0, 1, 2, 3.' })
})
