/**
 * An HTML page that compares several runs: their ranking, their curves in shared charts, their results, and the settings in which they differ. Pure
 * functions only.
 */

import type { LinePoint } from '../charts/chart.ts'
import { lineStyle } from '../charts/lines.js'
import { LARGE, STEPS_PER_SECOND } from '../charts/titles.js'
import { rankingMarks, STRIP_HEIGHT } from '../comparison/marks.ts'
import { BAND_KEY, RANKING_KEY, type ShownRanking, TRAINING_KEY } from '../comparison/model.ts'
import { meanWithError } from '../figure.ts'
import { compact, count, date, duration, mean, percent, plural } from '../format.ts'
import { overSwarmSteps, withBands } from './bands.ts'
import {
  chartOf,
  evaluationsOf,
  linesOf,
  pointsOf,
  type ReportData,
  returnPoints,
  speedCharts,
  statisticGroups,
  successChart,
} from './charts.ts'
import { differingSettings } from './differences.ts'
import { missingNotes, REPORT_GENERATOR, resultsOf } from './report-page.ts'
import { card } from './report-tables.ts'
import type { RunRecord } from './run-record.ts'
import type { RunReport } from './run-report.ts'
import type { ComparedRuns, Setting } from './seeds.ts'
import { escaped, type PageParts, selfContainedPage } from './self-contained.ts'
import { type Cell, lineMarkup, number } from './table-markup.ts'

/** Renders the page. `missing` has one sentence for each thing that the page lacks. */
export function comparisonPage({ settings, rankings, ...all }: ComparedRuns, missing: readonly string[], parts: PageParts): string {
  const reports = [...new Set([...settings.flatMap(({ runs }) => runs), ...all.reports])]
  const { version, unixSeconds } = reports[0]!
  const title = `${plural(reports.length, 'run')} compared`
  const names = reports.map((report): Cell => {
    const line = settings.find(({ runs }) => runs.includes(report))?.look
    return line === undefined ? report.label : { text: report.label, line }
  })
  const body = `<header><h1>${title}</h1><p>${escaped([...new Set(reports.map((report) => report.title))].join(' · '))}</p></header>
<main>
${rankings.map(rankingCard).join('\n')}
${missingNotes(missing)}
<div id="results"></div>
${resultTable(reports, names)}
${differenceTable(reports, names)}
<div id="details"></div>
</main>
<footer>Made on ${date(unixSeconds)} by Grapevine ${escaped(version)}.</footer>`
  return selfContainedPage(
    { title: `Report: ${title}`, generator: REPORT_GENERATOR, body, data: comparisonData(settings, rankings.length > 0) },
    parts,
  )
}

function rankingCard(ranking: ShownRanking): string {
  const marks = rankingMarks(ranking)
  const strip = (svg: string) => `<svg width="100%" height="${STRIP_HEIGHT}" aria-hidden="true">${svg}</svg>`
  const rows = ranking.rows.map(
    (row) =>
      `<li><span>${lineMarkup(row.look)}${escaped(row.label)}</span><div style="color:var(${lineStyle(row.look).stroke})">${strip(marks.of(row))}</div><span><b>${escaped(row.figure)}</b><small>${escaped(row.count)}</small></span></li>`,
  )
  const verdict = ranking.verdict.map((sentence) => `<p class="verdict">${escaped(sentence)}</p>`).join('')
  return `<section class="ranking"><h2>${escaped(ranking.title)}</h2>${verdict}<ol>${rows.join('')}</ol><div class="axis"><div>${strip(marks.axis)}</div></div><p>${RANKING_KEY}</p></section>`
}

function comparisonData(settings: readonly Setting[], isRanked: boolean): ReportData | null {
  const drawn = settings.flatMap(({ runs, label, look }) =>
    runs.flatMap(({ record }) => (record === null ? [] : [{ record, label, place: overSwarmSteps(record), ...lineStyle(look) }])),
  )
  if (drawn.length === 0) return null
  const ofSeeds = settings.some(({ runs }) => runs.length > 1) ? ` ${BAND_KEY}` : ''
  const about = `Last 100 training episodes of each run; in a swarm, of one peer.${ofSeeds}${isRanked ? ` ${TRAINING_KEY}` : ''}`
  const evaluations = linesOf(drawn, (record) => pointsOf(evaluationsOf(record), ({ deterministic }) => deterministic))
  return {
    axis: 'steps',
    ...(drawn.some(({ record }) => record.peers.all.length > 0) && { stepsLabel: 'steps of all peers' }),
    results: [
      ...chartOf({ ...LARGE.returns, about, lines: linesOf(drawn, runReturns) }),
      ...chartOf({ ...LARGE.evaluation, about: 'Whole episodes with greedy actions.', lines: evaluations }),
      ...successChart(drawn, 'Share of the last 100 training episodes that ended with is_success.'),
    ].map(withBands),
    groups: [
      ...statisticGroups(drawn, settings[0]!.runs[0]!.meanings),
      { title: 'Speed', charts: speedCharts(drawn, [STEPS_PER_SECOND]) },
    ].map(({ title, charts }) => ({ title, charts: charts.map(withBands) })),
    namesLines: true,
  }
}

/**
 * The run's return curve. A peer that only observed the run has no returns or steps of its own, so the longest curve of another peer is
 * used.
 */
function runReturns(record: RunRecord): LinePoint[] {
  const own = returnPoints(record)
  const [heard] = record.peers.all.sort((a, b) => b.points.length - a.points.length)
  return own.length > 0 || heard === undefined ? own : heard.points.map(([seconds, , value]) => [seconds, 0, value])
}

/** The table of results, with one row per run. A column is left out if no run has a figure for it. */
function resultTable(reports: readonly RunReport[], names: readonly Cell[]): string {
  const all = reports.map((report) => ({ ...report, ...resultsOf(report) }))
  const figures = <T>(title: string, pick: (run: (typeof all)[number]) => T | null, show: (value: T) => string) => {
    const values = all.map(pick)
    const cells = values.map((value) => number(value === null ? '-' : show(value)))
    return values.every((value) => value === null) ? [] : [[number(title), ...cells]]
  }
  const warnings = ({ record }: RunReport) => record?.trouble.filter(({ event }) => event.event !== 'refused').length || null
  const columns: Cell[][] = [
    ['Run', ...names],
    ...figures("Policy's return", ({ policy }) => policy, meanWithError),
    ...figures('Episodes', ({ policy }) => policy?.episodes ?? null, count),
    ...figures('Training return', ({ returnMean }) => returnMean, mean),
    ...figures('Success rate', ({ successRate }) => successRate, percent),
    ...figures('Steps to solve', ({ solvedSteps }) => solvedSteps, compact),
    ...figures('Steps', ({ steps }) => steps, compact),
    ...figures(
      'Steps of all peers',
      ({ record, steps }) => (record?.peers.all.length ? overSwarmSteps(record)([Infinity, steps, 0])[1] : null),
      compact,
    ),
    ...figures('Time', ({ wholeRun, record }) => wholeRun?.seconds || (record?.seconds ?? null), duration),
    ...figures('Other peers', ({ record }) => record?.lastStatus?.peersKnown || null, count),
    ...figures('Warnings', warnings, count),
    [
      'State',
      ...all.map(({ running, summary }) =>
        running ? 'running' : !summary?.reason ? 'stopped' : ['failed', 'stopped'].includes(summary.reason) ? summary.reason : 'finished',
      ),
    ],
    ['Id', ...all.map(({ replica }) => replica.run.slice(0, 12))],
    ['Path', ...all.map(({ path }) => path)],
  ]
  const [head, ...rows] = columns[0]!.map((_, row) => columns.map((column) => column[row]!))
  return card(
    'Results',
    'At the end of each run; ± is a standard error. The report of one run has its warnings, peers and animations.',
    head!,
    rows,
  )
}

function differenceTable(reports: readonly RunReport[], names: readonly Cell[]): string {
  const rows = differingSettings(reports).map(([name, values]) => [name, ...values])
  if (rows.length === 0) return '<p class="note">These runs have the same settings.</p>'
  const head = ['Setting', ...names]
  return card('Settings that differ', 'All others are the same. A dash: the run has no such setting.', head, rows)
}
