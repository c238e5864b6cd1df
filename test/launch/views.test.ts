/** What the views of a detached run make of its hosts' logs and records, and of a daemon without a ledger. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { withHostCurves } from '../../src/cli/pages/recorded-run.ts'
import { eventsOfRun } from '../../src/cli/pages/run-events.ts'
import { MergedLogs } from '../../src/launch/asking/merged-logs.ts'
import type { Observed } from '../../src/observe/dashboard/source.ts'
import { createMetrics } from '../../src/observe/metrics/metrics.ts'
import { RunRecord } from '../../src/observe/reports/run-record.ts'
import { describeRun } from '../../src/observe/run-description.ts'
import { logTime, withoutTimes } from '../../src/util/log-time.ts'
import { ledgerOf } from '../../src/wire/ledger/merge.ts'
import { status } from '../cli/fake.ts'
import { life, none, RUN, stats } from '../observe/run-record-fixtures.ts'
import { trained } from '../support/trained.ts'

test("logs are merged by time, whatever a host's clock says, and a line without a time stays with its neighbour", () => {
  const logs = new MergedLogs()
  const taken = () => logs.take().map(({ text }) => withoutTimes(text))
  logs.add('script', 'undated')
  for (const line of ['a0', `${logTime(10)}a1`, `${logTime(70)}a2`, 'a2 traceback', `${logTime(5)}a3`]) logs.add('a', line)
  for (const line of [`${logTime(305)}b1`, `${logTime(340)}b2`, `${logTime(371)}b3`]) logs.add('b', line, 300)
  logs.add('released', '1970-01-01 00:01 UTC: old')
  assert.deepEqual(taken(), ['b1', 'a0', 'a1', 'b2', 'old', 'a2', 'a2 traceback', 'a3', 'b3', 'undated'])
  assert.deepEqual(taken(), [])
})

function hostOf(name: string, unixSeconds: number, steps = 100) {
  const record = new RunRecord()
  record.begin({ ...RUN, peer: name }, life(0, { unixSeconds }))
  record.take(stats(steps), 30, none)
  return { id: name, name, record, clockAheadSeconds: 0 }
}

test('a detached run has events for a crash, a restart, a new host, a departure and a friend', () => {
  const [own, a, b, c] = [hostOf('me', 990), hostOf('a', 1_000), hostOf('b', 1_001), hostOf('c', 1_040)]
  a.record.take({ event: 'stopped', reason: 'terminated', steps: 500 }, 50, none)
  for (const { record } of [a, b]) for (const id of ['friend', 'c']) record.take({ event: 'peer', id, state: 'alive' }, 20, none)
  c.record.begin(RUN, life(30, { unixSeconds: 1_080, steps: 64 }))
  c.record.take({ event: 'warning', code: 'disk_full', message: 'The disk is full.' }, 35, none)
  const events = eventsOfRun(own.record, [a, b, c], [{ id: 'b', name: 'b', state: 'failed', cause: 'it was killed' }], a)
  assert.deepEqual(
    events.map(({ seconds, event }) => `${seconds} ${'message' in event ? event.message : Object.values(event).join(' ')}`),
    [
      '0 Peer a started.',
      '1 Peer b started.',
      '20 peer friend alive',
      '31 Peer b failed: it was killed',
      '40 Peer c started.',
      '50 Peer a stopped after 500 steps (terminated).',
      '80 Peer c started again from its step 64, after it had ended without warning.',
      '85 Peer c: The disk is full.',
    ],
  )
})

test("the charts are a running host's, unless it is far behind", () => {
  const shown = (steps: number) => withHostCurves(null, [hostOf('left', 0, 1_000), { ...hostOf('running', 0, steps), isRunning: true }])
  assert.deepEqual([shown(800).host?.id, shown(100).host?.id], ['running', 'left'])
})

test('metrics have the figures of the description', async (context) => {
  const running = { state: 'running', stepsPerSecond: 10, returnMean: 3, warnings: [{ code: 'disk_full', steps: 1 }] } as const
  const ledger = ledgerOf('trusted', { a: trained('a', 600, 60, running), b: trained('b', 100, 10) })
  const terms = { incarnation: 1, by: 'a', budget: { kind: 'total', total: 1_000 }, horizon: null, ended: null }
  const wholeRun = describeRun({ ledger: { ...ledger, terms }, heard: ['a'] })
  const observed = { status: () => ({ ...status, wholeRun }), statistics: none, learnerCpuMs: () => null, on: () => none }
  const metrics = createMetrics(observed as unknown as Observed)
  context.after(() => metrics.close())
  assert.deepEqual((await metrics.text()).match(/(?<=^grapevine_swarm_).* [1-9]\d*$/gm), [
    ...['steps 700', 'steps_per_second 10', 'training_seconds 60', 'remaining_seconds 30', 'return_mean 3'],
    'warnings{code="disk_full"} 1',
  ])
})
