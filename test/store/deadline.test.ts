import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MemoryStorage } from '../../src/platform/inline/storage.ts'
import type { Clock } from '../../src/ports/clock.ts'
import { beginDeadline, loadDeadline } from '../../src/store/deadline.ts'

const at = (seconds: number) => ({ unixSeconds: () => seconds }) as Clock

test('the same minutes keep a pending deadline; other minutes, none, or a passed deadline replace it', async () => {
  const storage = new MemoryStorage()
  const leftAfter = async (seconds: number, minutes?: number) => {
    await beginDeadline(storage, 'ab', at(seconds), minutes)
    return (await loadDeadline(storage, 'ab', at(seconds)))?.leftMs
  }
  assert.equal(await leftAfter(1_000, 2), 120_000)
  assert.equal(await leftAfter(1_100, 2), 20_000)
  assert.equal(await leftAfter(900, 2), 120_000)
  assert.equal(await leftAfter(1_120, 2), 120_000)
  assert.equal(await leftAfter(1_130, 3), 180_000)
  assert.equal(await loadDeadline(storage, 'cd', at(1_130)), null)
  assert.equal(await leftAfter(1_140), undefined)
  await storage.write('deadlines/ab.json', Uint8Array.of(123))
  assert.equal(await loadDeadline(storage, 'ab', at(0)), null)
})
