/** Policies over several choices and numbers at once, and over choices of which some are forbidden: answers by hand. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { CompositeSpace } from '../../src/envs/contract/types.ts'
import { bestAction } from '../../src/learn/maths/q-losses.ts'
import { CategoricalHead } from '../../src/learn/networks/heads/categorical.ts'
import { CompositeHead } from '../../src/learn/networks/heads/composite.ts'
import { forbidChoices, policyOutputs } from '../../src/learn/networks/policy-head.ts'
import { seededRandom } from '../../src/util/random.ts'
import { assertClose } from './helpers.ts'

/** A choice of 2, one of 3, and a number from -1 to 1. */
const SPACE: CompositeSpace = { kind: 'composite', choices: [2, 3], low: Float32Array.of(-1), high: Float32Array.of(1) }

/** Outputs of a network that says the same of each of `rows` observations. */
function outputs(rows: number, one: Readonly<Record<string, readonly number[]>>) {
  const repeat = (name: string) => Float32Array.from(Array.from({ length: name === 'logStd' ? 1 : rows }, () => one[name]!).flat())
  const values = Object.fromEntries(Object.keys(one).map((name) => [name, repeat(name)]))
  const gradients = Object.fromEntries(Object.keys(one).map((name) => [name, repeat(name).fill(Number.NaN)]))
  return { values, gradients, output: (name: string) => values[name]!, outputGradient: (name: string) => gradients[name]! }
}

/** Probabilities 1/4 and 3/4, three of 1/3, and a normal distribution around 1. */
const THOUGHT = { logits: [0, Math.log(3), 5, 5, 5], mean: [1], logStd: [0] }
const GAUSSIAN_ENTROPY = 0.5 * Math.log(2 * Math.PI * Math.E)

test('a composite space needs the logits of all choices side by side, and mean and deviation of the numbers', () => {
  const sizes = (space: CompositeSpace) => {
    const { heads, vectors } = policyOutputs(space, [])
    return [...heads, ...vectors].map(({ name, size }) => `${name} ${size}`)
  }
  assert.deepEqual(sizes(SPACE), ['logits 5', 'mean 1', 'logStd 1'])
  assert.deepEqual(sizes({ ...SPACE, low: new Float32Array(0), high: new Float32Array(0) }), ['logits 5'])
})

test('log-probability and entropy of a composite action are sums over its parts, and so are their derivatives', () => {
  const network = outputs(2, THOUGHT)
  const head = new CompositeHead(network, SPACE)
  const actions = Float32Array.of(1, 2, 1.5, 0, 0, 1)
  const logProbs = new Float32Array(2)
  const entropy = head.evaluate(actions, logProbs)
  const normal = -0.5 * Math.log(2 * Math.PI)
  assertClose(logProbs, [Math.log(3 / 4) + Math.log(1 / 3) + normal - 0.125, Math.log(1 / 4) + Math.log(1 / 3) + normal])
  assertClose([entropy], [-(0.25 * Math.log(0.25) + 0.75 * Math.log(0.75)) + Math.log(3) + GAUSSIAN_ENTROPY])

  head.backward(actions, Float32Array.of(1, 2), 0)
  assertClose(network.gradients.logits!, [-1 / 4, 1 / 4, -1 / 3, -1 / 3, 2 / 3, 3 / 2, -3 / 2, 4 / 3, -2 / 3, -2 / 3])
  assertClose(network.gradients.mean!, [0.5, 0])
  // z^2 - 1, weighted: 1 (0.25 - 1) + 2 (0 - 1).
  assertClose(network.gradients.logStd!, [-2.75])
})

test('composite samples follow the probabilities of each part; the likeliest action is that of each; numbers are clipped for the environment', () => {
  const n = 20_000
  const head = new CompositeHead(outputs(n, THOUGHT), SPACE)
  const actions = head.allocate(n)
  head.sample(seededRandom(5), actions)
  const share = (column: number, value: number) => actions.filter((x, i) => i % 3 === column && x === value).length / n
  assertClose([share(0, 0), share(0, 1), share(1, 0), share(1, 1), share(1, 2)], [1 / 4, 3 / 4, 1 / 3, 1 / 3, 1 / 3], 0, 0.015)
  const mean = actions.reduce((sum, x, i) => sum + (i % 3 === 2 ? x : 0), 0) / n
  assertClose([mean], [1], 0, 0.03)
  const executed = head.executable(actions)
  assert.ok(executed.every((x, i) => (i % 3 === 2 ? x === Math.min(Math.max(actions[i]!, -1), 1) : x === actions[i])))

  head.greedy(actions)
  assert.deepEqual([...actions.subarray(0, 3)], [1, 0, 1])
})

test('forbidden choices have probability 0, no part of the entropy and no gradient, alone and in a composite action', () => {
  const network = outputs(1, THOUGHT)
  forbidChoices(network, Uint8Array.of(1, 0, 0, 1, 1))
  const composite = new CompositeHead(network, SPACE)
  const logProbs = new Float32Array(1)
  const entropy = composite.evaluate(Float32Array.of(0, 1, 1), logProbs)
  assertClose(logProbs, [Math.log(1 / 2) - 0.5 * Math.log(2 * Math.PI)])
  assertClose([entropy], [Math.log(2) + GAUSSIAN_ENTROPY])
  composite.backward(Float32Array.of(0, 1, 1), Float32Array.of(1), 0.1)
  assertClose(network.gradients.logits!, [0, 0, 0, 1 / 2, -1 / 2])
  assert.equal(network.gradients.logits![1], 0)
  assert.equal(network.gradients.logits![2], 0)

  const single = outputs(1, { logits: [9, 1, 1] })
  forbidChoices(single, Uint8Array.of(0, 1, 1))
  const head = new CategoricalHead(single, 3)
  assertClose([head.evaluate(Int32Array.of(2), logProbs), ...logProbs], [Math.log(2), Math.log(1 / 2)])
  head.backward(Int32Array.of(2), Float32Array.of(1), 0)
  assertClose(single.gradients.logits!, [0, -1 / 2, 1 / 2])
  assert.equal(single.gradients.logits![0], 0)
})

test('no forbidden choice is ever taken: not sampled, not as the likeliest, not for broken values, and not for what rounding leaves over', () => {
  const masks = [
    [0, 1, 0],
    [0, 1, 1],
    [1, 0, 0],
    [0, 0, 1],
  ]
  // The largest uniform number there is: after rounding nothing may be left for the last choice that is allowed.
  const most = Object.assign(seededRandom(1), { uniform: () => 1 - 2 ** -53 })
  for (const mask of masks) {
    for (const logits of [
      [7, 7, 7],
      [0.1, -30, 0.3],
      [Number.NaN, Number.NaN, Number.NaN],
      [Number.NEGATIVE_INFINITY, Number.NEGATIVE_INFINITY, Number.NEGATIVE_INFINITY],
    ]) {
      const network = outputs(100, { logits })
      forbidChoices(network, Uint8Array.from(Array.from({ length: 100 }, () => mask).flat()))
      const head = new CategoricalHead(network, 3)
      const actions = head.allocate(100)
      const allowed = () =>
        assert.ok(
          actions.every((action) => mask[action] === 1),
          `${mask} with ${logits}: ${actions.slice(0, 5)}`,
        )
      head.sample(seededRandom(3), actions)
      allowed()
      head.sample(most, actions)
      allowed()
      head.greedy(actions)
      allowed()
      assert.equal(mask[bestAction(network.values.logits!, 3, 3)], 1)
    }
  }
})
