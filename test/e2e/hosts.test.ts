/** `start --hosts` and `stop --all` with real daemons, on hosts that are folders of this machine. A real sshd: test/release/hosts.test.ts. */
import assert from 'node:assert/strict'
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { run } from '../../src/cli/main.ts'
import { createPeer } from '../../src/index.ts'
import { RESTARTS } from '../../src/launch/limits.ts'
import type { HostEvent } from '../../src/observe/events.ts'
import { fakeIo } from '../cli/fake.ts'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { TestDaemon } from '../support/daemon.ts'
import { eventually, FakeHosts, peersIn, processesIn, program } from '../support/hosts.ts'

/** Generous: a clone whose dist is stale is built first, and the machines that run this are slow and busy. */
const DEADLINE_MS = 180_000
const skip = process.platform === 'linux' ? false : 'finds processes in /proc'

function setUp(context: TestContext) {
  const hosts = new FakeHosts(context)
  const cwd = join(hosts.root, 'project')
  mkdirSync(cwd)
  const dataDir = join(cwd, 'run')
  const write = (name: string, text: string) => {
    mkdirSync(dirname(join(cwd, name)), { recursive: true })
    writeFileSync(join(cwd, name), text)
  }
  const env = { GRAPEVINE_SSH: hosts.ssh }
  const start = (...args: readonly string[]) =>
    TestDaemon.spawn(context, ['start', '--listen', '127.0.0.1:0', '--no-http', ...args], { dataDir, cwd, env, stepsPerSecond: 300 })
  const stop = async (...args: readonly string[]) => {
    const io = fakeIo({ env })
    return { code: await run(['stop', '--data-dir', dataDir, ...args], io), ...io.written }
  }
  const untilGone = () => eventually('no process is left', 10_000, () => processesIn(hosts.root).length === 0)
  return { hosts, cwd, dataDir, write, start, stop, untilGone }
}

const told = (daemon: TestDaemon, name: string, state: HostEvent['state']) =>
  daemon.event('host', DEADLINE_MS, (event) => event.host === name && event.state === state)

test('a module with its files trains on hosts, which fail one by one, outlive the launcher, and end with Ctrl-C', {
  skip,
}, async (context) => {
  const { hosts, write, start, stop, untilGone } = setUp(context)
  const example = readFileSync(join(import.meta.dirname, '../../scripts/examples/my-env.ts'), 'utf8')
  const imports = "import { readFileSync } from 'node:fs'\nimport { extra } from '../shared/extra.ts'\n"
  write('-sim $(x)/env.ts', imports + example.replace('CELLS = 9', "CELLS = extra + Number(readFileSync('./-sim $(x)/cells', 'utf8'))"))
  write('-sim $(x)/cells', '7')
  write('-sim $(x)/notes', 'included')
  write('shared/extra.ts', 'export const extra = 2')
  const odd = `it's "$(touch made)"`
  const home = hosts.add(odd)
  const command = ['--env', './-sim $(x)/env.ts', '--include', './-sim $(x)/notes', '--nice', '3', '--hosts', `${odd},localhost,gone`]

  const first = start(...command)
  const [remote, local] = await Promise.all([told(first, odd, 'running'), told(first, 'localhost', 'running')])
  assert.match(remote.message, /^copied \d+ files, started 1 peer$/)
  assert.match((await told(first, 'gone', 'failed')).message, /^unreachable/)
  const { peers, run: runId } = await first.status(
    DEADLINE_MS,
    (now) => now.peers.filter(({ name, mixes }) => name && mixes > 0).length === 2,
  )
  assert.deepEqual(peers.map(({ name, trusted }) => [name, trusted]).sort(), [
    [odd, true],
    ['localhost-1', true],
  ])
  assert.equal(hosts.calls.length, 2)
  assert.deepEqual(readdirSync(home).sort(), ['.grapevine', 'profile'])
  const [there] = peersIn(home)
  const secret = join(there!.dataDir, 'secrets', runId)
  assert.equal(statSync(secret).mode & 0o777, 0o600)
  assert.ok(!JSON.stringify([processesIn(hosts.root), hosts.calls, first.events]).includes(readFileSync(secret, 'utf8').trim()))
  assert.equal(JSON.parse(readFileSync(join(there!.dataDir, 'settings.json'), 'utf8')).nice, 3)

  // Without a word of what is to become of the run, its folder is in use.
  assert.equal((await start(...command).event('error', DEADLINE_MS)).code, 'data_dir_in_use')

  const messages = (state: string) =>
    first.all('host').flatMap((event) => (event.host === odd && event.state === state ? event.message : []))
  for (let restarts = 0; restarts <= RESTARTS.most; restarts++) {
    await eventually('the peer runs', DEADLINE_MS, () => messages('running').length > restarts)
    process.kill(peersIn(home)[0]!.pid, 'SIGKILL')
    await eventually('the launcher notices', DEADLINE_MS, () => messages('failed').length > restarts)
    const who = restarts < RESTARTS.most ? 'this launcher' : '--continue'
    assert.match(messages('failed').at(-1)!, new RegExp(`was killed by SIGKILL.*${who} restarts it`))
  }
  const second = start(...command, '--continue')
  assert.deepEqual(await told(second, odd, 'running'), { ...remote, message: 'started 1 peer' })
  assert.deepEqual(await told(second, 'localhost', 'running'), { ...local, message: '1 peer already running' })
  assert.equal((await first.ended).code, 0)
  assert.match(first.all('warning').at(-1)!.message, /^The peers on localhost were not stopped; to stop them: grapevine stop --all/)

  second.signal('SIGINT')
  assert.equal((await second.ended).code, 0)
  assert.deepEqual(
    second
      .all('host')
      .filter(({ state }) => state === 'stopped')
      .map(({ message }) => message),
    ['stopped 1 peer', 'stopped 1 peer'],
  )
  assert.equal(second.events.at(-1)!.event, 'stopped')
  await untilGone()
  assert.match((await stop('--all')).out, /^nothing that .* launched is running/)
})

test('SIGTERM leaves the peers running, and stop --all says which hosts it could not reach', { skip }, async (context) => {
  const { hosts, start, stop, untilGone } = setUp(context)
  const home = hosts.add('a')
  const launcher = start('--hosts', 'a')
  await told(launcher, 'a', 'running')
  assert.equal(await launcher.terminate(), 0)
  assert.equal(launcher.all('warning').at(-1)!.code, 'hosts_running')

  hosts.add('a', 'echo "ssh: connect to host a port 22: No route to host" >&2; exit 255')
  const failed = await stop('--all')
  assert.equal(failed.code, 1)
  assert.match(failed.err, /^host a: its peers were not stopped: unreachable .*\ngrapevine: The peers on a were not stopped/)
  assert.equal(peersIn(home).length, 1)
  hosts.add('a')
  assert.deepEqual(await stop('--all'), { code: 0, out: 'stopped the peers on a\n', err: '' })
  await untilGone()
})

test("in the library, the launcher's goal ends the launched peers too, also one that hangs", { skip }, async (context) => {
  const { dataDir, hosts, untilGone } = setUp(context)
  const peer = createPeer({ hosts: 'localhost', dataDir, until: 'steps=2000', set: { maxStepsPerSecond: 1_000 } })
  context.after(() => peer.stop())
  peer.once('listening', () => void peer.pause())
  const states: string[] = []
  peer.on('host', ({ state }) => states.push(state))
  await peer.start()
  process.kill(peersIn(hosts.root)[0]!.pid, 'SIGSTOP')
  await peer.resume()
  assert.deepEqual(await peer.finished, { reason: 'reached 2000 steps' })
  assert.deepEqual(states, ['running', 'stopped'])
  await untilGone()
})

test('without a usable host the exit code is 3, and nothing is left', { skip: skip || withoutGymnasium() }, async (context) => {
  const { hosts, cwd, dataDir, write, start, untilGone } = setUp(context)
  cpSync(join(import.meta.dirname, '../support/courier'), cwd, { recursive: true })
  const home = hosts.add('a')
  program(join(home, 'bare env/python'), '#!/bin/sh\nexec python3 -S "$@"\n')
  write('hosts', 'a python=~/bare env/python\ngone\n')
  const command = ['--env', './courier.py', '--hosts', 'hosts', '--set', 'env.processes=1']
  const launcher = start(...command)
  assert.equal((await launcher.ended).code, 3)
  const failures = launcher.all('host').filter(({ state }) => state === 'failed')
  assert.deepEqual(
    failures.map(({ host }) => host),
    ['gone', 'a'],
  )
  assert.match(failures[1]!.message, /needs the Python package gymnasium, .*bare env\/python.* pip install gymnasium/)
  assert.equal(launcher.all('error')[0]!.code, 'no_hosts')
  assert.deepEqual([existsSync(dataDir), existsSync(join(home, '.grapevine'))], [false, false])
  await untilGone()
})
