import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fastestFirst, rankKernels } from '../../src/engines/wasm/builds.ts'
import { nativeObstacle } from '../../src/engines/wasm/kernels/native.ts'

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

test('no timing can reject the native build', (context) => {
  // On this clock every build takes equally long.
  let nowMs = 0
  context.mock.method(performance, 'now', () => nowMs++)
  assert.match(rankKernels()[0]!, nativeObstacle() === null ? /^avx/ : /^deterministic$/)
})

test('a machine measures once', () => {
  const ranking = rankKernels()
  assert.ok(ranking.includes('deterministic'))
  assert.equal(rankKernels(), ranking)
})
