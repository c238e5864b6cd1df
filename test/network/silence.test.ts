/** Connections that fall silent, on virtual time. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { GONE_CHECKS, KNOCK_MS, LOOK_MS, SILENT_CHECKS, STILL_CHECKS } from '../../src/network/links/limits.ts'
import { watchSilence } from '../../src/network/links/silence.ts'
import { VirtualClock } from '../../src/sim/clock.ts'
import { quiet } from './support.ts'

interface Line {
  readonly name: string
  bytes: number
}

/** A peer that is connected, speaks all the time, and can be cut off: its machine (`gap`) or itself (`still`). */
function setting() {
  const clock = new VirtualClock()
  const stopping = new AbortController()
  const log: string[] = []
  const lines = new Set<Line>([{ name: 'first', bytes: 0 }])
  const state = { gap: false, still: false, pings: 0 }
  const answers = Promise.withResolvers<void>()
  const speak = async () => {
    while (!stopping.signal.aborted) {
      await clock.sleep(200)
      if (state.gap || state.still) continue
      // What was lost in a gap comes again long after it.
      for (const line of lines) if (line.name !== 'deaf') line.bytes += 100
    }
  }
  const anew = async (_line: Line, onSocket: () => void, signal: AbortSignal) => {
    const untilMs = clock.now() + KNOCK_MS
    while (state.gap) {
      await clock.sleep(100, signal)
      if (clock.now() >= untilMs) throw new Error('unreachable')
    }
    onSocket()
    while (state.still) await clock.sleep(100, signal)
    const line = { name: 'second', bytes: 1 }
    lines.add(line)
    return line
  }
  const context = {
    clock,
    log: quiet,
    connections: () => [...lines],
    heard: ({ bytes }: Line) => bytes,
    ping: () => {
      state.pings++
      return state.still || state.gap ? answers.promise : Promise.resolve()
    },
    anew,
    end: (line: Line) => {
      log.push(`${line.name} ended`)
      lines.delete(line)
    },
  }
  void speak()
  void watchSilence(context, stopping.signal)
  return { clock, lines, log, state, stop: () => stopping.abort() }
}

test('a peer that stands still for a minute keeps its connection, and gets one ping meanwhile', async () => {
  const { clock, lines, log, state, stop } = setting()
  await clock.run(10_000)
  state.still = true
  const { pings } = state
  await clock.run(60_000)
  assert.equal(state.pings - pings, 1)
  state.still = false
  await clock.run(10_000)
  assert.deepEqual([[...lines].map(({ name }) => name), log.filter((event) => event !== 'second ended')], [['first'], []])
  stop()
})

test('after a gap of the network the silent connection is replaced within two seconds', async () => {
  const { clock, lines, log, state, stop } = setting()
  await clock.run(10_000)
  state.gap = true
  for (const line of lines) Object.assign(line, { name: 'deaf' })
  await clock.run(17_000)
  assert.deepEqual(log, [])
  state.gap = false
  await clock.run(2_000)
  assert.deepEqual([[...lines].map(({ name }) => name), log], [['second'], ['deaf ended']])
  stop()
})

test('of twenty connections a quiet one is pinged after five seconds, and replaced after seven', async () => {
  const { clock, lines, log, state, stop } = setting()
  for (let i = 1; i < 20; i++) lines.add({ name: 'other', bytes: 0 })
  await clock.run(9_900)
  assert.equal(state.pings, 20, 'one for the round trip of each')
  Object.assign([...lines][0]!, { name: 'deaf' })
  await clock.run(5_000)
  assert.equal(state.pings, 20)
  await clock.run(1_000)
  assert.deepEqual([state.pings, log], [21, []])
  await clock.run(2_000)
  assert.deepEqual(log, ['deaf ended'])
  stop()
})

test('where nobody is, a connection ends after 20 s, and where the machine is and not the peer, after 90 s', async () => {
  for (const [fault, looks] of [
    ['gap', GONE_CHECKS],
    ['still', STILL_CHECKS],
  ] as const) {
    const { clock, log, state, stop } = setting()
    await clock.run(10_500)
    state[fault] = true
    await clock.run((looks - 2) * LOOK_MS)
    assert.deepEqual(log, [])
    await clock.run((SILENT_CHECKS + 2) * LOOK_MS)
    assert.deepEqual(log, ['first ended'])
    stop()
  }
})

test('time in which this process stands still is not held against anybody', async () => {
  const { clock, log, state, stop } = setting()
  await clock.run(10_000)
  const jump = clock.now.bind(clock)
  clock.now = () => jump() + 60_000
  await clock.run(5_000)
  assert.deepEqual([log, state.pings < 8], [[], true])
  stop()
})
