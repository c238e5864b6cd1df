/**
 * A comparison as plain values: its settings with their labels and colours, their scores, and their curves over seeds. The pictures of
 * `compare` and `report`, and the report's page, only display these values. Pure functions only.
 */

/** Points in order of increasing x. */
export type Points = readonly (readonly [x: number, y: number])[]

/** One of the settings that are compared. `look` is the number of its colour and dashes (charts/lines.js), which it has in every view. */
export interface Side {
  readonly label: string
  readonly look: number
}

export interface RankedSide extends Side {
  /** The mean over the seeds, with its 95 % interval if they are enough. Null if no seed has a score. */
  readonly score: { readonly mean: number; readonly interval: readonly [number, number] | null } | null
  readonly seeds: readonly number[]
  /** The score and the number of seeds, as the table prints them. */
  readonly figure: string
  readonly count: string
}

export interface ShownRanking {
  readonly title: string
  /** Sentences that name the winner, or say why there is none. */
  readonly verdict: readonly string[]
  /** Best first. */
  readonly rows: readonly RankedSide[]
}

/** The seeds of one setting. No part of it claims a position that one of its seeds did not reach. */
export interface OverSeeds {
  /** The mean, the lowest and the highest seed, where all seeds have values. */
  readonly band: readonly { readonly x: number; readonly centre: number; readonly low: number; readonly high: number }[]
  /** What each seed has beyond the band. */
  readonly tails: readonly Points[]
}

export interface Panel {
  readonly title: string
  readonly curves: readonly (Side & OverSeeds)[]
}

export interface Comparison {
  readonly title: string
  readonly rankings: readonly ShownRanking[]
  readonly panels: readonly Panel[]
  /** The labels of the curves' axes. `band` replaces the usual explanation of the bands. */
  readonly labels: { readonly x: string; readonly y: string; readonly band?: string }
  /** Whether some curves show training returns. */
  readonly hasTraining?: boolean
  /** The return at which the runs are compared. */
  readonly threshold?: number | null
  /** Sentences about the runs that are left out. */
  readonly notes?: readonly string[]
  /** The command that made the comparison. */
  readonly command?: string
}

export const RANKING_KEY = 'The large dot is the mean over the seeds, the bar its 95 % interval, and each ring one seed.'
export const BAND_KEY = 'A line is the mean over the seeds, in a band from the lowest to the highest. Thin lines are seeds that ran longer.'
export const TRAINING_KEY = 'Training returns include exploration and lag behind the policy, so their order can differ from the ranking.'

/** The number of positions at which the seeds are averaged: one for every few pixels. */
const BAND_POINTS = 201

/** The mean covers only what all seeds reached, because a mean of the longer runs alone would be biased. A seed without points is no seed. */
export function overSeeds(all: readonly Points[]): OverSeeds {
  const seeds = all.filter(({ length }) => length > 0)
  if (seeds.length < 2) return { band: seeds.flat().map(([x, y]) => ({ x, centre: y, low: y, high: y })), tails: [] }
  const [from, to] = [Math.max(...seeds.map((seed) => seed[0]![0])), Math.min(...seeds.map((seed) => seed.at(-1)![0]))]
  if (from > to) return { band: [], tails: seeds }
  const band = Array.from({ length: from < to ? BAND_POINTS : 1 }, (_, i) => {
    const x = Number((from + ((to - from) * i) / (BAND_POINTS - 1)).toFixed(3))
    const values = seeds.map((seed) => valueAt(seed, x))
    return { x, centre: values.reduce((sum, value) => sum + value) / values.length, low: Math.min(...values), high: Math.max(...values) }
  })
  const longer = seeds.filter((seed) => seed.at(-1)![0] > to)
  return { band, tails: longer.map((seed) => [[to, valueAt(seed, to)], ...seed.filter(([x]) => x > to)]) }
}

/** The panel with those of `sides` that have a point in one of their `seeds`. */
export function panelOf(title: string, sides: readonly (Side & { readonly seeds: readonly Points[] })[]): Panel[] {
  const curves = sides.flatMap(({ label, look, seeds }) => (seeds.some(({ length }) => length) ? { label, look, ...overSeeds(seeds) } : []))
  return curves.length === 0 ? [] : [{ title, curves }]
}

/** Interpolates linearly between points, and is constant beyond the ends. */
export function valueAt(points: Points, x: number): number {
  const next = points.findIndex((point) => point[0] >= x)
  if (next <= 0) return points.at(next)![1]
  const [[x0, y0], [x1, y1]] = [points[next - 1]!, points[next]!]
  return y0 + ((y1 - y0) * (x - x0)) / (x1 - x0)
}
