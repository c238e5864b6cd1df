/**
 * Pure functions that combine the curves of several seeds into a mean with a min-max band, and plot curves over the steps of a whole swarm.
 */
import type { Axis, Chart, Line, LinePoint } from '../charts/chart.ts'
import { rising } from '../charts/lines.js'
import { overSeeds, type Points, valueAt } from '../comparison/model.ts'
import { pointsOf } from './charts.ts'
import type { RunRecord } from './run-record.ts'

/** Treats lines with the same label as seeds of one setting, and replaces them by their mean and band. */
export function withBands({ lines, ...chart }: Chart): Chart {
  const settings = [...Map.groupBy(lines, ({ label }) => label).values()]
  return { ...chart, lines: settings.flatMap((seeds) => (seeds.length === 1 ? seeds : [...band(seeds, 'time'), ...band(seeds, 'steps')])) }
}

function band(seeds: readonly Line[], axis: Axis): Line[] {
  const { band: points, tails } = overSeeds(seeds.map((seed) => rising(seed.points, axis)))
  const line = (curve: Points, part?: Line['part']): Line => {
    const all = curve.map(([x, y]) => ({ seconds: x, steps: x, y }))
    return { ...seeds[0]!, axis, ...(part && { part }), points: pointsOf(all, ({ y }) => y) }
  }
  const across = (value: 'centre' | 'low' | 'high'): Points => points.map((point) => [point.x, point[value]])
  return [line(across('centre')), line(across('low'), 'low'), line(across('high'), 'high'), ...tails.map((tail) => line(tail, 'seed'))]
}

/**
 * Returns a function that adds the other peers' steps at that time to a point's steps. Before the first point that has the total
 * (`swarmSteps`), the other peers' curves are summed instead.
 */
export function overSwarmSteps({ curves, peers }: RunRecord): (point: LinePoint) => LinePoint {
  const counted: Points = curves.points.flatMap(({ seconds, steps, swarmSteps }) =>
    swarmSteps === undefined ? [] : [[seconds, swarmSteps - steps] as const],
  )
  const heard = peers.all.map(({ points }): Points => points.map(([seconds, steps]) => [seconds, steps]))
  return ([seconds, steps, value]) => {
    const begun = (curve: Points) => curve.length > 0 && curve[0]![0] <= seconds
    const others = (begun(counted) ? [counted] : heard.filter(begun)).reduce((sum, curve) => sum + valueAt(curve, seconds), 0)
    return [seconds, steps + Math.round(others), value]
  }
}
