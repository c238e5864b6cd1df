import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CollectingTime } from '../../src/learn/collecting-time.ts'
import { COLLECTING_MEMORY_MS } from '../../src/learn/limits.ts'

test('the share of collecting is that of whole rollouts, of which older ones count less', () => {
  const times = new CollectingTime()
  times.collected(0.75 * COLLECTING_MEMORY_MS)
  assert.equal(times.share, null)
  times.learned(0.25 * COLLECTING_MEMORY_MS)
  assert.equal(times.share, 0.75)
  times.collected(0.15 * COLLECTING_MEMORY_MS)
  assert.equal(times.share, 0.75)
  times.learned(0.85 * COLLECTING_MEMORY_MS)
  // (0.75 / 2 + 0.15) / 1.5
  assert.ok(Math.abs(times.share! - 0.35) < 1e-9)
})
