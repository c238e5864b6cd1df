import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Curves, Journal, MixMeans, type Point, Returns } from '../../../src/observe/dashboard/history.ts'
import { MAX_EVENTS_KEPT, MAX_RETURN_CURVES } from '../../../src/observe/limits.ts'
import { fakeObserved } from '../../support/observed.ts'

const point = (seconds: number): Point => ({
  seconds,
  steps: 0,
  stepsPerSecond: null,
  returnMean: null,
  consensusDistance: null,
  staleness: null,
  stalenessMs: null,
  peers: 0,
  bytesIn: 0,
  bytesOut: 0,
  statistics: {},
})
const mix = (staleness: number | null) =>
  ({ event: 'mix', with: 'p', strategy: 'broadcast', distance: 0.1, staleness, stalenessMs: 10, bytes: 1 }) as const

test('curves cover the whole run in constant memory, evenly', () => {
  const curves = new Curves(4)
  for (let second = 0; second < 4; second++) curves.add(point(second))
  assert.deepEqual(
    curves.points.map(({ seconds }) => seconds),
    [0, 1, 2, 3],
  )
  for (let second = 4; second <= 16; second++) curves.add(point(second))
  assert.deepEqual(
    curves.points.map(({ seconds }) => seconds),
    [0, 8, 16],
  )
})

test('mixes do not drive warnings out of the journal', () => {
  const journal = new Journal()
  journal.add({ event: 'warning', code: 'x', message: 'Look.' }, 0)
  for (let i = 0; i < MAX_EVENTS_KEPT + 5; i++) journal.add(mix(1), i)
  journal.add({ event: 'refused', peer: 'p', code: 'digest' }, 9)
  const kept = journal.latest()
  assert.equal(kept.length, MAX_EVENTS_KEPT + 2)
  assert.deepEqual([kept[0]?.event.event, kept.at(-1)?.event.event], ['warning', 'refused'])
})

test('staleness is the mean since it was last taken; unknown counts for nothing', () => {
  const means = new MixMeans()
  for (const staleness of [2, null, 4]) means.add(mix(staleness))
  assert.deepEqual(means.take(), { staleness: 3, stalenessMs: 10 })
  assert.deepEqual(means.take(), { staleness: null, stalenessMs: null })
})

test('returns of all peers, this one among them, each said once', () => {
  const returns = new Returns()
  const status = fakeObserved(1).status()
  const [other] = status.peers
  const at = (own: number, theirs: number | null) => ({
    ...{ ...status, steps: own, returnMean: own / 10 },
    peers: [{ ...other!, steps: theirs, returnMean: 7 }],
  })
  returns.add(at(100, null), 1.2)
  returns.add(at(200, 50), 2.4)
  returns.add(at(300, 50), 3.6)
  assert.deepEqual(returns.points(), {
    [status.peer]: [
      [1.2, 100, 10],
      [2.4, 200, 20],
      [3.6, 300, 30],
    ],
    [other!.id]: [[2.4, 50, 7]],
  })
})

test('of too many peers those are kept that still speak', () => {
  const returns = new Returns()
  const status = fakeObserved(MAX_RETURN_CURVES).status()
  const speaking = status.peers.map((peer) => ({ ...peer, steps: 1, returnMean: 1 }))
  returns.add({ ...status, steps: 1, returnMean: 1, peers: speaking }, 1)
  returns.add({ ...status, steps: 2, returnMean: 1, peers: [] }, 2)
  const kept = returns.points()
  assert.equal(Object.keys(kept).length, MAX_RETURN_CURVES)
  assert.ok(status.peer in kept)
  assert.ok(!(speaking[0]!.id in kept))
})
