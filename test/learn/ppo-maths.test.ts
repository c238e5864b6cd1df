/** The kernels of PPO's loss beside PyTorch's (vectors of scripts/vectors/ppo.py), and their normal numbers beside the distribution. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import type { EngineNetwork } from '../../src/engines/engine.ts'
import type { CompositeSpace } from '../../src/envs/contract/types.ts'
import { PpoLoss } from '../../src/learn/algorithms/ppo/loss.ts'
import { gaussianActions } from '../../src/learn/maths/log-probs.ts'
import { clippedSurrogateLoss, valueLoss } from '../../src/learn/maths/losses.ts'
import { standardise } from '../../src/learn/maths/returns.ts'
import { CompositeHead } from '../../src/learn/networks/heads/composite.ts'
import { forbidChoices } from '../../src/learn/networks/policy-head.ts'
import type { Random } from '../../src/ports/random.ts'
import { exp } from '../../src/util/maths.ts'
import { seededRandom } from '../../src/util/random.ts'
import { assertClose } from './helpers.ts'

const vectors = JSON.parse(readFileSync(new URL('../vectors/ppo.json', import.meta.url), 'utf8')) as Readonly<Record<string, number[]>>
const given = (name: string) => Float32Array.from(vectors[name]!)

test("PPO's loss, its statistics and its gradients are PyTorch's, for masked choices and numbers", () => {
  const names = ['logits', 'mean', 'logStd', 'value']
  const [outputs, gradients] = [0, 1].map(() => new Map(names.map((name) => [name, given(name)])))
  const network = { output: (name: string) => outputs!.get(name)!, outputGradient: (name: string) => gradients!.get(name)! }
  const [actions, advantages, masks] = [given('actions'), given('advantages'), Uint8Array.from(vectors.masks!)]
  const rows = advantages.length
  const space: CompositeSpace = { kind: 'composite', choices: [4], low: new Float32Array(3), high: new Float32Array(3) }
  const policy = new CompositeHead(network, space)
  forbidChoices(network, masks)
  const logProbs = new Float32Array(rows)
  policy.evaluate(actions, logProbs)
  assertClose(logProbs, vectors.logProbs!)
  standardise(advantages)
  assertClose(advantages, vectors.standardised!)

  const old = { logProbs: given('oldLogProbs'), values: given('oldValues'), returns: given('returns') }
  const { loss, surrogate, valueLoss, entropy } = new PpoLoss(network as EngineNetwork, policy).evaluate(
    { ...old, observations: new Float32Array(0), actions, masks, advantages, memory: null },
    { clipRange: 0.2, valueClipRange: 0.3, valueCoefficient: 0.5, entropyCoefficient: 0.1 },
  )
  assertClose([loss, surrogate.loss, valueLoss, entropy, surrogate.approximateKl, surrogate.clipFraction], vectors.terms!)
  for (const name of names) assertClose(gradients!.get(name)!, vectors[`${name}Gradient`]!, 1e-5, 1e-7)
})

test('a sample that is no number makes the surrogate none, and leaves nothing behind for the next call', () => {
  const surrogate = (logProbs: number[], advantages: number[]) => {
    const statistics = { loss: 0, approximateKl: 0, clipFraction: 0 }
    const zeros = () => new Float32Array(logProbs.length)
    clippedSurrogateLoss(Float32Array.from(logProbs), zeros(), Float32Array.from(advantages), 0.2, zeros(), statistics)
    return statistics
  }
  assert.equal(surrogate([0, 0, 0, Number.NaN], [1, 1, 1, 1]).loss, Number.NaN)
  assert.equal(surrogate([0, 0, 0, 0], [1, 1, Number.NaN, 1]).loss, Number.NaN)
  assert.deepEqual(surrogate([0], [2]), { loss: -2, approximateKl: 0, clipFraction: 0 })
})

test('arrays may be larger than the workspace was when the first of them was put there', () => {
  const n = 1_000_000
  const dValues = new Float32Array(n)
  assert.equal(valueLoss(new Float32Array(n).fill(3), new Float32Array(n).fill(1), n, dValues), 4)
  assert.deepEqual([dValues[0], dValues[n - 1]], [4, 4])
})

test('a normal number is the quantile of its word', () => {
  // Words count from the median, and only their upper 24 bits do. Quantiles by Python's statistics.NormalDist.
  const quantiles = new Map([
    [0x0, 7.4703344e-8],
    [0x20000000, 0.31863944],
    [0x60000000, 1.1503495],
    [0x7f000000, 2.66007],
    [0x7fe00000, 3.2972105],
    [0x7ffff000, 4.7694011],
    [0x7fffffff, 5.4199832],
    [0x80000000, -5.4199832],
    [0xc0000000, -0.67448966],
  ])
  const words = [...quantiles.keys()]
  const actions = new Float32Array(words.length)
  gaussianActions(new Float32Array(words.length), Float32Array.of(0), { uint32: () => words.shift()! } as Random, actions)
  assertClose(actions, [...quantiles.values()], 1e-5, 0)
})

test('Gaussian actions have the mean and deviation of their column, however many are drawn together', () => {
  const n = 20_000
  const mean = Float32Array.from({ length: 2 * n }, (_, i) => (i % 2 === 0 ? 1 : -2))
  const logStd = Float32Array.of(0, Math.log(0.1))
  const actions = new Float32Array(2 * n)
  gaussianActions(mean, logStd, seededRandom(3), actions)
  for (const column of [0, 1]) {
    const noise = actions.filter((_, i) => i % 2 === column).map((action) => (action - mean[column]!) / Math.exp(logStd[column]!))
    const moment = (power: number) => noise.reduce((sum, z) => sum + z ** power, 0) / n
    assertClose([moment(1), moment(2), moment(4) / 3], [0, 1, 1], 0.06, 0.03)
  }
  const random = seededRandom(3)
  for (let row = 0; row < 3; row++) {
    const one = new Float32Array(2)
    gaussianActions(mean.subarray(0, 2), logStd, random, one)
    assert.deepEqual(one, actions.slice(2 * row, 2 * row + 2))
  }
})

test('the clipped surrogate has the bits of its formula in double precision, for any number of samples and any ratio', () => {
  const random = seededRandom(1)
  const extremes = [0, -0, 90, -120, 709.7, 709.9, 1e4, -709, -730, -745, -745.5, -1e4, Number.NaN]
  const batches = [...extremes.map((x) => [x]), ...[2, 7, 512].map((n) => Array.from({ length: n }, () => random.uniform() - 0.5))]
  for (const batch of batches) {
    const [logProbs, n] = [Float32Array.from(batch), batch.length]
    const advantages = logProbs.map(() => 2 * random.uniform() - 1)
    const expected = { loss: 0, approximateKl: 0, clipFraction: 0 }
    const gradient = logProbs.map((logRatio, i) => {
      const ratio = exp(logRatio)
      const [plain, clipped] = [-advantages[i]! * ratio, -advantages[i]! * Math.min(Math.max(ratio, 1 - 0.2), 1 + 0.2)]
      expected.loss += Math.max(plain, clipped)
      expected.approximateKl += ratio - 1 - logRatio
      expected.clipFraction += Number(Math.abs(ratio - 1) > 0.2)
      return plain >= clipped ? plain / n : 0
    })
    const [found, dLogProbs] = [{ ...expected }, new Float32Array(n)]
    clippedSurrogateLoss(logProbs, new Float32Array(n), advantages, 0.2, dLogProbs, found)
    assert.deepEqual([...dLogProbs], [...gradient])
    assert.deepEqual(
      Object.values(found),
      Object.values(expected).map((sum) => sum / n),
    )
  }
})
