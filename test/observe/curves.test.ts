/** The table and the picture of `report --csv` and `--svg`. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parse } from 'csv-parse/sync'
import { arranged, pictureOf } from '../../src/cli/pages/compared-runs.ts'
import { drawPicture } from '../../src/observe/comparison/picture.ts'
import { curvesCsv } from '../../src/observe/reports/curves-csv.ts'
import { RunRecord } from '../../src/observe/reports/run-record.ts'
import { bySetting, type LabelledReport } from '../../src/observe/reports/seeds.ts'
import type { RunSummary } from '../../src/ports/summary.ts'
import { status } from '../cli/fake.ts'
import { life, none, RUN, stats } from './run-record-fixtures.ts'

/** A peer that makes 100 steps a second, while all peers make `peers` times as many. */
function recordOf(returns: readonly number[], peers = 1): RunRecord {
  const record = new RunRecord()
  record.begin(RUN, life(0))
  for (const [i, value] of returns.entries()) {
    const steps = 100 * (i + 1)
    record.take({ ...stats(steps), swarm: { steps: peers * steps, stepsPerSecond: null } } as never, i + 1, none)
    record.takeReturn(i + 1, steps, value)
  }
  return record
}

function run(seed: number, record: RunRecord, more: Partial<LabelledReport> = {}): LabelledReport {
  const replica = { run: 'ab', peer: 'me' }
  return {
    label: `run ${seed}`,
    title: 'walk',
    name: null,
    record,
    replica,
    manifest: { seed },
    settings: {},
    checkpoints: [],
    ...more,
  } as LabelledReport
}

const pictured = (runs: readonly LabelledReport[]) => drawPicture(pictureOf(arranged(runs)))

function table(runs: readonly LabelledReport[], ...columns: readonly string[]): string[] {
  const rows = parse<Record<string, string>>(curvesCsv(bySetting(runs)).join(''), { columns: true })
  return rows.map((row) => columns.map((name) => row[name]).join('|'))
}

test("the table has the rows of hosts and of peers that were only heard, with all peers' steps", () => {
  const [own, host] = [recordOf([-5, -4], 3), recordOf([-7], 3)]
  own.takeStatus({ ...status, peerName: 'laptop' }, 2)
  own.peers.add({ id: 'h', name: 'host', points: [[1, 90, -99]] })
  own.peers.add({ id: 'j', name: 'joiner', points: [[2, 150, -6]] })
  host.take({ event: 'evaluation', steps: 100, deterministic: -3, stochastic: -3.5, episodes: 20 }, 1.5, none)
  const others = [{ id: 'h', name: 'host', record: host, secondsOf: (seconds: number) => seconds + 10 }]
  assert.deepEqual(table([run(1, own, { others })], 'peer', 'kind', 'seconds', 'steps', 'total_steps', 'return', 'episodes'), [
    'laptop|training|1|100|300|-5|',
    'laptop|training|2|200|600|-4|',
    'host|training|11|100|300|-7|',
    'host|evaluation|11|100|300|-3|20',
    'host|evaluation_sampled|11|100|300|-3.5|20',
    'joiner|training|2|150|600|-6|',
  ])
})

test("the final policy has the summary's figure, and an earlier evaluation its own", () => {
  const record = recordOf([1, 2])
  for (const steps of [100, 200])
    record.take({ event: 'evaluation', steps, deterministic: 7, stochastic: null, episodes: 4, automatic: true }, steps / 100, none)
  const summary = { source: 'evaluation', mean: 8, std: 2, episodes: 16, steps: 200, reason: 'steps' } as RunSummary
  record.takeStatus({ ...status, steps: 200, summary }, 3)
  assert.deepEqual(table([run(1, record, { summary })], 'kind', 'return', 'standard_error', 'episodes').slice(2), [
    'evaluation|7||4',
    'evaluation|8|0.5|16',
    'policy|8|0.5|16',
  ])
})

test('seeds are drawn as their mean in a band, and one that ran much longer continues alone', () => {
  const drawn = (...seeds: number[][]) => pictured(seeds.map((returns, i) => run(i, recordOf(returns))))
  const heights = (picture: string, shape: string) =>
    [...picture.matchAll(new RegExp(`<${shape} class="c0[^"]*" points="([^"]*)"`, 'g'))].map(([, points]) => [
      ...new Set(points!.split(' ').map((point) => Number(point.split(',')[1]))),
    ])
  const picture = drawn([0, 0], [2, 2], [10, 10])
  assert.match(picture, />walk \(3 seeds\)</)
  const [top, bottom] = heights(picture, 'polygon')[0]!
  assert.deepEqual(heights(picture, 'polyline'), [[Number((bottom! + 0.4 * (top! - bottom!)).toFixed(1))]])
  assert.equal(heights(drawn([0, 0], [2, 2, 2, 2]), 'polyline').length, 2)
  assert.match(drawn([1]), /class="c0 dot"/)
})

test('a run without points is named, and neither drawn nor counted', () => {
  const picture = pictured([[1, 2], [3, 4], []].map((returns, i) => run(i, recordOf(returns))))
  assert.match(picture, />walk \(2 seeds\)<[\s\S]*>run 2 has no points/)
})

test('runs with other names or budgets, and one that was cut short, get lines of their own', () => {
  const [whole, stopped] = ['steps', 'stopped'].map((reason) => ({ summary: { reason, source: 'training' } as RunSummary }))
  const labels = (...all: Partial<LabelledReport>[]) =>
    arranged(all.map((more, i) => run(i, recordOf([1, 2]), { ...whole, ...more }))).settings.map(({ label }) => label)
  const named = (name: string, steps = 1) => ({ name, label: name, settings: { until: { steps } } })
  assert.deepEqual(labels(named('baseline'), named('short a2c')), ['baseline', 'short a2c'])
  assert.deepEqual(labels(named('try 1', 40), named('try 2', 10)), ['try 1', 'try 2'])
  assert.deepEqual(labels(named('try 1'), named('try 2')), ['try (2 seeds)'])
  assert.deepEqual(labels({}, {}, stopped!), ['walk (2 seeds)', 'run 2'])
})

test('an axis has exact ticks', () => {
  assert.match(pictured([run(1, recordOf([-1400, -1300]))]), />-1380<[\s\S]*>-1320</)
  assert.match(pictured([run(1, recordOf([-1400, -1280]))]), />-1325</)
})

test('names stay text', () => {
  const name = '=cmd|"<script>",\u0001&'
  const record = recordOf([1, 2])
  record.takeStatus({ ...status, peerName: '@SUM(1)' }, 2)
  const runs = [run(1, record, { label: name, title: name })]
  assert.equal(table(runs, 'run', 'setting', 'peer')[0], `'${name}|'${name}|'@SUM(1)`)
  assert.doesNotMatch(pictured(runs), /<script|&(?![\w#]+;)|[^\P{Cc}\n]/u)
})
