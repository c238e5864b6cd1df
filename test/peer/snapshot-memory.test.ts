import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Snapshots } from '../../src/peer/run/snapshots.ts'
import type { Clock } from '../../src/ports/clock.ts'
import type { Learner } from '../../src/ports/learner.ts'
import { LARGE_BYTES, reuseFloats } from '../../src/util/memory.ts'

const COUNT = LARGE_BYTES / 2

/** The nth snapshot is filled with n. */
function counting(): Snapshots {
  const parameters = new Float32Array(COUNT)
  const learner = {
    snapshot: async () => ({ parameters: parameters.fill(parameters[0]! + 1), target: null }),
    progress: () => ({ updates: 0 }),
  }
  return new Snapshots(learner as unknown as Learner, { now: () => 0 } as Clock)
}

test('the memory of a snapshot is reused once it is released, and not before', async () => {
  const snapshots = counting()
  const [first, second] = [await snapshots.take(), await snapshots.take()]
  snapshots.release(second)
  const third = await snapshots.take()
  assert.ok(third.parameters.buffer === second.parameters.buffer)
  assert.equal(first.parameters[0], 1)
  snapshots.release(first)
  assert.ok((await snapshots.take()).parameters.buffer === first.parameters.buffer)
  assert.equal(third.parameters[0], 3)
})

test('a recent snapshot keeps its values, whether it is released before or after it is handed out', async () => {
  for (const before of [true, false]) {
    const snapshots = counting()
    const taken = await snapshots.take()
    if (before) snapshots.release(taken)
    reuseFloats(COUNT).fill(-1)
    const recent = await snapshots.recent(1)
    await snapshots.take()
    if (!before) snapshots.release(taken)
    await snapshots.take()
    assert.equal(recent.parameters[0], 1)
  }
})
