/** The page about a run: what it shows, that nothing hostile in it comes alive, and that it needs nothing but itself (in real Chromium). */

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import axe from 'axe-core'
import { arranged } from '../../../src/cli/pages/compared-runs.ts'
import { pageParts } from '../../../src/cli/pages/page-parts.ts'
import { comparisonPage } from '../../../src/observe/reports/comparison-page.ts'
import { encodeGif } from '../../../src/observe/reports/gif.ts'
import { reportPage } from '../../../src/observe/reports/report-page.ts'
import { RunRecord } from '../../../src/observe/reports/run-record.ts'
import type { Playing, RunReport } from '../../../src/observe/reports/run-report.ts'
import { labelled } from '../../../src/observe/reports/seeds.ts'
import { type SimulationReport, simulationPage } from '../../../src/observe/reports/simulation-page.ts'
import { describeRun } from '../../../src/observe/run-description.ts'
import { ledgerOf, merged } from '../../../src/wire/ledger/merge.ts'
import { status } from '../../cli/fake.ts'
import { launchBrowser, skipWithoutBrowser } from '../../support/browser.ts'
import { scratchFolder } from '../../support/scratch.ts'
import { searching } from '../../support/searching.ts'
import { trained } from '../../support/trained.ts'

const EVIL = `</script><img src=x onerror="alert('evil')">`
const parts = await pageParts()
const UNPLAYED: Playing = { films: [], notes: [`It does not render. ${EVIL}`] }
const gif = encodeGif([new Uint8Array(12)], 2, 2, 40)
const PLAYED: Playing = {
  films: [{ stage: 'End', trainedSteps: 5_000, episode: { episodeReturn: 0.925, steps: 7, isOver: true }, gif }],
  notes: [],
}

const FULL = { code: 'disk_full', steps: 400 }
const WHOLE_RUN = describeRun({
  ledger: merged(
    ledgerOf('trusted', { me: trained('laptop', 5_000, 110, { returnMean: 500, warnings: [FULL] }) }),
    ledgerOf('guests', { friend: trained(EVIL, 4_500, 90, { returnMean: 450 }) }),
  ),
  heard: [],
})

function recordOf(evil: string): RunRecord {
  const record = new RunRecord()
  record.begin(
    { peer: 'me', run: 'ab'.repeat(32), version: 'grapevine/1.0', manifest: {}, settings: {} },
    { seconds: 0, unixSeconds: 1_700_000_000, incarnation: 1, steps: 0 },
  )
  const numbers = { updates: 1, episodes: 1, peers: 1, consensusDistance: 0.01 }
  for (let i = 1; i <= 50; i++) {
    const seconds = 2 * i
    record.takeReturn(seconds, 100 * i, 10 * i)
    record.take(
      { event: 'stats', steps: 100 * i, stepsPerSecond: 50, returnMean: 10 * i, bytesIn: 10 * i, bytesOut: 5 * i, ...numbers },
      seconds,
      () => ({
        'train/value_loss': 1 / i,
        'rollout/success_rate': i / 100,
        'train/approx_kl': 0.01,
        [`info/${evil}`]: i,
      }),
    )
    record.takePeers([{ ...status.peers[0]!, name: `gpu ${evil}`, steps: 90 * i, returnMean: 9 * i }], seconds)
  }
  record.begin(
    { peer: 'me', run: 'ab'.repeat(32), version: 'grapevine/1.0', manifest: {}, settings: {} },
    { seconds: 100, unixSeconds: 1_700_001_000, incarnation: 2, steps: 4_900 },
  )
  record.take({ event: 'evaluation', steps: 1_000, deterministic: 321.5, stochastic: 300, episodes: 20 }, 20, () => ({}))
  record.take({ event: 'peer', id: evil, state: 'alive' }, 30, () => ({}))
  for (let i = 0; i < 3; i++) record.take({ event: 'refused', peer: evil, code: 'not_finite' }, 40, () => ({}))
  record.take({ event: 'warning', code: 'far_apart', message: `far ${evil}` }, 50, () => ({}))
  record.take({ event: 'solved', steps: 2_000, seconds: 40, returnMean: 475 }, 41, () => ({}))
  record.take({ event: 'mix', with: evil, strategy: evil, distance: 0.5, staleness: 3, stalenessMs: 12, bytes: 5_000 }, 99, () => ({}))
  record.take({ event: 'stopped', reason: 'interrupted', steps: 5_000 }, 110, () => ({}))
  const peer = {
    id: evil,
    state: 'alive',
    steps: 5,
    returnMean: 7,
    mixes: 9,
    refused: 3,
    trust: 0.5,
    muted: false,
    version: 1,
    connected: true,
    relayed: false,
  } as const
  record.takeStatus(
    {
      ...status,
      name: evil,
      steps: 5_000,
      peers: [
        {
          ...peer,
          trusted: false,
          stepsPerSecond: null,
          paused: false,
          mixedBytes: 0,
          heardSecondsAgo: 1,
          mixedSecondsAgo: null,
          causes: { not_finite: 3 },
        },
      ],
    },
    110,
  )
  return record
}

function reportOf(record: RunRecord | null, changes: Partial<RunReport> = {}): RunReport {
  return {
    path: `~/runs/${EVIL}`,
    title: `CartPole-v1 with a2c ${EVIL}`,
    name: EVIL,
    running: false,
    replica: { run: 'ab'.repeat(32), peer: EVIL, steps: 5_000, updates: 600, version: 600, returnMean: 490 },
    record,
    wholeRun: record === null ? undefined : WHOLE_RUN,
    checkpoints: [
      {
        name: '00000002-ab.safetensors',
        best: false,
        problem: null,
        bytes: 126_000,
        facts: { savedAtUnixSeconds: 1_700_000_000, incarnation: 1, version: 5, steps: 50, returnMean: 480, evaluation: null },
      },
      { name: EVIL, best: true, problem: `its checksum ${EVIL}`, facts: null, bytes: 3 },
    ],
    manifest: { environment: { id: 'CartPole-v1', options: { [EVIL]: EVIL } }, network: { torso: [{ units: 64 }, { units: 64 }] } },
    settings: { listen: ['/ip4/127.0.0.1/tcp/0'], quiet: false, allow: null },
    missing: [`missing ${EVIL}`],
    meanings: { 'train/value_loss': 'mean squared error' },
    version: '0.1.0',
    unixSeconds: 1_700_100_000,
    ...changes,
  }
}

const SIMULATED: SimulationReport = {
  ...{ title: EVIL, subtitle: '', axis: 'seconds', version: '0.1.0' },
  summary: { nodes: 2, rounds: 2, seed: 0, meanDrift: null, returns: [3, 5], digest: 'ab' },
  curves: {
    ...{ virtualSeconds: [0, 1, 2], steps: [0, 10, 20], consensusDistance: [0, 0.1, 0.01], bytes: [0, 100, 200] },
    ...{ returnMean: [null, 2, 4], returnLow: [null, 1, 3], returnHigh: [null, 3, 5] },
  },
  faults: [{ do: 'kill', seconds: 1, untilSeconds: null, peers: [1] }],
}

/** Texts between tags. */
const textOf = (html: string) => html.replace(/<script[\s\S]*?<\/script>|<style[\s\S]*?<\/style>/g, '').replace(/<[^>]*>/g, '\n')

test('it tells how the run stands, ended, and what went wrong', () => {
  const text = textOf(reportPage(reportOf(recordOf('12D3KooWfriend1')), PLAYED, parts)).replace(/\n+/g, ' ')
  for (const told of [
    'run abababababab',
    'stopped: interrupted',
    'Training return 500.0 Success rate 50%',
    'End , after 5.00k steps of training Return 0.925 in 7 steps',
    'Solved after 2.00k steps',
    'Steps 5.00k',
    'Steps of all peers 9.50k',
    'Time 1 min 50 s',
    '(guest) finished 4,500 1 min 30 s - 450.0',
    'peer laptop: since its step 400, its disk is full',
    'Other peers 1',
    'Starts 2',
    'a message of ..Wfriend1: not_finite 3',
    'far 12D3KooWfriend1  warning far_apart, at 50.0 s',
    'damaged: its checksum',
    '480.0 in training 126kB',
    'environment.id CartPole-v1',
    'network.torso.1.units 64',
    'listen /ip4/127.0.0.1/tcp/0',
    'not_finite 3',
    'Made on 2023-11-16 02:00 UTC by Grapevine 0.1.0',
  ])
    assert.ok(text.includes(told), `${told} in ${text}`)
})

test('without a record it says what is missing and has no curves', () => {
  const page = reportPage(reportOf(null, { missing: ['This is one checkpoint: it has no curves.'], checkpoints: [] }), UNPLAYED, parts)
  assert.match(page, /This is one checkpoint: it has no curves\./)
  assert.match(page, /id="data">null</)
  assert.doesNotMatch(textOf(page), /Warnings|Evaluations|Checkpoints|The policy playing/)
})

test('what others named stays text, and nothing is loaded from anywhere', () => {
  const page = reportPage(reportOf(recordOf(EVIL)), UNPLAYED, parts)
  assert.ok(!page.includes(EVIL))
  assert.ok(!/<img/.test(page))
  assert.equal(page.match(/<script/g)?.length, 3)
  assert.match(page, /default-src 'none'/)
  assert.ok(!/(src|href)\s*=\s*["']/.test(textOf(page)))
})

test('runs are called by what tells them apart', () => {
  const run = (id: string, name: string | null, path: string, rate: number) =>
    reportOf(null, {
      name,
      path,
      replica: { ...reportOf(null).replica, run: id.repeat(32) },
      manifest: { algorithm: { hyperparameters: { learningRate: rate } } },
    })
  const labels = (...reports: RunReport[]) => labelled(reports).map(({ label }) => label)
  assert.deepEqual(labels(run('aa', 'fast', '/x/one', 1), run('bb', null, '/x/two', 1)), ['fast', 'two'])
  assert.deepEqual(labels(run('aa', null, '/x', 1), run('bb', null, '/x', 2)), ['learningRate=1', 'learningRate=2'])
  assert.deepEqual(labels(run('aa', null, '/x', 1), run('bb', null, '/x', 1)), ['aaaaaa', 'bbbbbb'])
  assert.deepEqual(labels(run('aa', 'same', '/x/data', 1), run('aa', 'same', '/y/data', 1)), ['/x/data', '/y/data'])
})

describe('in a browser', { skip: skipWithoutBrowser }, () => {
  const folder = scratchFolder()

  test('it draws its curves from the file alone, over time and over steps, wide and narrow, light and dark, for everyone', async (context) => {
    const file = join(folder, 'report.html')
    writeFileSync(file, reportPage(reportOf(recordOf(EVIL)), PLAYED, parts))
    const several = join(folder, 'several.html')
    const runs = [1, 2, 2].map((value, seed) => reportOf(recordOf(EVIL), { name: `${value} ${EVIL}`, manifest: { [EVIL]: value, seed } }))
    writeFileSync(several, comparisonPage(arranged(labelled(runs)), [EVIL], parts))
    const search = join(folder, 'search.html')
    const searched = recordOf(EVIL)
    for (const selections of [1, 2, 3, 4]) searched.takeSearch(searching(status, selections, EVIL), 20 * selections)
    writeFileSync(search, reportPage(reportOf(RunRecord.parse(searched.lines())), UNPLAYED, parts))
    const simulation = join(folder, 'simulation.html')
    writeFileSync(simulation, simulationPage(SIMULATED, null, parts))
    const others = ['Mean return', 'Success rate', 'Approximate KL divergence', 'Value loss', EVIL]
    for (const options of [{ width: 1200 }, { width: 390, dark: true }]) {
      const browser = await launchBrowser(options)
      context.after(() => browser.close())
      const page = await browser.context.newPage()
      const complaints: string[] = []
      const requests: string[] = []
      page.on('console', (message) => message.type() === 'error' && complaints.push(message.text()))
      page.on('pageerror', (error) => complaints.push(error.message))
      page.on('dialog', (dialog) => {
        complaints.push(`dialog ${dialog.message()}`)
        void dialog.dismiss()
      })
      page.on('request', (request) => requests.push(request.url()))
      const firstLegend = () =>
        page.$eval('.names', ({ children }) => [...children].map((entry) => entry.lastChild!.previousSibling!.textContent!.trim()))
      for (const [path, lines, first] of [
        [file, ['this peer', `gpu ${EVIL}`, 'evaluation, greedy', 'evaluation, sampled'], others],
        [several, [`1 ${EVIL}`, `2 ${EVIL} (2 seeds)`], others.toSpliced(1, 0, 'Evaluation return').slice(0, 5)],
        [search, ['atlas/0', 'atlas/1', `${EVIL}/0`], ['Score of each candidate', 'gamma', 'learningRate', 'Mean return', 'Success rate']],
      ] as const) {
        await page.goto(`file://${path}`)
        await page.waitForSelector('.uplot canvas')
        const titles = () => page.locator('.curve :is(h2, h3)').allTextContents()
        const drawn = await titles()
        assert.deepEqual(drawn.slice(0, 5), first)
        assert.equal(await page.$eval('.uplot canvas', (canvas) => (canvas as HTMLCanvasElement).width > 200), true)
        await page.click('button:has-text("over steps")')
        assert.deepEqual(await titles(), drawn)
        const legend = await firstLegend()
        assert.deepEqual(legend, [path === several ? 'steps of all peers' : 'steps', ...lines])
        assert.deepEqual(await page.$$eval('img', (all) => all.map(({ naturalWidth }) => naturalWidth)), path === file ? [2] : [])
        const wider = await page.evaluate(() => document.documentElement.scrollWidth - document.documentElement.clientWidth)
        assert.equal(wider, 0, 'nothing sticks out sideways')
        await page.evaluate(axe.source)
        const { violations } = await page.evaluate(() => (globalThis as unknown as { axe: typeof axe }).axe.run())
        assert.deepEqual(
          violations.map(({ id, nodes }) => `${id}: ${nodes[0]?.html}`),
          [],
        )
      }
      await page.goto(`file://${simulation}`)
      await page.waitForSelector('.uplot canvas')
      assert.deepEqual(await page.locator(':is(section h2, .curve h2, .curve h3)').allTextContents(), [
        'Injected faults',
        'Mean return',
        'Consensus distance',
        'Bytes sent',
      ])
      assert.deepEqual(await firstLegend(), ['virtual seconds', 'mean', 'lowest', 'highest'])
      const pixels = () => page.$eval('.uplot canvas', (canvas) => (canvas as HTMLCanvasElement).toDataURL())
      const withMean = await pixels()
      await page.click('.names span:has-text("mean")')
      assert.notEqual(await pixels(), withMean, 'a click on its name hides a line')
      assert.equal(await page.getAttribute('.track i', 'title'), 'kill: peer 1, from 1 to 2')
      assert.deepEqual(complaints, [])
      assert.deepEqual(requests, [`file://${file}`, `file://${several}`, `file://${search}`, `file://${simulation}`])
    }
  })
})
