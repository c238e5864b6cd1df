/** Two daemons with one identity: somebody copied a data folder. */
import assert from 'node:assert/strict'
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { said } from '../cli/fake.ts'
import { TestDaemon } from '../support/daemon.ts'
import { scratchFolder } from '../support/scratch.ts'

const DEADLINE_MS = 120_000

test('a peer that runs on a copy of the data folder of another is told so, and the other and the swarm do not notice', async (context) => {
  const founder = TestDaemon.spawn(context, ['start', '--seed', '1', '--no-http'])
  const [address = ''] = (await founder.event('listening', DEADLINE_MS)).addresses
  const first = TestDaemon.spawn(context, ['join', address, '--no-http', '--set', 'checkpointSeconds=1'])
  await Promise.all([first.event('mix', DEADLINE_MS), first.event('checkpoint', DEADLINE_MS)])
  const folder = scratchFolder()
  for (const name of ['identity.key', 'incarnation', 'checkpoints'])
    cpSync(join(first.dataDir, name), join(folder, name), { recursive: true })

  const copy = await said(['join', address, '--no-http', '--json', '--data-dir', folder])
  assert.equal(copy.code, 3)
  const error = JSON.parse(copy.out.trimEnd().split('\n').at(-1)!)
  assert.equal(error.code, 'not_admitted')
  assert.match(error.message, /another peer that runs on a copy of our data folder/)
  // Nor can it join through the other itself, whose run it would go on with if nobody answered there.
  const [theirs = ''] = (await first.event('listening', DEADLINE_MS)).addresses
  const again = await said(['join', theirs, '--no-http', '--data-dir', folder])
  assert.equal(again.code, 3)
  assert.match(again.err, /is this very peer, or one that runs with a copy of its data folder/)

  for (const daemon of [founder, first]) {
    await daemon.event('mix', DEADLINE_MS, () => true, daemon.events.length)
    assert.deepEqual(daemon.all('refused'), [])
    assert.deepEqual(
      daemon.all('peer').map(({ state }) => state),
      ['connecting', 'alive'],
    )
  }
  for (const daemon of [first, founder]) assert.equal(await daemon.terminate(), 0)
})
