/**
 * A report's charts as plain values, and the charts that single-run and comparison reports share, with one line for each run's recorded
 * history (`RunRecord`).
 */
import type { Axis, Caption, Chart, Line, LinePoint } from '../charts/chart.ts'
import { ownStyle } from '../charts/lines.js'
import { EVALUATION, HEADINGS, infoPanels, LARGE, type Panel, type Point, SUCCESS_RATE, statistic, TRAINING } from '../charts/titles.js'
import type { RecordedPoint, RunRecord } from './run-record.ts'

export interface ReportData {
  readonly axis: Axis
  /** The label of the step axis, if it does not count one peer's steps. */
  readonly stepsLabel?: string
  /** The large charts at the top. */
  readonly results: readonly Chart[]
  readonly groups: readonly { readonly title: string; readonly charts: readonly Chart[] }[]
  /** Whether a chart shows a legend even if it has only one line. */
  readonly namesLines: boolean
  /** True if the reader cannot switch to the other x axis. */
  readonly hasOneAxis?: boolean
  readonly restarts?: readonly (readonly [seconds: number, steps: number])[]
  /** When other peers were present. */
  readonly present?: Timeline
  /** A simulation's injected faults, which are also shaded in its charts. */
  readonly faults?: Timeline
}

/** Labelled intervals on an axis from `first` to `last`. */
export interface Timeline extends Pick<Caption, 'title' | 'about'> {
  readonly bars: readonly { readonly label: string; readonly from: number; readonly to: number }[]
  readonly first: number
  readonly last: number
}

/** A record, and the style of its lines. */
export interface Drawn extends Omit<Line, 'points'> {
  readonly record: RunRecord
  /** Transforms each of the record's points before it is drawn. */
  readonly place?: (point: LinePoint) => LinePoint
}

/** Statistics that get no small chart in a report, because its large charts or its tiles show them. */
const SHOWN_ELSEWHERE = [EVALUATION, 'eval/success_rate', 'rollout/ep_rew_mean', 'train/n_updates', SUCCESS_RATE]

/** The most points of a line in a small chart, which is about that many pixels wide. */
const MAX_SMALL_POINTS = 300

/**
 * The significant digits of each value in the page. That is more than an axis shows, and takes a third of the characters of an unrounded
 * number.
 */
const DIGITS = 6

/** The points for which `pick` returns a finite number. */
export function pointsOf<T extends { readonly seconds: number; readonly steps: number }>(
  points: readonly T[],
  pick: (point: T, i: number) => number | null | undefined,
): LinePoint[] {
  return points.flatMap((point, i) => {
    const value = pick(point, i)
    return typeof value === 'number' && Number.isFinite(value) ? [[point.seconds, point.steps, Number(value.toPrecision(DIGITS))]] : []
  })
}

/**
 * The points of the record's return curve. It is sampled from earlier on than `curves`, which has a point for each `stats` event. Old
 * records lack it, so their returns are taken from `curves`.
 */
export function returnPoints({ returns, curves }: RunRecord): LinePoint[] {
  const points: readonly Pick<RecordedPoint, 'seconds' | 'steps' | 'returnMean'>[] =
    returns.points.length > 0 ? returns.points : curves.points
  return pointsOf(points, ({ returnMean }) => returnMean)
}

/** `seconds` is when the policy was taken, not when its last episode ended. `std` is known only for the final policy. */
export type RecordedEvaluation = RunRecord['evaluations']['points'][number]['event'] & {
  readonly seconds: number
  readonly std?: number | null
}

/** The record's evaluations. The final policy has the return of the summary, for which it has often played further episodes. */
export function evaluationsOf({ evaluations, returns, lastStatus }: RunRecord): RecordedEvaluation[] {
  const { summary, steps: finalSteps } = lastStatus?.status ?? {}
  const final = summary?.reason ? (summary.last ?? summary) : undefined
  return evaluations.points.map(({ seconds, event }) => {
    const taken = returns.points.findLast((point) => point.seconds <= seconds && point.steps <= event.steps)
    const isFinal = event.automatic && event.steps === finalSteps && final?.source === 'evaluation' && !final.sampled
    const judged = isFinal && { deterministic: final.mean, std: final.std, episodes: final.episodes }
    const success = isFinal && final.successRate !== undefined && { successRate: final.successRate }
    return { ...event, ...judged, ...success, seconds: taken?.seconds ?? seconds }
  })
}

export function lastStatistic(record: RunRecord, name: string): number | null {
  return statisticPoints(record, name).at(-1)?.[2] ?? null
}

/** A list with the chart, or an empty list if no line has a point. */
export function chartOf({ lines, ...chart }: Chart): Chart[] {
  const drawn = lines.filter(({ points }) => points.length > 0)
  return drawn.length === 0 ? [] : [{ ...chart, lines: drawn }]
}

/** A list with the chart thinned for small size, or an empty list if no line has two points. */
function smallChart({ lines, ...chart }: Chart): Chart[] {
  const thin = lines.map((line) => ({ ...line, points: thinned(line.points, MAX_SMALL_POINTS) }))
  return thin.some(({ points }) => points.length > 1) ? chartOf({ ...chart, lines: thin }) : []
}

/** About `most` evenly spaced points, always with the last one. */
export function thinned<T>(points: readonly T[], most: number): T[] {
  const every = Math.ceil(points.length / most)
  return points.filter((_, i) => i % every === 0 || i === points.length - 1)
}

export function linesOf(drawn: readonly Drawn[], points: (record: RunRecord) => LinePoint[]): Line[] {
  return drawn.map(({ record, place = (point) => point, ...line }) => ({ ...line, points: points(record).map(place) }))
}

/** The chart of the success rate. `more` are lines to draw in addition to the training lines. */
export function successChart(drawn: readonly Drawn[], about: string, more: readonly Line[] = []): Chart[] {
  const lines = [...linesOf(drawn, (record) => statisticPoints(record, SUCCESS_RATE)), ...more]
  return chartOf({ ...LARGE.success, about, lines })
}

/** The charts of the training statistics, in groups. One without a title is called by its key, and described by `meanings`. */
export function statisticGroups(drawn: readonly Drawn[], meanings: Readonly<Record<string, string>>): ReportData['groups'] {
  const all = drawn.flatMap(({ record }) => withStatistics(record).flatMap(({ statistics }) => Object.keys(statistics ?? {})))
  const keys = [...new Set(all)].filter((key) => !SHOWN_ELSEWHERE.includes(key)).sort()
  const [training, info] = [TRAINING.filter(({ key }) => keys.includes(key!)), infoPanels(keys)]
  const others = keys
    .filter((key) => ![...training, ...info].some((panel) => panel.key === key))
    .map((key) => statistic(key, key, Object.hasOwn(meanings, key) ? meanings[key]! : ''))
  const charts = (panels: readonly Panel[]) => panelCharts(drawn, panels, withStatistics)
  return [
    { title: HEADINGS.training, charts: charts(training) },
    { title: HEADINGS.info, charts: charts(info) },
    {
      title: 'Other statistics',
      charts: charts(others).filter((chart) => !chart.title.endsWith('/skipped_updates') || isEverPositive(chart)),
    },
  ]
}

/** The charts of panels about speed and averaging. Those that are always 0 are left out. */
export function speedCharts(drawn: readonly Drawn[], panels: readonly Panel[]): Chart[] {
  return panelCharts(drawn, panels, ({ curves }) => curves.points).filter(isEverPositive)
}

/** A small chart for each panel that has values. A panel's unnamed line gets the name and style of each record. */
function panelCharts(
  drawn: readonly Drawn[],
  panels: readonly Panel[],
  source: (record: RunRecord) => readonly (Point & { readonly steps: number })[],
): Chart[] {
  return panels.flatMap((panel) => {
    const lines = panel.lines.flatMap(({ label, of }, number) =>
      linesOf(label === '' ? drawn : drawn.map((one) => ({ ...one, label, ...ownStyle(number) })), (record) => {
        const points = source(record)
        return pointsOf(points, (point, i) => of(point, points[i - 1]))
      }),
    )
    return smallChart({ ...panel, lines })
  })
}

function isEverPositive({ lines }: Chart): boolean {
  return lines.some(({ points }) => points.some(([, , value]) => value > 0))
}

export function statisticPoints(record: RunRecord, name: string): LinePoint[] {
  return pointsOf(withStatistics(record), ({ statistics }) => statistics?.[name])
}

function withStatistics({ returns, curves }: RunRecord) {
  return [...returns.points.filter(({ statistics }) => statistics !== undefined), ...curves.points].sort((a, b) => a.seconds - b.seconds)
}
