/** The record of a run: round trips, bounds, and reading what a crash or a hand has damaged. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { PeerEvent } from '../../src/observe/events.ts'
import { MAX_RECORDED_PEERS, MAX_RETURN_POINTS } from '../../src/observe/limits.ts'
import { RunRecord } from '../../src/observe/reports/run-record.ts'
import { Spaced } from '../../src/observe/spaced.ts'
import { status } from '../cli/fake.ts'
import { life, none, RUN, stats } from './run-record-fixtures.ts'

const mix = (distance: number): PeerEvent => ({
  event: 'mix',
  with: 'other',
  strategy: 'broadcast',
  distance,
  staleness: 4,
  stalenessMs: 20,
  bytes: 100,
})

test('what lines say is what was taken, line by line and as a whole', () => {
  const record = new RunRecord()
  record.begin(RUN, life(0))
  let lines = record.lines()
  lines += record.take(mix(0.1), 1, none)
  lines += record.take(mix(0.3), 1.5, none)
  lines += record.take(stats(80), 2, () => ({ 'train/loss': 0.5 }))
  lines += record.takeReturn(2, 80, 8)
  lines += record.takeReturn(2.1, 88, null)
  lines += record.take({ event: 'evaluation', steps: 80, deterministic: 9, stochastic: 8, episodes: 20 }, 2.2, none)
  lines += record.take({ event: 'warning', code: 'far_apart', message: 'far' }, 3, none)
  lines += record.take({ event: 'peer', id: 'other', state: 'alive' }, 3, none)
  lines += record.take({ event: 'checkpoint', path: 'x' }, 3, none)
  lines += record.take({ event: 'solved', steps: 80, seconds: 2, returnMean: 8 }, 3, none)
  lines += record.takeStatus({ ...status, steps: 80 }, 4)
  for (const read of [RunRecord.parse(lines), RunRecord.parse(record.lines())]) {
    assert.deepEqual(read.run, RUN)
    assert.deepEqual(read.lives, [life(0)])
    const [point] = read.curves.points
    assert.deepEqual(
      [point!.steps, point!.mixes, point!.mixDistance, point!.staleness, point!.statistics],
      [80, 2, 0.2, 4, { 'train/loss': 0.5 }],
    )
    assert.deepEqual(read.returns.points, [{ seconds: 2, steps: 80, returnMean: 8 }])
    assert.equal(read.evaluations.points[0]!.event.deterministic, 9)
    assert.deepEqual([read.trouble.length, read.swarm.length, read.outcomes.length], [1, 1, 1])
    assert.equal(read.lastStatus!.status.steps, 80)
    assert.equal(read.lastStatus!.mixes.length, 2)
    assert.equal(read.seconds, 4)
    assert.equal(read.damaged, 0)
  }
})

test('events that a report does not show are not damage', () => {
  const [record, event] = [new RunRecord(), { event: 'awake', message: 'This machine is kept awake.' } as const]
  assert.deepEqual([record.take(event, 1, none), record.damaged], ['', 0])
  assert.equal(RunRecord.parse(JSON.stringify({ kind: 'event', seconds: 1, event })).damaged, 0)
})

test('a status that a run with common rounds recorded reads as one of today', () => {
  const status = { peer: 'a', counters: {}, way: 'rounds', rounds: { peers: 2 }, peers: [{ id: 'b', paused: true }] }
  const read = RunRecord.parse(JSON.stringify({ kind: 'standing', seconds: 1, peersKnown: 1, status, mixes: [] }))
  const peers = [{ id: 'b', trusted: false, stepsPerSecond: null, paused: true, mixedBytes: 0 }]
  assert.deepEqual(read.lastStatus?.status, { peer: 'a', counters: {}, way: 'averaging', peers })
})

test("a report lists that a peer caught up with another peer's weights", () => {
  const line = new RunRecord().take({ event: 'caught_up', from: 'other', version: 9, before: 2, kept: 'replaced/a' }, 1, none)
  const read = RunRecord.parse(line)
  assert.deepEqual([read.swarm.length, read.damaged], [1, 0])
})

test('a torn line, foreign lines and wrong values are passed over and counted', () => {
  const record = new RunRecord()
  record.begin(RUN, life(0))
  const good = record.lines() + record.take(stats(8), 2, none)
  const bad = [
    '{"kind":"point","seconds":',
    'hello',
    '{"kind":"other"}',
    '{"kind":"life","seconds":"x"}',
    '[]',
    '{"kind":"event","seconds":1,"event":{"event":"nonsense"}}',
  ]
  const read = RunRecord.parse(`${good}${bad.join('\n')}\n${record.take(stats(16), 4, none)}`)
  assert.equal(read.damaged, bad.length)
  assert.deepEqual(
    read.curves.points.map(({ steps }) => steps),
    [8, 16],
  )
})

test("other peers' curves are bounded, and a crowd without names leaves room for named ones", () => {
  const record = new RunRecord()
  const peer = (id: string, steps: number, name?: string) => ({ ...status.peers[0]!, id, steps, ...(name === undefined ? {} : { name }) })
  const crowd = Array.from({ length: MAX_RECORDED_PEERS + 5 }, (_, i) => peer(`p${i}`, 1))
  let lines = record.takePeers(crowd, 0)
  assert.equal(record.takePeers(crowd, 1), '', 'peers that made no step add nothing')
  for (let at = 1; at <= 1_000; at++) lines += record.takePeers([peer('named', at, 'gpu-1')], at)
  for (const { peers } of [RunRecord.parse(lines), RunRecord.parse(record.lines())]) {
    const { name, points } = peers.all.at(-1)!
    assert.deepEqual([peers.all.length, name, points[0]], [MAX_RECORDED_PEERS, 'gpu-1', [1, 1, 2]])
    assert.ok(points.length <= MAX_RETURN_POINTS && points.at(-1)![1] > 980, `${points.length} points`)
  }
})

test('a curve put together from parts of different gaps becomes even', () => {
  const curve = new Spaced<{ seconds: number }>(8)
  for (const seconds of [0, 16, 32, 48]) curve.add({ seconds })
  for (let seconds = 50; seconds < 80; seconds += 2) curve.add({ seconds })
  // Gaps of 2 are thinned to 3, 6, 12 before those of 16 are touched.
  assert.deepEqual(
    curve.points.slice(0, 4).map(({ seconds }) => seconds),
    [0, 16, 32, 48],
  )
  assert.ok(curve.points.length <= 8)
  assert.equal(curve.wants(0), false)
})
