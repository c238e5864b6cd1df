/** Environments that wrap simulators, from the command line: nothing stays open or running, however a command ends, and what spoils a run is said. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { TestDaemon } from '../support/daemon.ts'
import { scratchFolder } from '../support/scratch.ts'
import { assertAllEnded, freePort, livesIn, running, simulator, until } from '../support/simulators.ts'

// All instances note their lives in one log, which must not be put back after a check.
process.env.GRAPEVINE_PROTECT_LOGS = '0'

const skip = withoutGymnasium()
const LAUNCHER = join(import.meta.dirname, '../../src/cli/grapevine.cjs')
const WAIT_MS = 120_000

const sets = (...words: readonly string[]) => words.flatMap((word) => ['--set', word])

function command(context: TestContext, ...words: readonly string[]) {
  const child = spawn(process.execPath, [LAUNCHER, ...words], { stdio: ['ignore', 'pipe', 'ignore'] })
  context.after(() => child.kill('SIGKILL'))
  let out = ''
  child.stdout.on('data', (text) => {
    out += text
  })
  return { child, ended: once(child, 'close').then(([code, signal]) => ({ code, signal, out })) }
}

async function trained(context: TestContext, name: string, steps: number, ...flags: readonly string[]) {
  const daemon = TestDaemon.spawn(context, ['start', '--env', simulator(name), '--until', `steps=${steps}`, ...flags], {
    stepsPerSecond: null,
  })
  assert.equal((await daemon.ended).code, 0, daemon.log.join('\n'))
  return daemon
}

const KINDS = [
  { name: 'simulator.ts', skip: false, slow: ['env.stepMs=50', 'env.closeMs=700'] },
  { name: 'simulator_child.py', skip, slow: ['env.step_seconds=0.05', 'env.close_seconds=0.7'] },
] as const

for (const { name, skip, slow } of KINDS) {
  test(`${name}: Ctrl-C in the middle of a rollout waits for every close`, { skip }, async (context) => {
    const log = join(scratchFolder(), 'life.log')
    const daemon = TestDaemon.spawn(context, ['start', '--env', simulator(name), ...sets(`env.log=${log}`, 'environments=4', ...slow)])
    await daemon.event('stats', WAIT_MS)
    process.kill(daemon.pid, 'SIGINT')
    assert.equal((await daemon.ended).code, 0)
    assertAllEnded(log)
  })

  test(`${name}: eval uses as many instances as the run, and closes them at Ctrl-C`, { skip }, async (context) => {
    const log = join(scratchFolder(), 'life.log')
    const given = ['--env', simulator(name), ...sets(`env.log=${log}`)]
    const { dataDir } = await trained(context, name, 300, ...sets(`env.log=${log}.training`, 'environments=3'))
    assertAllEnded(`${log}.training`)
    const { child, ended } = command(context, 'eval', dataDir, ...given, '--episodes', '1000000')
    await until(() => livesIn(log).peak.length >= 3)
    child.kill('SIGINT')
    assert.equal((await ended).signal, 'SIGINT')
    assert.equal(livesIn(log).peak.length, 3)
    assertAllEnded(log)
  })

  test(`${name}: no simulator stays after the peer was killed`, { skip }, async (context) => {
    const log = join(scratchFolder(), 'life.log')
    const daemon = TestDaemon.spawn(context, ['start', '--env', simulator(name), ...sets(`env.log=${log}`, 'environments=2')])
    await daemon.event('listening', WAIT_MS)
    assert.equal(running(livesIn(log).made).length, 2)
    await daemon.kill()
    await until(() => running(livesIn(log).made).length === 0)
  })
}

test('actors and evaluation have indices of their own, and simulators that close forgets are ended', async (context) => {
  const log = join(scratchFolder(), 'life.log')
  const given = sets(`env.log=${log}`, 'env.name={index}', 'env.forgets=true', 'environments=2')
  const daemon = TestDaemon.spawn(context, [
    'start',
    '--env',
    simulator('simulator.ts'),
    '--algo',
    'impala',
    '--actors',
    '2',
    '--eval-every',
    '200',
    ...given,
  ])
  await until(() => livesIn(log).peak.length >= 6)
  process.kill(daemon.pid, 'SIGTERM')
  await daemon.ended
  const { peak } = livesIn(log)
  assert.deepEqual(peak.toSorted(), ['0', '1', '2', '3', '4', '5'])
  assertAllEnded(log)
})

test('one port: start refuses eight instances, and trains and evaluates with one', { skip }, async (context) => {
  const given = sets(`env.port=${await freePort()}`)
  const refused = TestDaemon.spawn(context, ['start', '--env', simulator('fixed_port.py'), ...given])
  assert.equal((await refused.ended).code, 2)
  assert.match(JSON.stringify([refused.log, refused.events]), /--set environments=1/)
  const { dataDir } = await trained(context, 'fixed_port.py', 300, ...given, ...sets('environments=1'))
  const { out } = await command(context, 'eval', dataDir, '--env', simulator('fixed_port.py'), ...given, '--episodes', '5', '--json').ended
  assert.deepEqual(JSON.parse(out).lengths, [10, 10, 10, 10, 10])
})

for (const [name, code, words] of [
  ['own_normaliser.py', 'statistics_not_saved', /^NormalizeObservation keeps running statistics.*not saved.*Remove it/],
  ['wrong_bounds.py', 'outside_bounds', /far outside their bounds \(element 0 is 5010, outside 0 to 1\)\. They are normalised/],
] as const) {
  test(`${name}: the start says ${code}`, { skip }, async (context) => {
    // With --deterministic the survey does not depend on how fast the machine is.
    const daemon = await trained(context, name, 100, '--deterministic', '--accept', 'statistics_not_saved')
    assert.match(daemon.all('warning').find((warning) => warning.code === code)?.message ?? '', words)
  })
}
