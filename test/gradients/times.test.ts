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

test('a throttled peer has the speed of its throttle, however its bursts of steps are reported', () => {
  const after = (reports: number[][]) => {
    const times = new Times({ steps: 256, throttledMs: 32_000 } as never)
    for (const [nowMs, steps] of reports) times.alone({ steps, holding: false } as never, nowMs!)
    return times.iterationMs
  }
  // biome-ignore format: one row for each case
  assert.deepEqual([
    after([[0, 0], [300, 256], [32_300, 512]]),
    after([[0, 256], [31_900, 257], [32_000, 512]]),
  ], [32_000, 32_000])
})

test('a throttled peer owes the sleep for its last rollout alone', () => {
  const owed = (throttledMs: number, nowMs: number) => {
    const times = new Times({ steps: 256, throttledMs } as never)
    for (const atMs of [1_000, 1_100]) times.alone({ steps: 256, holding: false } as never, atMs)
    return times.owedMs(nowMs)
  }
  assert.deepEqual([owed(32_000, 3_000), owed(32_000, 40_000), owed(500, 1_100)], [30_000, 0, 0])
})
