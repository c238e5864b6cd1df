/** The defaults of hindsight replay learn a task with goals. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { advanced, learnerOf } from '../settings/hindsight-fixtures.ts'

test('the defaults learn to flip 10 bits', async () => {
  const { successRate } = advanced(await learnerOf(['env.bits=10']), 800).progress(false, null)
  assert.ok(successRate! >= 0.9, String(successRate))
})
