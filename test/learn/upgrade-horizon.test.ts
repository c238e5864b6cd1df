import assert from 'node:assert/strict'
import { test } from 'node:test'
import { noMoments, RunningMoments } from '../../src/envs/wrappers/moments.ts'
import { upgradeHorizon, upgradeNormalisers } from '../../src/learn/upgrade-horizon.ts'

const own = [3, 2, 6, 4].map((size) => new RunningMoments(size))
const seen = (size: number) => ({ count: 5, mean: new Float64Array(size).fill(1), m2: new Float64Array(size) })

test('only the horizon of early 0.4.0 begins anew, and not another statistic of four values', () => {
  assert.deepEqual(upgradeNormalisers([3, 2, 4, 4].map(seen), own), [seen(3), seen(2), noMoments(6), seen(4)])
  assert.deepEqual(upgradeNormalisers([3, 2, 6, 4].map(seen), own), [3, 2, 6, 4].map(seen))
})

test('a saved search loses that statistic in every candidate, and its episodes', () => {
  const rosterWith = (counts: readonly number[]) =>
    new TextEncoder().encode(JSON.stringify({ members: [{ member: 7, state: { normalisers: counts.map((count) => ({ count })) } }] }))
  const stored = { 'normaliser/2/1': seen(4).mean, 'algorithm/environments': Uint8Array.of(1), 'search/roster': rosterWith([5, 5, 5, 5]) }
  const before = structuredClone(stored)
  const state = upgradeHorizon(stored, own)
  assert.deepEqual([state['normaliser/2/1'], state['search/7/mean/2']], [new Float64Array(6), new Float64Array(6)])
  assert.deepEqual([state['search/roster'], state['algorithm/environments'], stored], [rosterWith([5, 5, 0, 5]), undefined, before])
})
