/** The command line with a real daemon behind it: how it leaves, what it says when it cannot start, and what `status` and `stop` see. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { existsSync, readdirSync } from 'node:fs'
import { type AddressInfo, createServer, type Server } from 'node:net'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import { type TestContext, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import type { PeerEvent } from '../../../src/observe/events.ts'
import { said } from '../../cli/fake.ts'
import { grapevine, spawnCli } from '../../cli/spawn.ts'
import { scratchFolder } from '../../support/scratch.ts'

/** A daemon that listens and, to leave the machine to others, does not train; `events` grows as it goes on. */
async function daemon(context: TestContext, home: string) {
  const child = spawnCli(['start', '--json', '--until', 'minutes=5', '--wait-for-peers', '1'], home)
  context.after(() => child.kill('SIGKILL'))
  const ended = once(child, 'close')
  const events: PeerEvent[] = []
  const listening = Promise.withResolvers<Extract<PeerEvent, { event: 'listening' }>>()
  ended.then(() => listening.reject(new Error('the daemon ended before it listened')))
  createInterface(child.stdout).on('line', (line) => {
    const event = JSON.parse(line) as PeerEvent
    events.push(event)
    if (event.event === 'listening') listening.resolve(event)
  })
  return { child, events, ended, listening: await listening.promise }
}

const LEFT_BEHIND = ['lock', 'control', 'control.sock']

/** Every end-to-end test ends its daemons with SIGTERM. The limit of 2 s is tested in virtual time, in test/cli/run-daemon.test.ts. */
test('SIGINT: a daemon that waits for peers exits with code 0, and its folder is free', {
  skip: process.platform === 'win32',
}, async (context) => {
  const home = scratchFolder()
  const { child, events, ended } = await daemon(context, home)
  child.kill('SIGINT')
  assert.deepEqual(await ended, [0, null])
  const last = events.at(-1)
  assert.ok(last?.event === 'stopped' && last.reason === 'interrupted', JSON.stringify(last))
  const left = readdirSync(join(home, '.grapevine', 'default'))
  assert.deepEqual(
    left.filter((name) => LEFT_BEHIND.includes(name)),
    [],
  )
})

test('a signal while it starts gives the start up: 0, and its folder is free', {
  skip: process.platform === 'win32',
}, async (context) => {
  const home = scratchFolder()
  const folder = join(home, 'data')
  const child = spawnCli(['start', '--json', '--data-dir', folder, '--until', 'minutes=5'], home)
  context.after(() => child.kill('SIGKILL'))
  const written = text(child.stdout)
  // The lock is the first that a start leaves outside of its process.
  while (!existsSync(join(folder, 'lock')) && child.exitCode === null) await sleep(2)
  child.kill('SIGTERM')
  assert.deepEqual(await once(child, 'close'), [0, null])
  assert.match(await written, /{"event":"stopped","reason":"interrupted","steps":\d+}\n$/)
  assert.deepEqual(
    readdirSync(folder).filter((name) => LEFT_BEHIND.includes(name)),
    [],
  )
})

test('a reader of stdout that goes away ends the daemon with 0', async (context) => {
  const home = scratchFolder()
  const { child, ended } = await daemon(context, home)
  child.stdout.destroy()
  assert.deepEqual(await ended, [0, null])
})

test('beside a daemon that runs', async (context) => {
  const home = scratchFolder()
  const { child, listening, ended } = await daemon(context, home)
  const [address = ''] = listening.addresses
  const folder = join(home, '.grapevine', 'default')

  await context.test('status, for a program and for a person', async () => {
    const json = await grapevine(['status', '--json'], home)
    assert.equal(json.code, 0)
    const status = JSON.parse(json.out)
    assert.deepEqual([status.peer, status.run, status.environment], [listening.peer, listening.run, 'CartPole-v1'])
    assert.match((await said(['status', '--data-dir', folder])).out, /^run +CartPole-v1 /)
  })

  await context.test('its data folder is in use: exit 1, naming its process', async () => {
    const { code, err } = await said(['start', '--data-dir', folder])
    assert.equal(code, 1)
    assert.match(err, new RegExp(`is in use by process ${child.pid};`))
  })

  await context.test('its port is in use: exit 1, naming the port', async () => {
    const port = /\/tcp\/(\d+)/.exec(address)?.[1]
    const { code, err } = await grapevine(['start', '--listen', `127.0.0.1:${port}`], home)
    assert.equal(code, 1)
    assert.match(err, new RegExp(`/tcp/${port} is in use`))
    // Without a name the next default folder was taken, and given back.
    assert.deepEqual(readdirSync(join(home, '.grapevine')).sort(), ['default', 'default-2'])
    assert.ok(!readdirSync(join(home, '.grapevine', 'default-2')).includes('lock'))
  })

  await context.test('another identity than the address names: exit 3', async () => {
    const stranger = '12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA'
    const { code, out } = await said(['join', address.replace(listening.peer, stranger), '--json', '--data-dir', join(home, 'other')])
    assert.deepEqual([code, JSON.parse(out).code], [3, 'wrong_peer'])
  })

  await context.test('stop waits until it is gone', async () => {
    const { code, out, err } = await grapevine(['stop'], home)
    assert.deepEqual([code, out, err], [0, `stopped the daemon in ${folder}\n`, ''])
    assert.deepEqual(await ended, [0, null])
    assert.equal((await said(['stop', '--data-dir', folder])).code, 1)
  })
})

async function tcpServer(context: TestContext, answer: string): Promise<string> {
  const server: Server = createServer((socket) => {
    socket.on('error', () => undefined)
    socket.once('data', () => socket.end(answer))
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  context.after(() => server.close())
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}

test('an address that leads nowhere: exit 3, saying which way', async (context) => {
  const folder = join(scratchFolder(), 'data')
  const joined = (address: string) => said(['join', address, '--json', '--data-dir', folder])
  const refused = await joined('127.0.0.1:1')
  assert.deepEqual([refused.code, JSON.parse(refused.out).code], [3, 'refused'])
  assert.match(refused.err, /^grapevine: \/ip4\/127\.0\.0\.1\/tcp\/1 refused the connection/)
  const shell = await joined(await tcpServer(context, 'SSH-2.0-OpenSSH_9.6\r\n'))
  assert.deepEqual([shell.code, JSON.parse(shell.out).code], [3, 'other_network'])
  const web = await joined(await tcpServer(context, 'HTTP/1.1 400 Bad Request\r\n\r\n'))
  assert.deepEqual([web.code, JSON.parse(web.out).code], [3, 'other_network'])
})
