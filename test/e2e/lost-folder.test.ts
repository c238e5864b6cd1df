/** A data folder that is taken from a running daemon: by another one while it slept, or by somebody who removes it. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { TestDaemon } from '../support/daemon.ts'

const DEADLINE_MS = 120_000

test('a peer that slept while another machine took over its folder stops with a sentence and writes nothing more there', async (context) => {
  const daemon = TestDaemon.spawn(context, ['start', '--no-http', '--set', 'checkpointSeconds=5'])
  await daemon.event('checkpoint', DEADLINE_MS)
  // None is being written for some seconds.
  daemon.signal('SIGSTOP')
  const lock = join(daemon.dataDir, 'lock')
  const place = { host: 'elsewhere', boot: null, container: null }
  writeFileSync(lock, JSON.stringify({ pid: 4711, began: null, token: 'theirs', place }))
  const checkpoints = () => readdirSync(join(daemon.dataDir, 'checkpoints'))
  const before = checkpoints()
  daemon.signal('SIGCONT')
  assert.equal((await daemon.ended).code, 1)
  assert.deepEqual(
    daemon.all('error').map(({ message }) => message),
    [
      `This peer stood still, and process 4711 on elsewhere took over its data folder ${daemon.dataDir} meanwhile; this one exits and writes nothing more there. Start it again with a folder of its own (--data-dir).`,
    ],
  )
  assert.deepEqual(checkpoints(), before)
  assert.match(readFileSync(lock, 'utf8'), /theirs/)
})

test('a peer whose folder is removed says so, learns on, and can be gone on with from there', async (context) => {
  const daemon = TestDaemon.spawn(context, ['start', '--no-http', '--set', 'checkpointSeconds=1'])
  const { run } = await daemon.event('listening', DEADLINE_MS)
  await daemon.event('checkpoint', DEADLINE_MS)
  const from = daemon.events.length
  // Held still, so that it writes nothing into the folder while that is being removed.
  daemon.signal('SIGSTOP')
  rmSync(daemon.dataDir, { recursive: true, force: true, maxRetries: 10 })
  daemon.signal('SIGCONT')
  const { message } = await daemon.event('warning', DEADLINE_MS, ({ code }) => code === 'folder_emptied', from)
  assert.match(message, /was removed or emptied .* resume with: grapevine start --resume --data-dir \S+$/)
  await daemon.event('checkpoint', DEADLINE_MS, () => true, daemon.events.length)
  assert.equal(await daemon.terminate(), 0)
  const { steps } = await daemon.event('stopped', DEADLINE_MS)
  const again = TestDaemon.spawn(context, ['start', '--resume', '--no-http', '--until', `steps=${steps + 2_000}`], {
    dataDir: daemon.dataDir,
  })
  assert.equal((await again.event('listening', DEADLINE_MS)).run, run)
  assert.equal((await again.ended).code, 0)
  assert.deepEqual(again.all('warning'), [])
})
