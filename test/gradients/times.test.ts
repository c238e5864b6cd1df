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

test('a peer knows its speed before its first step from its pace or its measured step, and otherwise not', () => {
  const atStart = (known: object) => new Times({ steps: 256, ...known } as never).iterationMs
  assert.deepEqual([{ expectedMs: 6_400, throttledMs: 6_400 }, { expectedMs: 900 }, { throttledMs: 1 }].map(atStart), [6_400, 900, null])
})

test('the first measurement in a group replaces the expected speed, but never beats the pace', () => {
  const after = (known: object) => {
    const times = new Times({ steps: 256, ...known } as never)
    times.together({ collecting: 400, updating: 100, waiting: 0 }, 64, 256)
    return times.iterationMs
  }
  assert.deepEqual([after({ expectedMs: 100 }), after({ expectedMs: 6_400, throttledMs: 6_400 })], [2_000, 6_400])
})

test('a rollout that was cut to a quarter does not make the group look faster', () => {
  const times = new Times({ steps: 256 } as never)
  times.together({ collecting: 200, updating: 40, waiting: 10 }, 16, 64)
  assert.equal(times.groupMs, 1_000)
})

test('a paced peer waits for its group only beyond the time that it would have slept', () => {
  const times = new Times({ steps: 256, throttledMs: 4_000 } as never)
  const spent = (waiting: number) => times.paced({ collecting: 600, updating: 100, waiting }, 64)
  assert.deepEqual(spent(300), { collecting: 900, updating: 100, waiting: 0 })
  assert.deepEqual(spent(500), { collecting: 900, updating: 100, waiting: 200 })
})
