/**
 * A report's charts as plain values, and the charts that single-run and comparison reports share, with one line for each run's recorded
 * history (`RunRecord`).
 */
import type { RecordedPoint, RunRecord } from './run-record.ts'

export type LinePoint = readonly [seconds: number, steps: number, value: number]

export interface Line {
  readonly label: string
  /** The name of a colour variable in the style sheet. */
  readonly stroke: string
  readonly dash?: string
  readonly dots?: boolean
  /** If set, the line is drawn only with this x axis. */
  readonly axis?: ReportData['axis']
  /** Marks a line that belongs to the preceding mean over seeds: an edge of its min-max band, or a seed that ran longer than the others. */
  readonly part?: 'low' | 'high' | 'seed'
  readonly points: readonly LinePoint[]
}

export interface Chart {
  readonly title: string
  readonly about: string
  readonly lines: readonly Line[]
  readonly log?: boolean
  /** True if the values lie between 0 and 1. */
  readonly isShare?: boolean
  /** True if the values are settings, not measurements. Each then holds until the next, and is shown with all its digits. */
  readonly isSetting?: boolean
}

export interface ReportData {
  readonly axis: 'time' | 'steps'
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
export interface Timeline extends Pick<Chart, 'title' | 'about'> {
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

export const SUCCESS_RATE = 'rollout/success_rate'
const INFO_PREFIX = 'info/'

/** Statistics that come first, with their titles and what they show. */
const LEADING: readonly (readonly [name: string, title: string, about?: string])[] = [
  ['game/exploitability', 'Exploitability', 'What a best response wins against the policy; 0 at an equilibrium.'],
  ['game/elo', 'Elo rating', "Against the peer's earlier snapshots; the untrained network has 0."],
  ['rollout/ep_len_mean', 'Episode length', 'Mean steps of the last 100 training episodes.'],
  ['train/approx_kl', 'KL divergence', 'Estimated between the policy that collected a rollout and the updated one.'],
  ['train/explained_variance', 'Explained variance', 'Of the returns, by the value function: 1 is perfect, 0 no better than their mean.'],
]
const SHOWN_ELSEWHERE = [
  'eval/mean_reward',
  'eval/success_rate',
  'rollout/ep_rew_mean',
  'train/n_updates',
  SUCCESS_RATE,
  ...LEADING.map(([name]) => name),
]

/** The number of colours `--peer-N` in the style sheet. Further lines repeat them with dashes. */
const COLOURS = 6
const DASHES = ['solid', 'dashed', 'dotted'] as const

/** The most points of a line in a small chart, which is about that many pixels wide. */
const MAX_SMALL_POINTS = 300

/**
 * The significant digits of each value in the page. That is more than an axis shows, and takes a third of the characters of an unrounded
 * number.
 */
const DIGITS = 6

export function lineStyle(number: number): { readonly stroke: string; readonly dash: string } {
  return { stroke: `--peer-${number % COLOURS}`, dash: DASHES[Math.floor(number / COLOURS) % DASHES.length]! }
}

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

export function lastStatistic(record: RunRecord, name: string): number | null {
  return statisticPoints(record, name).at(-1)?.[2] ?? null
}

/** A list with the chart, or an empty list if no line has a point. */
export function chartOf({ lines, ...chart }: Chart): Chart[] {
  const drawn = lines.filter(({ points }) => points.length > 0)
  return drawn.length === 0 ? [] : [{ ...chart, lines: drawn }]
}

/** A list with the chart thinned for small size, or an empty list if no line has two points. */
export function smallChart({ lines, ...chart }: Chart): Chart[] {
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
  return chartOf({ title: 'Success rate', about, lines, isShare: true })
}

/** The charts of the training statistics, in groups. `meanings` describes each statistic by name. */
export function statisticGroups(drawn: readonly Drawn[], meanings: Readonly<Record<string, string>>): ReportData['groups'] {
  const all = drawn.flatMap(({ record }) => withStatistics(record).flatMap(({ statistics }) => Object.keys(statistics ?? {})))
  const names = [...new Set(all)].filter((name) => !SHOWN_ELSEWHERE.includes(name)).sort()
  const chart = (name: string, title: string, about = Object.hasOwn(meanings, name) ? meanings[name]! : '') => {
    const lines = linesOf(drawn, (record) => statisticPoints(record, name))
    const neverHappened = name.endsWith('/skipped_updates') && lines.every(({ points }) => points.every(([, , value]) => value === 0))
    return neverHappened ? [] : smallChart({ title, about, lines })
  }
  const ofInfo = (name: string) => chart(name, name, 'From the last info of an episode; mean of the last 100 training episodes.')
  return [
    { title: 'Learning', charts: LEADING.flatMap((leading) => chart(...leading)) },
    { title: 'Metrics of the environment', charts: names.filter((name) => name.startsWith(INFO_PREFIX)).flatMap(ofInfo) },
    {
      title: 'Other training statistics',
      charts: names.filter((name) => !name.startsWith(INFO_PREFIX)).flatMap((name) => chart(name, name)),
    },
  ]
}

export function speedChart(drawn: readonly Drawn[], about: string): Chart[] {
  const lines = linesOf(drawn, ({ curves }) => pointsOf(curves.points, ({ stepsPerSecond }) => stepsPerSecond))
  return smallChart({ title: 'Steps per second', about, lines })
}

function statisticPoints(record: RunRecord, name: string): LinePoint[] {
  return pointsOf(withStatistics(record), ({ statistics }) => statistics?.[name])
}

function withStatistics({ returns, curves }: RunRecord) {
  return [...returns.points.filter(({ statistics }) => statistics !== undefined), ...curves.points].sort((a, b) => a.seconds - b.seconds)
}
