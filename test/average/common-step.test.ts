import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Contribution, commonStep, parameterGroups } from '../../src/average/rounds/step.ts'

const groupsOf = (...names: string[]) => parameterGroups(names.map((name, i) => ({ name, shape: [2], offset: 2 * i, length: 2 })))
const POLICY = groupsOf('mean/kernel')

const given = (change: number[], steps = 10): Contribution => ({ change: Float32Array.from(change), steps })

function stepOf(contributions: Contribution[], groups = POLICY) {
  const next = new Float32Array(2 * groups.length)
  const step = commonStep(groups, contributions, new Float32Array(next.length).fill(1), next)
  return { ...step, moved: [...next].map((value) => Math.round(100 * (value - 1)) / 100) }
}

test('groups are heads, vectors and layers, also by the names of PyTorch', () => {
  const groups = groupsOf('conv1/kernel', 'value/dense1/bias', 'value/kernel', 'logStd', 'actor.0.weight', 'actor.0.bias', 'critic.0.bias')
  assert.deepEqual(
    groups.map(({ name, slices }) => `${name} ${slices.length}`),
    ['conv1 1', 'value 2', 'logStd 1', 'actor.0 2', 'critic.0 1'],
  )
})

test('each group moves as far as one peer moved it, whether the changes are independent or equal', () => {
  const step = stepOf([given([1, 0, 1, 2]), given([0, 1, 1, 2], 5)], groupsOf('mean/bias', 'value/bias'))
  assert.deepEqual(step.moved, [0.71, 0.71, 1, 2])
  assert.deepEqual(step.groups, [
    { name: 'mean', r: 2, factor: Math.SQRT2 },
    { name: 'value', r: 1, factor: 1 },
  ])
  // The value function is no part of the figures of the policy.
  assert.deepEqual([step.peers, step.steps, step.r, step.factor], [2, 15, 2, Math.SQRT2])
})

test('r lies between, and opposed changes count as independent', () => {
  // (4 + 2) / 2 over 1.5^2 + 0.5^2 = 1.2, whose root is 1.095.
  assert.deepEqual(stepOf([given([2, 0]), given([1, 1])]).moved, [1.64, 0.55])
  assert.deepEqual(stepOf([given([2, 0]), given([-1, 0])]).moved, [0.71, 0])
  assert.deepEqual(stepOf([given([1, 0]), given([-1, 0])]).moved, [0, 0])
})

test('a change that is not finite, far too long or of no steps is left out', () => {
  for (const bad of [
    given([Number.NaN, 0]),
    given([Number.NEGATIVE_INFINITY, 0]),
    given([3e38, 3e38]),
    given([4, 0]),
    given([0, 0.1], 0),
  ]) {
    const { refused, peers, steps, moved } = stepOf([bad, given([0.1, 0])])
    assert.deepEqual({ refused, peers, steps, moved }, { refused: [0], peers: 1, steps: 10, moved: [0.1, 0] })
  }
  assert.deepEqual(stepOf([given([1e6, 0]), given([1e6, 0])]).moved, [0, 0])
  assert.deepEqual(stepOf([]).moved, [0, 0])
  assert.deepEqual(stepOf([given([0, 0]), given([1, 0])]).refused, [])
})
