import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MemoryStorage } from '../../src/platform/inline/storage.ts'
import { isSnapshotDue, listSnapshots, saveSnapshot } from '../../src/store/snapshots.ts'

const [RUN, OTHER] = ['ab'.repeat(32), 'cd'.repeat(32)]

test('wherever a run ends, at most five snapshots hold its beginning and its middle', async () => {
  const storage = new MemoryStorage()
  for (const steps of [0, 10, 20]) await saveSnapshot(storage, OTHER, steps, new Uint8Array(1))
  let last: number | null = null
  for (let steps = 0; steps < 1e9; steps = Math.ceil(1.01 * steps) + 1) {
    if (isSnapshotDue(steps, last)) {
      await saveSnapshot(storage, RUN, steps, new Uint8Array(1))
      last = steps
    }
    const kept = (await listSnapshots(storage, RUN)).map(({ number }) => number)
    assert.ok(kept.length <= 5 && kept.at(-1) === 0, `${kept}`)
    assert.ok(steps < 1_000 || kept.some((at) => Math.abs(at / steps - 0.5) < 0.09), `${kept} after ${steps}`)
  }
  assert.equal((await listSnapshots(storage, OTHER)).length, 3)
})
