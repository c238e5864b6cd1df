import assert from 'node:assert/strict'
import { test } from 'node:test'
import { differencesOf } from '../../src/envs/rehearsal/fit/fit.ts'

test('the order of keys in an argument does not count, and that of a list does', () => {
  const run = { id: 'gym:Hopper-v5', version: '1', options: { config: { fee: 2, window: [{ a: 1, b: 2 }, 3] } } }
  const options = { config: { window: [{ b: 2, a: 1 }, 3], fee: 2 } }
  assert.deepEqual(differencesOf(run, { ...run, options }), [])
  assert.equal(differencesOf(run, { ...run, options: { config: { fee: 2, window: [3, { a: 1, b: 2 }] } } }).length, 1)
})
