/** A real daemon and the system around it: idle sleep, and a join that nobody answers. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { test } from 'node:test'
import { askDaemon } from '../../src/platform/node/control.ts'
import { TestDaemon } from '../support/daemon.ts'
import { FakeInhibitor, until } from '../support/inhibitor.ts'

const PATIENCE_MS = 60_000
const linux = { skip: process.platform !== 'linux' }

test('a peer keeps its machine awake while it learns, says so once, and leaves nothing when it is killed', linux, async (context) => {
  const fake = new FakeInhibitor('systemd-inhibit')
  const daemon = TestDaemon.spawn(context, ['start', '--no-http'], { env: { PATH: fake.path }, stepsPerSecond: 500 })
  await daemon.event('awake', PATIENCE_MS)
  assert.equal(fake.running, 1)
  await askDaemon(daemon.dataDir, 'pause')
  await until(() => fake.running === 0)
  const from = daemon.events.length
  await askDaemon(daemon.dataDir, 'resume')
  await until(() => fake.running === 1)
  await daemon.event('stats', PATIENCE_MS, undefined, from)
  await daemon.kill()
  await until(() => fake.running === 0)
  assert.deepEqual([daemon.all('awake').length, fake.calls.length, daemon.log], [1, 2, []])
})

test('a join that gets no answer names the firewall prompt and the Local Network permission', linux, async (context) => {
  const silent = createServer((socket) => socket.resume().on('error', () => undefined))
  await once(silent.listen(0, '127.0.0.1'), 'listening')
  context.after(() => silent.close())
  const fake = new FakeInhibitor('systemd-inhibit')
  const joiner = TestDaemon.spawn(context, ['join', `127.0.0.1:${(silent.address() as AddressInfo).port}`], { env: { PATH: fake.path } })
  assert.match((await joiner.event('error', PATIENCE_MS)).message, /firewall prompt.*Local Network/)
  assert.deepEqual([(await joiner.ended).code, fake.calls], [3, []])
})
