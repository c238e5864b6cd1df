/** The chart layer that the dashboard and the reports share. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Script } from 'node:vm'
import { pageParts } from '../../src/cli/pages/page-parts.ts'
import { STATISTICS } from '../../src/learn/statistics.ts'
import { rising } from '../../src/observe/charts/lines.js'
import { mark } from '../../src/observe/charts/numbers.js'
import { EVALUATION, HEADINGS, LARGE, RECORDED, SPEED, TRAINING } from '../../src/observe/charts/titles.js'
import { readPage } from '../../src/observe/dashboard/files.ts'
import { reportData } from '../../src/observe/reports/report-data.ts'
import { RunRecord } from '../../src/observe/reports/run-record.ts'

test("the headings in the dashboard's HTML are those of the list of titles", async () => {
  const html = (await readPage()).get('/')!.bytes.toString()
  const heading = (place: string) => new RegExp(`id="${place}-title">(.*?)</h2>`).exec(html)?.[1]
  for (const [place, { title }] of Object.entries(LARGE)) assert.equal(heading(place), title)
  for (const place of ['info', 'speed'] as const) assert.equal(heading(place), HEADINGS[place])
  assert.equal(heading('training'), `${HEADINGS.training} of this peer`)
})

test("a report has the dashboard's charts, with the same titles and in the same order", () => {
  const record = new RunRecord()
  const statistics = Object.fromEntries([...Object.keys(STATISTICS), 'info/height'].map((key) => [key, 0.5]))
  for (const i of [1, 2, 3]) {
    const numbers = { stepsPerSecond: 1, returnMean: 1, updates: i, episodes: i, peers: 1, consensusDistance: 0.1, bytesIn: i, bytesOut: i }
    record.take(
      { event: 'mix', with: 'other', strategy: 'pairwise', distance: 0.5, staleness: 3, stalenessMs: 9, bytes: 5 },
      10 * i,
      () => ({}),
    )
    record.take({ event: 'stats', steps: i, ...numbers }, 10 * i, () => statistics)
  }
  const { results, groups } = reportData({ record, meanings: {} }, null)!
  const titles = (charts: readonly { title: string }[]) => charts.map(({ title }) => title)
  const under = (heading: string) => titles(groups.find(({ title }) => title === heading)!.charts)
  assert.deepEqual(titles(results), titles([LARGE.returns, LARGE.success]))
  // A report draws evaluations as dots among the returns.
  assert.deepEqual(under(HEADINGS.training), titles(TRAINING.filter(({ key }) => key !== EVALUATION)))
  assert.deepEqual(under(HEADINGS.info), ['height'])
  assert.deepEqual(under(HEADINGS.speed), titles([...SPEED, ...RECORDED]))
})

test("the modules of a report's script can be joined: no import is left, and no name is declared twice", async () => {
  for (const script of (await pageParts()).scripts) assert.doesNotThrow(() => new Script(script))
})

test('where steps went back, the later points replace the earlier ones', () => {
  const points = [10, 30, 20].map((steps, seconds) => [seconds, steps, -steps] as const)
  assert.deepEqual(rising(points, 'steps').flat(), [10, -10, 20, -20])
  assert.equal(rising(points, 'time').length, 3)
})

test('marks of an axis keep the digits that tell them apart', () => {
  assert.deepEqual([499.25, 0.1 + 0.2, -12_500, 1_002, 0.00025, 0].map(mark), ['499.25', '0.3', '-12.5k', '1002', '2.5e-4', '0'])
})
