/** Default search spaces, and the values that are drawn from a space and moved within it. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { algorithmNamed, algorithmsWith } from '../../src/learn/algorithms/registry.ts'
import { hyperparameterFaults } from '../../src/learn/hyperparameters.ts'
import { defaultSpace, spaceFaults } from '../../src/learn/search/ranges.ts'
import { drawValues, perturbValues, withinSpace } from '../../src/learn/search/space.ts'
import type { SearchSpace } from '../../src/ports/search-space.ts'
import { seededRandom } from '../../src/util/random.ts'

const SPACE: SearchSpace = {
  learningRate: { low: 1e-5, high: 1e-1, scale: 'log' },
  gamma: { low: 0.9, high: 0.999, scale: 'horizon' },
  lambda: { low: 0.9, high: 1, scale: 'horizon' },
  entropyCoefficient: { low: 0, high: 0.1, scale: 'log' },
  epochs: { low: 1, high: 3, scale: 'linear', whole: true },
  targetEntropy: { low: -4, high: 2, scale: 'linear' },
}

test('every preset lies inside its default space, whose values are all valid', () => {
  const searching = algorithmsWith(({ search }) => search)
  assert.deepEqual([...searching].sort(), ['a2c', 'apex', 'ppo', 'sac'])
  for (const algorithm of searching) {
    for (const [name, { hyperparameters }] of Object.entries(algorithmNamed(algorithm).presets)) {
      const space = defaultSpace(algorithm, hyperparameters)
      assert.deepEqual(spaceFaults(algorithm, space), [], name)
      for (const [key, value] of Object.entries(withinSpace(space, hyperparameters)))
        assert.equal(value, hyperparameters[key] ?? value, `${algorithm} ${name} ${key}`)
      assert.deepEqual(hyperparameterFaults(algorithm, drawValues(space, seededRandom(name))), [])
    }
  }
})

test('the default range of the learning rate is a factor of 1,000 around the given one, within what is valid', () => {
  assert.deepEqual(defaultSpace('ppo', { learningRate: 1e-3 }).learningRate, { low: 3.2e-5, high: 3.2e-2, scale: 'log' })
  assert.deepEqual(defaultSpace('ppo', { learningRate: 5 }).learningRate, { low: 0.16, high: 10, scale: 'log' })
  assert.deepEqual(
    ['entropyPerAction' in defaultSpace('sac', {}), 'entropyPerAction' in defaultSpace('sac', { targetEntropy: -3 })],
    [true, false],
  )
})

test('half of the drawn values lie below the middle of their scale', () => {
  const random = seededRandom('draws')
  const drawn = Array.from({ length: 1_000 }, () => drawValues(SPACE, random))
  const below = (name: string, value: number) => drawn.filter((values) => values[name]! < value).length / drawn.length
  const middles = { learningRate: 1e-3, gamma: 0.99, lambda: 0.99684, entropyCoefficient: 3.16e-3, targetEntropy: -1 }
  for (const [name, middle] of Object.entries(middles)) assert.ok(Math.abs(below(name, middle) - 0.5) < 0.05, name)
  assert.ok(Math.abs(below('epochs', 2) - 1 / 3) < 0.05)
  for (const values of drawn) assert.deepEqual(withinSpace(SPACE, values), values)
})

test('a perturbation changes something, by a factor of 2 at most, and stays inside, also from the ends', () => {
  const random = seededRandom('steps')
  for (const end of ['low', 'high'] as const) {
    let values = withinSpace(SPACE, Object.fromEntries(Object.entries(SPACE).map(([name, range]) => [name, range[end]])))
    for (let i = 0; i < 200; i++) {
      const next = perturbValues(SPACE, values, random)
      assert.notDeepEqual(next, values)
      assert.deepEqual(withinSpace(SPACE, next), next)
      for (const ratio of [next.learningRate! / values.learningRate!, (1 - next.gamma!) / (1 - values.gamma!)])
        assert.ok(ratio > 0.49 && ratio < 2.02, String(ratio))
      values = next
    }
  }
})

test('the order of the names does not matter, and foreign values are forced into the space', () => {
  const reversed = Object.fromEntries(Object.entries(SPACE).reverse())
  assert.deepEqual(drawValues(reversed, seededRandom(1)), drawValues(SPACE, seededRandom(1)))
  const given = { learningRate: Number.NaN, gamma: 7, lambda: 0, epochs: 2.4, targetEntropy: 'x', entropyCoefficient: -1, batchSize: 1 }
  assert.deepEqual(withinSpace(SPACE, given), {
    learningRate: 1e-3,
    gamma: 0.999,
    lambda: 0.9,
    epochs: 2,
    targetEntropy: -1,
    entropyCoefficient: 0,
  })
})

test("a peer's space with a scale that gives no numbers is refused", () => {
  assert.match(spaceFaults('sac', { targetEntropy: { low: -4, high: 2, scale: 'log' } }).join(), /scale/)
  assert.match(spaceFaults('ppo', { epochs: { low: 1, high: 2, scale: 'log' } }).join(), /scale/)
  assert.match(spaceFaults('ppo', { batchSize: { low: 1, high: 2, scale: 'log', whole: true } }).join(), /cannot change/)
})
