/** The record of a very long run. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MAX_POINTS, MAX_RECORD_BYTES, MAX_RECORDED_EVENTS } from '../../src/observe/limits.ts'
import { RunRecord } from '../../src/observe/reports/run-record.ts'
import { life, none, RUN, stats } from '../observe/run-record-fixtures.ts'

test('a month of noise stays within its bounds, covers the whole time, and keeps trouble and milestones', () => {
  const record = new RunRecord()
  record.begin(RUN, life(0))
  record.take({ event: 'solved', steps: 1, seconds: 1, returnMean: 1 }, 1, none)
  record.take({ event: 'warning', code: 'early', message: 'once' }, 1, none)
  const seconds = 30 * 86_400
  const step = 20
  for (let at = 0; at < seconds; at += step) {
    record.take(stats(at), at, () => ({ 'train/loss': at, 'train/entropy_loss': 1 }))
    record.takeReturn(at, at, 1)
    record.take({ event: 'refused', peer: 'p'.repeat(52), code: 'not_finite' }, at, none)
    record.take({ event: 'evaluation', steps: at, deterministic: 1, stochastic: null, episodes: 20 }, at, none)
  }
  record.take({ event: 'warning', code: 'late', message: 'x'.repeat(10_000) }, seconds, none)
  const text = record.lines()
  assert.ok(text.length < MAX_RECORD_BYTES / 8, `${text.length} bytes`)
  const read = RunRecord.parse(text)
  const { points } = read.curves
  assert.ok(points.length > MAX_POINTS / 3 && points.length <= MAX_POINTS, `${points.length} points`)
  const gaps = points.slice(1).map((point, i) => point.seconds - points[i]!.seconds)
  assert.ok(Math.max(...gaps) <= 2 * Math.min(...gaps), `gaps from ${Math.min(...gaps)} to ${Math.max(...gaps)}`)
  assert.ok(points[0]!.seconds === 0 && seconds - points.at(-1)!.seconds <= 2 * Math.max(...gaps))
  assert.equal(read.trouble.length, MAX_RECORDED_EVENTS)
  assert.equal((read.trouble.at(-1)!.event as { message: string }).message.length, 1_000)
  assert.deepEqual(read.trouble[0]!.event, { event: 'warning', code: 'early', message: 'once' })
  assert.equal(read.outcomes.length, 1)
})
