/** Peers without a sample to compare, and environments that differ for a sound reason. */
import assert from 'node:assert/strict'
import { mkdirSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { LISTED_BYTES_MAX } from '../../src/envs/identity/files/limits.ts'
import { TestDaemon } from '../support/daemon.ts'
import { FakeHosts } from '../support/hosts.ts'
import { DEADLINE_MS, ended, LOCAL, MARKET, market, warnings } from '../support/market.ts'
import { scratchFolder } from '../support/scratch.ts'

test('a peer that could get no sample at its start leaves once it has one and differs', async (context) => {
  const cwd = market()
  const env = { MARKET_FEE: '0.5' }
  const [own, friend] = ['run', 'friend'].map((name) => ({ cwd, dataDir: join(cwd, name), stepsPerSecond: 200 }))
  const start = ['start', '--env', './market.mjs', ...LOCAL]
  const creator = TestDaemon.spawn(context, start, { ...own, env })
  const { addresses } = await creator.event('listening', DEADLINE_MS)
  await ended(context, ['join', addresses[0]!, '--env', './market.mjs', '--until', 'steps=1'], { ...friend, env })
  await creator.terminate()
  rmSync(join(friend!.dataDir, 'samples'), { recursive: true })

  const late = TestDaemon.spawn(context, [...start, '--resume', '--peer-name', 'ada'], friend)
  await late.event('listening', DEADLINE_MS)
  const resumed = TestDaemon.spawn(context, [...start, '--resume'], { ...own, env })
  assert.equal((await late.event('error', DEADLINE_MS)).code, 'environment_differs')
  assert.equal((await late.ended).code, 2)
  await resumed.event('warning', DEADLINE_MS, ({ code, message }) => code === 'peer_differs' && /peer ada .* no part/.test(message))
})

test('a host leaves if it lacks a folder that is too large to copy, and stays if it has the folder', async (context) => {
  const hosts = new FakeHosts(context)
  const cwd = scratchFolder()
  mkdirSync(join(cwd, 'days'))
  for (const name of ['0.txt', 'sparse']) writeFileSync(join(cwd, 'days', name), '1')
  truncateSync(join(cwd, 'days/sparse'), LISTED_BYTES_MAX + 1)
  const source = MARKET.replace(
    / {2}reset.*/,
    "  reset() { return { observation: Number(readFileSync(DAYS + '/' + readdirSync(DAYS)[0])) } }",
  )
  writeFileSync(join(cwd, 'market.mjs'), `${source}\nconst DAYS = process.env.MARKET_DAYS ?? 'days'`)
  const path = `PATH='${dirname(process.execPath)}':$PATH`
  hosts.add('a', path)
  hosts.add('b', `${path}; export MARKET_DAYS='${join(cwd, 'days')}'`)
  // With one instance there is no sample.
  const start = ['start', '--env', './market.mjs', '--set', 'environments=1', '--hosts', 'a,b', ...LOCAL]
  const launcher = TestDaemon.spawn(context, start, { cwd, env: { GRAPEVINE_SSH: hosts.ssh }, stepsPerSecond: 200 })
  const { host, message } = await launcher.event('host', DEADLINE_MS, ({ state }) => state === 'failed')
  assert.match(`${host}: ${message}`, /^a: 1 peer left the run: .* --include days .* --exclude days .* --accept folder_not_copied\.$/)
  await launcher.event('host', DEADLINE_MS, (event) => event.host === 'b' && event.state === 'running')
  launcher.signal('SIGINT')
  await launcher.ended
})

test('a resume trains with its own range, with unseeded values, and on a later day', async (context) => {
  const cwd = scratchFolder()
  const module = (observed: string) => `export default class {
  observationSpace = { kind: 'box', low: [0], high: [99], shape: [1] }
  actionSpace = { kind: 'discrete', n: 2 }
  constructor({ size = 1 } = {}) { this.size = size }
  reset() { return { observation: [${observed}] } }
  step(action) { return { observation: [0], reward: action * this.size, terminated: true, truncated: false } }
}`
  for (const [name, observed, first, second, warned] of [
    ['ranged', '0', ['--set', 'env.size=1..2'], ['--set', 'env.size=5..6'], 0],
    ['unseeded', 'crypto.getRandomValues(new Uint32Array(1))[0] / 2 ** 32', [], [], 0],
    ['dated', 'new Date().getDate()', [], [], 1],
  ] as const) {
    writeFileSync(join(cwd, `${name}.mjs`), module(observed))
    const start = ['start', '--env', `./${name}.mjs`, '--until', 'steps=1']
    const options = { cwd, dataDir: join(cwd, name) }
    // These two zones are 26 hours apart, so they never have the same date.
    await ended(context, [...start, ...first], { ...options, env: { TZ: 'Etc/GMT+12' } })
    const resumed = await ended(context, [...start, '--resume', ...second], { ...options, env: { TZ: 'Etc/GMT-14' } })
    assert.equal(warnings(resumed, 'environment_dated').length, warned, name)
  }
})
