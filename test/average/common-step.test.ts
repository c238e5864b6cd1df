import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Contributor } from '../../src/average/rounds/contributor.ts'
import { type Contribution, commonStep, parameterGroups } from '../../src/average/rounds/step.ts'

const groupsOf = (...names: string[]) => parameterGroups(names.map((name, i) => ({ name, shape: [2], offset: 2 * i, length: 2 })))
const POLICY = groupsOf('mean/kernel')

/** Two peers' KL divergences add up to that of the common step, which had the whole reach. */
const PASSED = [0.25, 0.5, 1]

const given = (change: number[], report: number[] = PASSED, steps = 10): Contribution => ({
  change: Float32Array.from(change),
  steps,
  report: Float32Array.from(report),
})

function stepOf(contributions: Contribution[], groups = POLICY) {
  const next = new Float32Array(2 * groups.length)
  const step = commonStep(groups, contributions, new Float32Array(next.length).fill(1), next)
  return { ...step, moved: [...next].map((value) => Math.round(100 * (value - 1)) / 100) }
}

test('groups are heads, vectors and layers, also by the names of PyTorch', () => {
  const groups = groupsOf('conv1/kernel', 'value/dense1/bias', 'value/kernel', 'logStd', 'actor.0.weight', 'actor.0.bias', 'critic.0.bias')
  assert.deepEqual(
    groups.map(({ name, slices, isShared }) => `${name} ${slices.length} ${isShared}`),
    ['conv1 1 true', 'value 2 false', 'logStd 1 false', 'actor.0 2 true', 'critic.0 1 true'],
  )
})

test('independent changes add up, equal ones are averaged, and a shared layer moves as far as one peer moved it', () => {
  const step = stepOf([given([1, 0, 1, 2, 1, 0]), given([0, 1, 1, 2, 0, 1], PASSED, 5)], groupsOf('mean/bias', 'value/bias', 'dense1/bias'))
  assert.deepEqual(step.moved, [1, 1, 1, 2, 0.71, 0.71])
  assert.deepEqual(step.groups, [
    { name: 'mean', r: 2, factor: 2 },
    { name: 'value', r: 1, factor: 1 },
    { name: 'dense1', r: 2, factor: Math.SQRT2 },
  ])
  // The value function is no part of the figures of the policy.
  assert.deepEqual([step.peers, step.steps, step.reach, step.r, step.factor], [2, 15, 1, 2, (2 + Math.SQRT2) / 2])
})

test('r lies between, and opposed changes count as independent', () => {
  // (4 + 2) / 2 over 1.5^2 + 0.5^2 = 1.2.
  assert.deepEqual(stepOf([given([2, 0]), given([1, 1])]).moved, [1.8, 0.6])
  assert.deepEqual(stepOf([given([2, 0]), given([-1, 0])]).moved, [1, 0])
  assert.deepEqual(stepOf([given([1, 0]), given([-1, 0])]).moved, [0, 0])
})

test('the reach falls with the root of the excess KL divergence, never below the mean, and rises by half at most', () => {
  const of = (report: number[]) => stepOf([given([1, 0], report), given([0, 1], report)])
  // sqrt(2 * 9 / 32) = 0.75.
  assert.deepEqual([of([9, 32, 1]).reach, of([9, 32, 1]).moved], [0.75, [0.75, 0.75]])
  assert.deepEqual(of([1, 1_000, 1]).moved, [0.5, 0.5])
  assert.deepEqual(of([1, Number.POSITIVE_INFINITY, 1]).moved, [0.5, 0.5])
  assert.equal(of([1_000, 1, 0.5]).reach, 0.75)
  assert.equal(of([1_000, 1, 1, 7, 7]).reach, 1)
})

test('without a usable report the step is as long as a change', () => {
  for (const report of [[], [1], [Number.NaN, 1, 1], [1, Number.NaN, 1], [0, 0, 1], [-1, 1, 1], [1, 1, Number.POSITIVE_INFINITY]]) {
    const { reach, moved } = stepOf([given([1, 0], report), given([0, 1], report)])
    assert.deepEqual([reach, moved], [null, [0.71, 0.71]], `${report}`)
  }
})

test('a change that is not finite, far too long or of no steps is left out', () => {
  for (const bad of [
    given([Number.NaN, 0]),
    given([Number.NEGATIVE_INFINITY, 0]),
    given([3e38, 3e38]),
    given([4, 0]),
    given([0, 0.1], [], 0),
  ]) {
    const { refused, peers, steps, moved } = stepOf([bad, given([0.1, 0])])
    assert.deepEqual({ refused, peers, steps, moved }, { refused: [0], peers: 1, steps: 10, moved: [0.1, 0] })
  }
  assert.deepEqual(stepOf([given([1e6, 0]), given([1e6, 0])]).moved, [0, 0])
  assert.deepEqual(stepOf([]).moved, [0, 0])
  assert.deepEqual(stepOf([given([0, 0]), given([1, 0])]).refused, [])
})

/** What a peer sends of each of its `changes`, where its one mate makes the same. */
function sent(changes: number[][], groups = POLICY, moves: { own: number; common: number } | null = { own: 1, common: 1 }) {
  const contributor = new Contributor(groups)
  return changes.map((change) => {
    const own = contributor.contribute(new Float32Array(2), Float32Array.from(change), 10, moves)
    contributor.took(stepOf([own, own], groups))
    return [...own.change, ...own.report]
  })
}

test('momentum adds up a change that repeats, once the check is there, and not one that turns', () => {
  const [right, left] = [
    [1, 0],
    [-1, 0],
  ] as [number[], number[]]
  // The momentum is 1 - 1 / 2, and the velocity 1.5, then 1.75.
  const expected = [right, [1, 0, 1, 1, 1], [1.75, 0, 1, 1, 1], [1.875, 0, 1, 1, 1], [-1, 0, 1, 1, 1]]
  assert.deepEqual(sent([right, right, right, right, left]), expected)
  assert.deepEqual(sent([right, right, right], POLICY, null).at(-1), right)
  assert.deepEqual(sent([right, right, right], groupsOf('dense1/bias')).at(-1), [1, 0, 1, 1, 1])
})

test('a change that was not finite does not live on in the momentum', () => {
  const changes = [1, 1, Number.NaN, 1].map((value) => [value, 0])
  assert.deepEqual(sent(changes).at(-1)!.slice(0, 2), [1, 0])
})
