import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { PeerEvent } from '../../src/observe/events.ts'
import { FIRST_RETURN_POLL_MS, LIVE_PERIOD_MS, NAME_WAIT_MS, PLAIN_PERIOD_MS } from '../../src/session/limits.ts'
import { jsonPresenter, type TextOptions, textPresenter } from '../../src/session/presenter.ts'
import { VirtualClock } from '../../src/sim/clock.ts'
import { type FakeIo, fakeIo, listening, status } from './fake.ts'

const ERASE = '\r\u001b[2K'

function watch(io: FakeIo, changes: Partial<TextOptions> = {}) {
  const clock = new VirtualClock()
  const presenter = textPresenter(io, clock, {
    quiet: false,
    program: 'grapevine',
    status: () => status,
    greeting: () => ['hello'],
    afterwards: 'continuing, Ctrl-C stops',
    ...changes,
  })
  /** What was written since the last call. */
  const fresh = () => {
    const { out } = io.written
    io.written.out = ''
    return out
  }
  return { clock, presenter, fresh }
}

const solved: PeerEvent = { event: 'solved', steps: 1000, seconds: 1, returnMean: 480 }

test('on a terminal one line updates, and what else is said goes above it', async () => {
  const { clock, presenter, fresh } = watch(fakeIo({ terminal: true, env: { NO_COLOR: '1' } }))
  presenter.event(listening)
  assert.equal(fresh(), 'hello\n')
  await clock.run(LIVE_PERIOD_MS)
  const live = '12.0k steps  6.00k/s  return 42.0 ▄  1 other peer'
  assert.equal(fresh(), ERASE + live)
  presenter.event({ event: 'peer', id: '12D3KooWone', state: 'alive' })
  assert.equal(fresh(), `${ERASE}peer ..3KooWone is here\n${live}`)
  await clock.run(LIVE_PERIOD_MS)
  assert.equal(fresh(), `${ERASE}12.0k steps  6.00k/s  return 42.0 ▄▄  1 other peer`)
  presenter.event({ event: 'stopped', reason: 'interrupted', steps: 5 })
  assert.equal(fresh(), '\nthis peer stopped after 5 steps (interrupted)\n')
  presenter.close()
  await clock.run(10 * LIVE_PERIOD_MS)
  assert.equal(fresh(), '')
})

test('the line about a new peer waits for its name, but not beyond its departure', async () => {
  const peers = [{ ...status.peers[0]!, id: '12D3KooWone' }]
  const { clock, presenter, fresh } = watch(fakeIo(), { status: () => ({ ...status, trusts: 'all', peers }) })
  presenter.event({ event: 'peer', id: '12D3KooWone', state: 'alive' })
  Object.assign(peers[0]!, { name: 'desk' })
  await clock.run(NAME_WAIT_MS)
  assert.equal(fresh(), 'peer desk is here\n')
  for (const state of ['alive', 'left'] as const) presenter.event({ event: 'peer', id: '12D3KooWtwo', state })
  assert.equal(fresh(), 'peer ..3KooWtwo is here\npeer ..3KooWtwo has left\n')
})

test('the log does not run into the live line', async () => {
  const io = fakeIo({ terminal: true, env: { NO_COLOR: '1' } })
  const { clock, presenter, fresh } = watch(io)
  presenter.event(listening)
  await clock.run(LIVE_PERIOD_MS)
  fresh()
  presenter.log('dialling\n')
  assert.equal(io.written.err, 'dialling\n')
  assert.ok(fresh().startsWith(ERASE))
})

test('colours on a terminal unless NO_COLOR asks for none', () => {
  const coloured = fakeIo({ terminal: true })
  watch(coloured).presenter.event(solved)
  const text = 'solved CartPole-v1: mean return 480.0 over 100 episodes after 1,000 steps in 1.0 s; continuing, Ctrl-C stops'
  assert.equal(coloured.written.out, `\u001b[32m${text}\u001b[0m\n`)
  const plain = fakeIo({ terminal: true, env: { NO_COLOR: '1' } })
  watch(plain).presenter.event(solved)
  assert.equal(plain.written.out, `${text}\n`)
})

test('off a terminal the first return at once, then a plain line every five seconds, and no escape sequences', async () => {
  const { clock, presenter, fresh } = watch(fakeIo())
  presenter.event(listening)
  presenter.event({ event: 'warning', code: 'x', message: 'watch out' })
  await clock.run(2 * PLAIN_PERIOD_MS)
  const line = '12,000 steps (6,000/s), 100 episodes, mean return 42.0, 1 other peer\n'
  assert.equal(fresh(), `hello\nwarning: watch out\n${line}${line}`)
})

test('off a terminal the first return does not wait for the next line, and the speed is the steady one', async () => {
  let returnMean: number | null = null
  const { clock, presenter, fresh } = watch(fakeIo(), { status: () => ({ ...status, returnMean, steadyStepsPerSecond: 5_900 }) })
  presenter.event(listening)
  await clock.run(PLAIN_PERIOD_MS + 1)
  assert.equal(fresh(), 'hello\n12,000 steps (5,900/s), 100 episodes, mean return -, 1 other peer\n')
  returnMean = 7
  await clock.run(FIRST_RETURN_POLL_MS)
  assert.equal(fresh(), '12,000 steps (5,900/s), 100 episodes, mean return 7.00, 1 other peer\n')
  await clock.run(PLAIN_PERIOD_MS - 2)
  assert.equal(fresh(), '')
})

test('quiet: solved, warnings and errors', async () => {
  const { clock, presenter, fresh } = watch(fakeIo(), { quiet: true, afterwards: '' })
  presenter.event(listening)
  presenter.event({ event: 'peer', id: '12D3KooWone', state: 'alive' })
  presenter.event(solved)
  presenter.event({ event: 'error', code: 'x', message: 'broke' })
  presenter.event({ event: 'stopped', reason: 'x', steps: 1 })
  await clock.run(2 * PLAIN_PERIOD_MS)
  assert.equal(fresh(), 'solved CartPole-v1: mean return 480.0 over 100 episodes after 1,000 steps in 1.0 s\nerror: broke\n')
})

test('json: each event as it is, logs elsewhere, and dropped lines told of once', () => {
  const io = fakeIo()
  const presenter = jsonPresenter(io)
  presenter.event(solved)
  presenter.log('{"level":"info"}\n')
  io.dropped = 3
  presenter.event(solved)
  presenter.event(solved)
  assert.deepEqual(
    io.written.out
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line)),
    [solved, solved, { event: 'warning', code: 'lines_dropped', message: '3 lines were dropped because nobody read them.' }, solved],
  )
  assert.equal(io.written.err, '{"level":"info"}\n')
})

test('off a terminal a run ends with its last statistics, unless a line has shown them', async () => {
  const stats = { event: 'stats', steps: 12_000, updates: 1, stepsPerSecond: null, returnMean: 7.5, episodes: 9, peers: 0 } as const
  for (const [waitMs, line] of [
    [0, '12,000 steps, 9 episodes, mean return 7.50, 0 other peers\n'],
    [PLAIN_PERIOD_MS, ''],
  ] as const) {
    const { clock, presenter, fresh } = watch(fakeIo())
    presenter.event(listening)
    await clock.run(waitMs)
    fresh()
    presenter.event({ ...stats, consensusDistance: null, bytesIn: 0, bytesOut: 0 })
    presenter.event({ event: 'stopped', reason: 'interrupted', steps: 12_000 })
    assert.equal(fresh(), `${line}this peer stopped after 12,000 steps (interrupted)\n`)
  }
})

test('a log says that the peer evaluates, and then claims no speed', async () => {
  const { clock, presenter, fresh } = watch(fakeIo())
  presenter.event(listening)
  await clock.run(PLAIN_PERIOD_MS)
  assert.match(fresh(), /12,000 steps \(6,000\/s\)/)
  presenter.evaluating()
  await clock.run(10 * PLAIN_PERIOD_MS)
  assert.equal(fresh(), 'Evaluating the final policy.\n')
  for (const isDated of [false, true]) {
    const quiet = watch(fakeIo(), { quiet: true, isDated })
    quiet.presenter.evaluating()
    assert.equal(quiet.fresh().includes('Evaluating'), isDated)
  }
})
