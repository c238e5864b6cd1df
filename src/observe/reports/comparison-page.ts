/** Several runs as one page: their curves in the same charts, their results, and the settings in which they differ. Pure, as report-page.ts is. */
import { compact, count, date, duration, mean, percent, plural } from '../format.ts'
import { chartOf, lineStyle, linesOf, type ReportData, returnPoints, speedChart, statisticGroups, successChart } from './charts.ts'
import { differingSettings } from './differences.ts'
import { missingNotes, REPORT_GENERATOR, resultsOf } from './report-page.ts'
import { card } from './report-tables.ts'
import type { RunReport } from './run-report.ts'
import { escaped, type PageParts, selfContainedPage } from './self-contained.ts'
import { type Cell, number } from './table-markup.ts'

export interface LabelledReport extends RunReport {
  /** No other run of the page has it. */
  readonly label: string
}

/** Digits of a run's id in a label: enough for `--run`. */
const LABEL_DIGITS = 6

/** Characters of a setting with its value that still fit the legend of a small chart. */
const MAX_SETTING_LABEL = 28

/** Each by the first of these that no other shares: its name, its folder's name, a setting that each run has another value of, its id, its path. */
export function labelled(reports: readonly RunReport[]): LabelledReport[] {
  const setting = differingSettings(reports).find(
    ([name, values]) => new Set(values).size === values.length && values.every((value) => name.length + value.length < MAX_SETTING_LABEL),
  )
  const choices = reports.map(({ name, path, replica }, i) => {
    const id = replica.run.slice(0, LABEL_DIGITS)
    const varied = setting === undefined ? null : `${setting[0]}=${setting[1][i]}`
    return [name || null, path.split(/[/\\]/).at(-1)!, varied, name ? `${name} ${id}` : id, path]
  })
  return reports.map((report, i) => {
    const isOwn = (label: string | null) => label !== null && choices.every((other, j) => j === i || !other.includes(label))
    return { ...report, label: choices[i]!.find(isOwn) ?? `run ${i + 1}` }
  })
}

/** `missing`: what the page lacks, in sentences. */
export function comparisonPage(reports: readonly LabelledReport[], missing: readonly string[], parts: PageParts): string {
  const { version, unixSeconds } = reports[0]!
  const title = `${plural(reports.length, 'run')} compared`
  const body = `<header><h1>${title}</h1><p>${escaped([...new Set(reports.map((report) => report.title))].join(' · '))}</p></header>
<main>
${missingNotes(missing)}
<div id="results"></div>
${resultTable(reports)}
${differenceTable(reports)}
<div id="details"></div>
</main>
<footer>Made on ${date(unixSeconds)} by Grapevine ${escaped(version)}.</footer>`
  return selfContainedPage({ title: `Report: ${title}`, generator: REPORT_GENERATOR, body, data: comparisonData(reports) }, parts)
}

function comparisonData(reports: readonly LabelledReport[]): ReportData | null {
  const drawn = reports.flatMap(({ record, label }, i) => (record === null ? [] : [{ record, label, ...lineStyle(i) }]))
  if (drawn.length === 0) return null
  const about = 'Last 100 training episodes of each run; in a swarm, of one peer.'
  return {
    axis: 'steps',
    results: [
      ...chartOf({ title: 'Mean return', about, lines: linesOf(drawn, returnPoints) }),
      ...successChart(drawn, 'Share of the last 100 training episodes that ended with is_success.'),
    ],
    groups: [
      ...statisticGroups(drawn, reports[0]!.meanings),
      { title: 'Speed', charts: speedChart(drawn, 'Environment steps of one peer.') },
    ],
    namesLines: true,
    restarts: [],
    present: [],
    end: 0,
  }
}

/** A column that no run has a figure for is left out. */
function resultTable(reports: readonly LabelledReport[]): string {
  const all = reports.map((report) => ({ ...report, ...resultsOf(report) }))
  const figures = (title: string, pick: (run: (typeof all)[number]) => number | null, show: (value: number) => string) => {
    const values = all.map(pick)
    const cells = values.map((value) => number(value === null ? '-' : show(value)))
    return values.every((value) => value === null) ? [] : [[number(title), ...cells]]
  }
  const warnings = ({ record }: RunReport) => record?.trouble.filter(({ event }) => event.event !== 'refused').length || null
  const columns: Cell[][] = [
    ['Run', ...all.map(({ label }, line) => ({ text: label, line }))],
    ...figures('Mean return', ({ returnMean }) => returnMean, mean),
    ...figures('Success rate', ({ successRate }) => successRate, percent),
    ...figures('Best evaluation', ({ bestEvaluation }) => bestEvaluation, mean),
    ...figures('Steps to solve', ({ solvedSteps }) => solvedSteps, compact),
    ...figures('Steps', ({ steps }) => steps, compact),
    ...figures('Time', ({ record }) => record?.seconds ?? null, duration),
    ...figures('Other peers', ({ record }) => record?.standing?.peersKnown || null, count),
    ...figures('Warnings', warnings, count),
    ['State', ...all.map(({ running }) => (running ? 'running' : 'stopped'))],
    ['Id', ...all.map(({ replica }) => replica.run.slice(0, 12))],
    ['Path', ...all.map(({ path }) => path)],
  ]
  const [head, ...rows] = columns[0]!.map((_, row) => columns.map((column) => column[row]!))
  return card('Results', 'At the end of each run. The report of one run has its warnings, peers and animations.', head!, rows)
}

function differenceTable(reports: readonly LabelledReport[]): string {
  const rows = differingSettings(reports).map(([name, values]) => [name, ...values])
  if (rows.length === 0) return '<p class="note">These runs have the same settings.</p>'
  const head = ['Setting', ...reports.map(({ label }, line) => ({ text: label, line }))]
  return card('Settings that differ', 'All others are the same. A dash: the run has no such setting.', head, rows)
}
