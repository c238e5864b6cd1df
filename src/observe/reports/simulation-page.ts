/**
 * A simulation as one HTML page that needs nothing else: curves of return, consensus distance and bytes, and a timeline of what went wrong.
 * These are pure functions: the caller supplies the results, styles and scripts, and gets the HTML.
 */
import type { Chart, Line } from '../charts/chart.ts'
import { HEADINGS, LARGE } from '../charts/titles.js'
import { compact, count, distance, duration, mean, plural } from '../format.ts'
import type { SearchNews } from '../search/history.ts'
import { searchView } from '../search/view.ts'
import type { SimulationCurves, SimulationOutcome } from '../terminal/simulation-text.ts'
import { chartOf, pointsOf, type ReportData, thinned } from './charts.ts'
import { card, searchCards } from './report-tables.ts'
import { escaped, type PageParts, selfContainedPage, tileList } from './self-contained.ts'
import { number } from './table-markup.ts'

export interface SimulationReport {
  /** What was simulated, such as "CartPole-v1 with a2c". */
  readonly title: string
  /** One line on how it was simulated. */
  readonly subtitle: string
  readonly summary: SimulationOutcome
  readonly curves: SimulationCurves & {
    readonly returnLow: readonly (number | null)[]
    readonly returnHigh: readonly (number | null)[]
  }
  readonly faults: readonly {
    readonly do: string
    readonly seconds: number
    readonly untilSeconds: number | null
    readonly peers: readonly number[]
  }[]
  /** The x axis: rounds in lockstep mode, where timing plays no part, and otherwise virtual seconds. */
  readonly axis: 'rounds' | 'seconds'
  readonly version: string
}

/** The most points of one curve. A screen cannot show more. */
const MAX_POINTS = 2_000

const DISTANCE = 'Consensus distance'

/** Renders the page. `history` is null unless a hyperparameter search was simulated. */
export function simulationPage(report: SimulationReport, history: SearchNews | null, parts: PageParts): string {
  if (history === null) return page(report, `${tileList(tiles(report))}\n<div id="results"></div>`, averagingData(report), parts)
  const search = searchView(history)
  const faults = report.faults.map((fault) => [number(duration(fault.seconds)), faultLabel(fault)])
  const main = `${tileList(tiles(report).filter(([name]) => name !== DISTANCE))}
<div id="results"></div>
${searchCards(search)}
${card('Injected faults', 'The steps of the scenario.', [number('Time'), 'What happened'], faults)}`
  const groups = [{ title: HEADINGS.values, charts: search.values }]
  return page(report, main, { axis: 'steps', results: search.scores, groups, namesLines: true }, parts)
}

function page({ title, subtitle, summary, version }: SimulationReport, main: string, data: ReportData, parts: PageParts): string {
  const body = `<header><h1>${escaped(title)}</h1><p>${escaped(subtitle)}</p></header>
<main>
${main}
<div id="details"></div>
</main>
<footer>Grapevine ${escaped(version)}, digest of all replicas <code>${escaped(summary.digest)}</code></footer>`
  return selfContainedPage({ title: `Simulation: ${title}`, generator: 'Grapevine simulation', body, data }, parts)
}

function tiles({ summary, curves }: SimulationReport): [string, string][] {
  const returnMean = curves.returnMean.at(-1) ?? null
  return [
    ['Peers', count(summary.nodes)],
    ['Rounds', count(summary.rounds)],
    ...(returnMean === null ? [] : [['Mean return', mean(returnMean)] satisfies [string, string]]),
    [DISTANCE, distance(curves.consensusDistance.at(-1)!)],
    ...(summary.meanDrift === null ? [] : [['Mean drift', distance(summary.meanDrift)] satisfies [string, string]]),
    ['Sent', `${compact(curves.bytes.at(-1)!)}B`],
    ['Virtual time', duration(curves.virtualSeconds.at(-1)!)],
  ]
}

function averagingData({ curves, faults, axis }: SimulationReport): ReportData {
  const all = curves.virtualSeconds.map((seconds, round) => ({ seconds, round, steps: axis === 'rounds' ? round : seconds }))
  const line = (label: string, stroke: string, values: readonly (number | null)[]): Line => {
    return { label, stroke, points: pointsOf(thinned(all, MAX_POINTS), ({ round }) => values[round]) }
  }
  const returns = chartOf({
    ...LARGE.returns,
    about: 'Last 100 episodes of each peer: the mean over peers, and from the lowest to the highest.',
    lines: [
      line('mean', '--accent', curves.returnMean),
      { ...line('lowest', '--accent', curves.returnLow), part: 'low' },
      { ...line('highest', '--accent', curves.returnHigh), part: 'high' },
    ],
  })
  const deviation = 'Root mean square deviation of the parameters from their mean over the swarm.'
  const charts: Chart[] = [
    { title: DISTANCE, about: deviation, log: true, lines: [line('distance', '--second', curves.consensusDistance)] },
    { title: 'Bytes sent', about: 'Total over all peers, so far.', lines: [line('bytes', '--good', curves.bytes)] },
  ]
  const { seconds: end, steps: last } = all.at(-1)!
  const bars = faults
    .filter((fault) => fault.seconds <= end)
    .map((fault) => ({
      label: faultLabel(fault),
      from: fault.seconds,
      to: Math.min(end, fault.untilSeconds ?? (isMoment(fault.do) ? fault.seconds : end)),
    }))
  const about = 'Each bar is a step of the scenario; the same times are shaded in the plots.'
  return {
    axis: 'steps',
    stepsLabel: axis === 'rounds' ? 'round' : 'virtual seconds',
    hasOneAxis: true,
    namesLines: true,
    ...(returns.length === 0 ? { results: charts, groups: [] } : { results: returns, groups: [{ title: 'Averaging', charts }] }),
    faults: { title: 'Injected faults', about, bars, first: all[0]!.steps, last },
  }
}

/** Whether a fault of this kind is instantaneous. */
function isMoment(kind: string): boolean {
  return ['heal', 'restart', 'checkpoint', 'resume', 'skew'].includes(kind)
}

const MAX_NAMED_PEERS = 4

function faultLabel({ do: kind, peers }: SimulationReport['faults'][number]): string {
  if (kind === 'heal') return kind
  const who =
    peers.length <= MAX_NAMED_PEERS ? `${peers.length === 1 ? 'peer' : 'peers'} ${peers.join(', ')}` : plural(peers.length, 'peer')
  return `${kind}: ${who}`
}
