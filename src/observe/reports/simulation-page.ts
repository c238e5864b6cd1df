/**
 * A simulation as one HTML page that needs nothing else: curves of return, consensus distance and bytes, and a timeline of what went wrong.
 * These are pure functions: the caller supplies the results, styles and scripts, and gets the HTML.
 */
import { compact, count, distance, duration, mean, plural } from '../format.ts'
import type { SearchNews } from '../search/history.ts'
import { searchView } from '../search/view.ts'
import type { SimulationCurves, SimulationOutcome } from '../terminal/simulation-text.ts'
import type { ReportData } from './charts.ts'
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

/** Points of one curve; a screen shows no more. */
const MAX_POINTS = 2_000

const DISTANCE = 'Consensus distance'

export function simulationPage(report: SimulationReport, parts: PageParts): string {
  return page(report, `${tileList(tiles(report))}\n<div id="plots"></div>`, data(report), parts)
}

/** The page for a simulated hyperparameter search. It is drawn like a run's report, so `parts` must be those of the report page. */
export function simulatedSearchPage(report: SimulationReport, history: SearchNews, parts: PageParts): string {
  const search = searchView(history)
  const faults = report.faults.map((fault) => [number(duration(fault.seconds)), faultLabel(fault)])
  const main = `${tileList(tiles(report).filter(([name]) => name !== DISTANCE))}
<div id="results"></div>
${searchCards(search)}
${card('Injected faults', 'The steps of the scenario.', [number('Time'), 'What happened'], faults)}
<div id="details"></div>`
  const groups = [{ title: 'Values of the candidates', charts: search.values }]
  const charts: ReportData = { axis: 'steps', results: search.scores, groups, namesLines: true, restarts: [], present: [], end: 0 }
  return page(report, main, charts, parts)
}

function page({ title, subtitle, summary, version }: SimulationReport, main: string, data: unknown, parts: PageParts): string {
  const body = `<header><h1>${escaped(title)}</h1><p>${escaped(subtitle)}</p></header>
<main>
${main}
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

function data({ curves, faults, axis }: SimulationReport) {
  const length = curves.consensusDistance.length
  const step = Math.max(1, Math.ceil(length / MAX_POINTS))
  const thin = <T>(values: readonly T[]) => values.filter((_, i) => i % step === 0 || i === length - 1)
  const seconds = thin(curves.virtualSeconds)
  const end = seconds.at(-1)!
  const learned = curves.returnMean.some((value) => value !== null)
  return {
    xLabel: axis === 'rounds' ? 'round' : 'virtual seconds',
    x: axis === 'rounds' ? thin(curves.consensusDistance.map((_, round) => round)) : seconds,
    distance: thin(curves.consensusDistance),
    bytes: thin(curves.bytes),
    returns: learned ? { mean: thin(curves.returnMean), low: thin(curves.returnLow), high: thin(curves.returnHigh) } : null,
    faults: faults
      .filter((fault) => fault.seconds <= end)
      .map((fault) => ({
        label: faultLabel(fault),
        from: fault.seconds,
        to: Math.min(end, fault.untilSeconds ?? (isMoment(fault.do) ? fault.seconds : end)),
      })),
  }
}

/** Whether a fault of this kind is instantaneous. */
function isMoment(kind: string): boolean {
  return kind === 'heal' || kind === 'restart' || kind === 'skew'
}

const MAX_NAMED_PEERS = 4

function faultLabel({ do: kind, peers }: SimulationReport['faults'][number]): string {
  if (kind === 'heal') return kind
  const who =
    peers.length <= MAX_NAMED_PEERS ? `${peers.length === 1 ? 'peer' : 'peers'} ${peers.join(', ')}` : plural(peers.length, 'peer')
  return `${kind}: ${who}`
}
