import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fastestFirst, rankKernels } from '../../src/engines/wasm/builds.ts'

const order = (relaxed: number, deterministic: number, wide: number) => {
  const milliseconds = { relaxed, deterministic, wide }
  return fastestFirst((['relaxed', 'deterministic', 'wide'] as const).map((build) => ({ build, milliseconds: milliseconds[build] })))
}

test('the fastest build is taken, and the relaxed one only where it gains more than noise', () => {
  assert.deepEqual(order(0.21, 0.27, 0.16), ['wide', 'relaxed', 'deterministic'])
  assert.deepEqual(order(0.21, 0.27, 0.4), ['relaxed', 'deterministic', 'wide'])
  assert.deepEqual(order(0.26, 0.27, 0.4), ['deterministic', 'relaxed', 'wide'])
  assert.deepEqual(order(0.2, 0.27, 0.21), ['wide', 'relaxed', 'deterministic'])
})

test('AVX2 must gain 1.1 times', () => {
  const best = (milliseconds: number) =>
    fastestFirst([
      { build: 'avx2', milliseconds },
      { build: 'wide', milliseconds: 1 },
    ])[0]
  assert.deepEqual([0.88, 0.94].map(best), ['avx2', 'wide'])
})

test('a machine measures once', () => {
  const ranking = rankKernels()
  assert.ok(ranking.includes('deterministic'))
  assert.equal(rankKernels(), ranking)
})
