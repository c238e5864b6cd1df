import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { askDaemon } from '../../../src/platform/node/control.ts'
import { inheritFolder, openSharedFolder } from '../../../src/platform/node/inherited-folder.ts'
import { LOCK_STALE_MS } from '../../../src/platform/node/limits.ts'
import { isHeld } from '../../../src/platform/node/lock.ts'
import { lockFromNode } from '../../support/foreign-lock.ts'
import { temporaryFolder } from './folder.ts'

const { signal } = new AbortController()

test('a lock that is renewed is refused, status names its node, and a wait can be interrupted', async (context) => {
  const folder = await temporaryFolder(context)
  lockFromNode(folder, 130_000)
  assert.equal(await isHeld(folder), false)
  const leaving = new AbortController()
  await assert.rejects(inheritFolder(folder, { signal: leaving.signal, warn: () => leaving.abort() }), { name: 'AbortError' })
  await assert.rejects(inheritFolder(folder, { signal, warn: () => lockFromNode(folder, 0) }), { code: 'data_dir_in_use' })
  assert.equal(await isHeld(folder), true)
  await assert.rejects(askDaemon(folder, 'status'), {
    message: /in use by process 4242 on node1, last seen \d+ s ago.* run this command there/,
  })
})

test("joiners take a free folder, then a failed node's, then a new one", async (context) => {
  const folder = await temporaryFolder(context)
  const peer = (number: number) => join(folder, 'peers', `${number}`)
  lockFromNode(folder, 0)
  lockFromNode(peer(2), 130_000)
  lockFromNode(peer(3), LOCK_STALE_MS + 1_000)
  const open = () => openSharedFolder(folder, { signal, warn: () => lockFromNode(peer(2), LOCK_STALE_MS + 1_000) })
  const taken = [await open(), await open(), await open()]
  for (const one of taken) await one.release()
  assert.deepEqual(
    taken.map(({ path }) => path),
    [3, 2, 4].map(peer),
  )
})
