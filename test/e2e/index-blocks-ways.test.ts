/** `{index}` among the peers of a scheduler, of `--hosts` and of the library, in Python, and in an evaluation environment. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { readdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { BUILD } from '../support/built.ts'
import type { TestDaemon } from '../support/daemon.ts'
import { freePort } from '../support/free-port.ts'
import { DEADLINE_MS, Seats, toldFirst } from '../support/seats.ts'

const skip = process.platform === 'linux' ? false : 'finds processes in /proc'
const SEAT = ['--set', 'env.seat={index+5000}']
const TWO = ['--set', 'n_envs=2']
const MODULE = ['--env', './seat.mjs']

const addressOf = async (peer: TestDaemon) => (await peer.event('listening', DEADLINE_MS)).addresses[0]!
const occupied = (seats: Seats) => readdirSync(seats.hosts.root).flatMap((name) => /^seat-(\d+)$/.exec(name)?.[1] ?? [])

async function untilRunning(launcher: TestDaemon, ...names: readonly string[]): Promise<void> {
  for (const name of names) {
    const told = await launcher.event('host', DEADLINE_MS, ({ host, state }) => host === name && /running|failed/.test(state))
    assert.equal(told.state, 'running', told.message)
  }
}

for (const [file, lacking] of [['./seat.mjs', false] as const, ['./seat.py', withoutGymnasium()] as const]) {
  test(`the ranks of one node and a peer that joins them stay apart in ${file}`, { skip: skip || lacking }, async (context) => {
    const seats = new Seats(context)
    const variables = { MASTER_ADDR: '127.0.0.1', MASTER_PORT: String(await freePort()), SLURM_NTASKS: '2', SLURM_NTASKS_PER_NODE: '2' }
    const words = ['start', '--env', file, ...SEAT, ...TWO, '--rendezvous', 'auto']
    const startRanks = () => ['0', '1'].map((rank) => seats.spawn(rank, words, { ...variables, SLURM_PROCID: rank, SLURM_LOCALID: rank }))
    const ranks = startRanks()
    const told = await Promise.all(ranks.map(toldFirst))
    assert.deepEqual(told.toSorted(), ['200', null])
    const joiner = seats.spawn('c', ['join', await addressOf(ranks[0]!), '--env', file, ...SEAT])
    assert.equal(await toldFirst(joiner), '400')
    await Promise.all([...ranks, joiner].map((peer) => peer.terminate()))
    assert.deepEqual(await Promise.all(startRanks().map(toldFirst)), told)
    assert.deepEqual(seats.takeLog(), ['5000', '5200', '5400'])
  })
}

test('hosts that are one machine stay apart, with a shared home folder or their own, and so do their checks', { skip }, async (context) => {
  const seats = new Seats(context)
  symlinkSync(seats.hosts.add('a'), seats.hosts.home('b'))
  seats.hosts.add('c')
  const launcher = seats.spawn('run', ['start', ...MODULE, ...SEAT, ...TWO, '--listen', '127.0.0.1:0', '--hosts', 'a,b,c,localhost'])
  await untilRunning(launcher, 'a', 'b', 'c', 'localhost')
  assert.deepEqual(occupied(seats).sort(), ['5000', '5001', '5200', '5201', '5400', '5401', '5600', '5601', '5800', '5801'])
  assert.ok(!seats.takeLog().includes('taken'))
})

test('a launcher returns to a host whose only seats are in use by its peer', { skip }, async (context) => {
  const seats = new Seats(context)
  seats.hosts.add('a', `PATH='${dirname(process.execPath)}':$PATH; export SEATS=5400`)
  const words = ['start', '--continue', ...MODULE, ...SEAT, ...TWO, '--listen', '127.0.0.1:0', '--hosts', 'a']
  await untilRunning(seats.spawn('run', words), 'a')
  await untilRunning(seats.spawn('run', words), 'a')
  assert.ok(!seats.takeLog().includes('taken'))
})

test('a second run numbers from 0 with the same options', { skip }, async (context) => {
  const seats = new Seats(context)
  const runs = ['a', 'b'].map((folder) => seats.spawn(folder, ['start', ...MODULE, ...TWO, '--set', 'env.folder=out/{index}']))
  assert.deepEqual(await Promise.all(runs.map(toldFirst)), [null, null])
})

test("a joiner's evaluation environment stays apart from the creator's", { skip }, async (context) => {
  const seats = new Seats(context)
  const evaluated = ['--eval-env', './seat.mjs', '--set', 'evalEnv.seat={index+6000}', '--eval-every', '100']
  const creator = seats.spawn('a', ['start', ...MODULE, ...TWO, ...evaluated])
  await creator.event('evaluation', DEADLINE_MS)
  const joiner = seats.spawn('b', ['join', await addressOf(creator), ...MODULE, ...evaluated])
  assert.equal(await toldFirst(joiner), '200')
  await joiner.event('evaluation', DEADLINE_MS)
  assert.deepEqual(seats.takeLog(), ['6000', '6200'])
})

test("the library's peers stay apart from a command's peer and from each other", { skip }, async (context) => {
  const seats = new Seats(context)
  const creator = seats.spawn('a', ['start', ...MODULE, ...SEAT, ...TWO])
  const program = `import { createPeer, train } from '${pathToFileURL(join(BUILD, 'lib/index.js'))}'
    const address = '${await addressOf(creator)}'
    const peer = createPeer({ env: './seat.mjs', join: [address], cores: 1, dataDir: 'b' })
    await peer.start()
    await train('./seat.mjs', { join: address, steps: 100, cores: 1, dataDir: 'c' })
    await peer.stop()`
  writeFileSync(join(seats.cwd, 'main.mjs'), program)
  await promisify(execFile)(process.execPath, ['main.mjs'], { cwd: seats.cwd, env: { ...process.env, ...seats.env }, timeout: DEADLINE_MS })
  assert.deepEqual(seats.takeLog(), ['5000', '5200', '5400'])
})
