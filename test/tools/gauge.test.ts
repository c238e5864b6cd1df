/** How the fault bench judges a learner's rate on a processor whose speed changes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { judgeRate } from '../../scripts/chaos/gauge.ts'

test('a slower processor lowers what is asked, and a faster one does not raise it', () => {
  assert.deepEqual([judgeRate(0.73, 0.9, 0.8), judgeRate(0.71, 0.9, 0.8)], [{ ok: true }, { ok: false }])
  assert.deepEqual([judgeRate(0.81, 1.1, 0.8), judgeRate(0.79, 1.1, 0.8)], [{ ok: true }, { ok: false }])
})

test('a run whose gauge moved by more than a fifth, or measured nothing, is inconclusive', () => {
  for (const speed of [0.5, 0.79, 1.21, Number.NaN]) assert.deepEqual(judgeRate(1, speed, 0.8), { ok: false, inconclusive: true })
})
