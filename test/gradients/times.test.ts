import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Times } from '../../src/peer/gradients/times.ts'

/** The iteration time after each window, for windows in which an iteration took these milliseconds. */
function measured(iterationsMs: number[], windowMs = 300) {
  const times = new Times({ steps: 512 } as never)
  let steps = 0
  times.alone({ steps, holding: false } as never, 0)
  return iterationsMs.map((ms, i) => {
    steps += (512 * windowMs) / ms
    times.alone({ steps, holding: false } as never, (i + 1) * windowMs)
    return times.iterationMs && Math.round(times.iterationMs)
  })
}

test('neither the slow start of a process nor a single stall counts as its speed', () => {
  assert.deepEqual(measured([139, 657, 61, 54, 47, 500, 45]), [null, null, null, 61, 54, 54, 47])
})

test('an unsteady or slow peer gets its speed after the time for warming up', () => {
  assert.deepEqual(measured([100, 50, 100, 50], 500), [null, null, null, 50])
  assert.deepEqual(measured([5_000], 5_000), [5_000])
})
