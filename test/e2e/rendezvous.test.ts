/** A scheduler starts the same command everywhere, in any order, and again after a failure. */

import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { createPeer } from '../../src/index.ts'
import { LOCK_STALE_MS } from '../../src/platform/node/limits.ts'
import { lockFromNode } from '../support/foreign-lock.ts'
import { freePort } from '../support/free-port.ts'
import { Job } from '../support/rendezvous.ts'

test('three at once make one run; other settings are named; started again they continue it, and another command does not', async (context) => {
  const port = await freePort()
  const job = new Job()
  context.after(() => job.remove())
  const { dataDir } = job
  const words = ['start', '--rendezvous', `localhost:${port}`, '--no-http', '--set', 'learningRate=0.002']
  const first = await job.start(words, [0, 0, 0])
  assert.equal(new Set(first.map(({ run }) => run)).size, 1)
  const creators = first.filter(({ addresses }) => addresses[0]!.startsWith(`/ip4/127.0.0.1/tcp/${port}/`))
  assert.deepEqual(
    creators.map(({ daemon }) => daemon.all('joined').length),
    [0],
  )
  assert.ok(existsSync(join(dataDir, 'peers/3')))

  const other = createPeer({ rendezvous: `127.0.0.1:${port}`, algo: 'ppo', set: { learningRate: 0.004 }, codec: 'f16', dataDir })
  await assert.rejects(other.start(), {
    code: 'cannot_join',
    message: /: learningRate is 0\.002 there and 0\.004 here, .*codec is f32 there and f16 here\. /,
  })

  await job.stop()
  // The job is requeued because its first node failed.
  lockFromNode(dataDir, 130_000)
  const requeued = job.start(words, [0, 0])
  assert.match(await job.warning('lock_waits'), /locked by process 4242 on node1, which has been silent for \d+ s/)
  lockFromNode(dataDir, LOCK_STALE_MS + 1_000)
  const again = await requeued
  assert.deepEqual(
    again.map(({ run }) => run),
    [first[0]!.run, first[0]!.run],
  )
  assert.equal(again.find(({ addresses }) => addresses[0]!.includes(`/tcp/${port}/`))?.peer, creators[0]!.peer)
  await job.stop()

  const [changed] = await job.start([...words.slice(0, -1), 'learningRate=0.004'], [0])
  assert.notEqual(changed!.run, first[0]!.run)
  assert.ok(changed!.daemon.all('warning').some(({ code }) => code === 'run_left'))
})
