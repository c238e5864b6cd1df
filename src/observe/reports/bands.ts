/**
 * Pure functions that combine the curves of several seeds into a mean with a min-max band, and plot curves over the steps of a whole swarm.
 */
import type { Axis, Chart, Line, LinePoint } from '../charts/chart.ts'
import { rising } from '../charts/lines.js'
import { pointsOf } from './charts.ts'
import type { RunRecord } from './run-record.ts'

/** The number of x positions at which the seeds are averaged: one for every few pixels. */
const BAND_POINTS = 201

/** Points in order of increasing x. */
type Curve = readonly (readonly [x: number, y: number])[]

/** Treats lines with the same label as seeds of one setting, and replaces them by their mean and band. */
export function withBands({ lines, ...chart }: Chart): Chart {
  const settings = [...Map.groupBy(lines, ({ label }) => label).values()]
  return { ...chart, lines: settings.flatMap((seeds) => (seeds.length === 1 ? seeds : [...band(seeds, 'time'), ...band(seeds, 'steps')])) }
}

/**
 * The mean covers only the range that all seeds reached, because a mean of only the longer runs would be biased. Beyond that range, each
 * seed is drawn separately.
 */
function band(seeds: readonly Line[], axis: Axis): Line[] {
  const curves = seeds.map(({ points }) => rising(points, axis))
  const line = (curve: Curve, part?: Line['part']): Line => {
    const points = curve.map(([x, y]) => ({ seconds: x, steps: x, y }))
    return { ...seeds[0]!, axis, ...(part && { part }), points: pointsOf(points, ({ y }) => y) }
  }
  const points = acrossSeeds(curves)
  if (points.length === 0) return curves.map((curve) => line(curve))
  const across = (value: 'mean' | 'low' | 'high'): Curve => points.map((point) => [point.x, point[value]])
  const to = Math.min(...curves.map((curve) => curve.at(-1)![0]))
  const longer = curves.filter((curve) => curve.at(-1)![0] > to)
  return [
    line(across('mean')),
    line(across('low'), 'low'),
    line(across('high'), 'high'),
    ...longer.map((curve) => line([[to, valueAt(curve, to)], ...curve.filter(([x]) => x > to)], 'seed')),
  ]
}

/** The mean, the lowest and the highest of `curves`, at even positions in the range that all of them cover. Empty if there is no such range. */
export function acrossSeeds(curves: readonly Curve[]): { x: number; mean: number; low: number; high: number }[] {
  const from = Math.max(...curves.map((curve) => curve[0]![0]))
  const to = Math.min(...curves.map((curve) => curve.at(-1)![0]))
  return Array.from({ length: from < to ? BAND_POINTS : 0 }, (_, i) => {
    const x = Number((from + ((to - from) * i) / (BAND_POINTS - 1)).toFixed(3))
    const values = curves.map((curve) => valueAt(curve, x))
    return { x, mean: values.reduce((sum, value) => sum + value) / values.length, low: Math.min(...values), high: Math.max(...values) }
  })
}

/**
 * Returns a function that adds the other peers' steps at that time to a point's steps. Before the first point that has the total
 * (`swarmSteps`), the other peers' curves are summed instead.
 */
export function overSwarmSteps({ curves, peers }: RunRecord): (point: LinePoint) => LinePoint {
  const counted: Curve = curves.points.flatMap(({ seconds, steps, swarmSteps }) =>
    swarmSteps === undefined ? [] : [[seconds, swarmSteps - steps] as const],
  )
  const heard = peers.all.map(({ points }): Curve => points.map(([seconds, steps]) => [seconds, steps]))
  return ([seconds, steps, value]) => {
    const begun = (curve: Curve) => curve.length > 0 && curve[0]![0] <= seconds
    const others = (begun(counted) ? [counted] : heard.filter(begun)).reduce((sum, curve) => sum + valueAt(curve, seconds), 0)
    return [seconds, steps + Math.round(others), value]
  }
}

/** Interpolates linearly between points, and is constant beyond the ends. */
function valueAt(curve: Curve, x: number): number {
  const next = curve.findIndex((point) => point[0] >= x)
  if (next <= 0) return curve.at(next)![1]
  const [[x0, y0], [x1, y1]] = [curve[next - 1]!, curve[next]!]
  return y0 + ((y1 - y0) * (x - x0)) / (x1 - x0)
}
