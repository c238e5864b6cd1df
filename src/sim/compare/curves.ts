/**
 * The learning curves of a comparison: medians and quartiles over each configuration's seeds, arranged in panels so that they stay
 * readable.
 */
import type { CellResult } from './cell.ts'
import { type Group, groupsOf, quantile } from './groups.ts'

export interface CurvePoint {
  readonly steps: number
  readonly median: number
  readonly low: number
  readonly high: number
}

export interface Curve {
  /** The curve's name in the legend. Curves with the same name have the same colour in every panel. */
  readonly name: string
  readonly points: readonly CurvePoint[]
}

export interface Panel {
  readonly title: string
  readonly curves: readonly Curve[]
}

/** The number of points per curve, which is about as many as a panel can resolve. */
const POINTS = 60

/**
 * One panel per averaging configuration, with a curve for each number of peers. If only one swarm size was tried, all curves share one
 * panel. A single-peer baseline appears in every panel that it is compared with.
 */
export function panelsOf(results: readonly CellResult[]): readonly Panel[] {
  const groups = groupsOf(results)
  const alone = groups.filter(({ nodes }) => nodes === 1)
  const swarms = groups.filter(({ nodes }) => nodes > 1)
  const counts = new Set(swarms.map(({ nodes }) => nodes))
  const peers = ({ nodes }: Group) => (nodes === 1 ? '1 peer' : `${nodes} peers`)
  if (counts.size < 2) {
    const name = (group: Group) => [group.label, peers(group)].filter((part) => part !== '').join(', ')
    return [{ title: '', curves: groups.map((group) => ({ name: name(group), points: curveOf(group) })) }]
  }
  return [...Map.groupBy(swarms, ({ study, label }) => JSON.stringify([study, label])).values()].map((alike) => {
    const { study, label } = alike[0]!
    const shown = [...alone.filter((group) => group.study === study), ...alike]
    return { title: label, curves: shown.map((group) => ({ name: peers(group), points: curveOf(group) })) }
  })
}

/**
 * Samples the median and quartiles at even step intervals up to the last evaluation. A run that ended before the others keeps its last
 * return.
 */
export function curveOf({ results }: { readonly results: readonly Pick<CellResult, 'curve'>[] }): readonly CurvePoint[] {
  const curves = results.map(({ curve }) => curve).filter(({ length }) => length > 0)
  const end = Math.max(0, ...curves.map((curve) => curve.at(-1)![0]))
  const first = Math.max(0, ...curves.map((curve) => curve[0]![0]))
  return Array.from({ length: POINTS }, (_, i) => first + (i * (end - first)) / (POINTS - 1)).map((steps) => {
    const values = curves.map((curve) => valueAt(curve, steps, (end - first) / POINTS))
    return { steps, median: quantile(values, 0.5), low: quantile(values, 0.25), high: quantile(values, 0.75) }
  })
}

/** The mean of the evaluations within `width` of `steps`. If there are none, interpolates between the two neighbouring evaluations. */
function valueAt(curve: CellResult['curve'], steps: number, width: number): number {
  const near = curve.filter(([at]) => Math.abs(at - steps) < width)
  if (near.length > 0) return near.reduce((sum, [, value]) => sum + value, 0) / near.length
  const after = curve.findIndex(([at]) => at >= steps)
  if (after <= 0) return curve.at(after)![1]
  const [[from, low], [to, high]] = [curve[after - 1]!, curve[after]!]
  return low + ((steps - from) / (to - from)) * (high - low)
}
