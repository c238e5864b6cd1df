/** The axes of SVG pictures, and the marks of a ranking, which a picture and a report's page share. Pure functions only. */
import { mark } from '../charts/numbers.js'
import type { RankedSide, ShownRanking } from './model.ts'

export interface Axis {
  readonly ticks: readonly { readonly value: number; readonly text: string }[]
  /** A value's position, from 0 at the first tick to 1 at the last. */
  share(value: number): number
}

/** An axis whose ticks are round numbers, and cover `values` in about `intervals` steps. */
export function axisOf(values: readonly number[], intervals = 5): Axis {
  const [low, high] = [values.reduce((a, b) => Math.min(a, b), values[0] ?? 0), values.reduce((a, b) => Math.max(a, b), values[0] ?? 0)]
  const rough = (high > low ? high - low : Math.max(1, Math.abs(high))) / intervals
  const size = 10 ** Math.floor(Math.log10(rough))
  const step = size * ([1, 2, 2.5, 5].find((times) => times * size >= rough) ?? 10)
  const first = Math.floor(low / step)
  const count = Math.max(1, Math.ceil(high / step) - first)
  const ticks = Array.from({ length: count + 1 }, (_, i) => ({ value: (first + i) * step, text: mark((first + i) * step) }))
  return { ticks, share: (value) => (value / step - first) / count }
}

/** The height of a row's marks in pixels. */
export const STRIP_HEIGHT = 24

/** The SVG elements of each row, in `currentColor`, and of the axis below them. They fill the width of the `svg` that they are put in. */
export function rankingMarks({ rows }: ShownRanking): { of(row: RankedSide): string; readonly axis: string } {
  const { ticks, share } = axisOf(
    rows.flatMap(({ score, seeds }) => [...seeds, ...(score?.interval ?? [])]),
    3,
  )
  const x = (value: number) => `${(100 * share(value)).toFixed(2)}%`
  const y = STRIP_HEIGHT / 2
  const grid = ticks.map(({ value }) => `<line class="grid" x1="${x(value)}" x2="${x(value)}" y2="${STRIP_HEIGHT}"/>`).join('')
  const bar = ([from, to]: readonly [number, number]) =>
    `<line x1="${x(from)}" x2="${x(to)}" y1="${y}" y2="${y}" stroke="currentColor" stroke-width="10" stroke-opacity=".3"/>`
  const ring = (seed: number) => `<circle cx="${x(seed)}" cy="${y}" r="3.5" fill="none" stroke="currentColor" stroke-width="1.3"/>`
  return {
    of: ({ score, seeds }) =>
      score === null
        ? grid
        : `${grid}${score.interval ? bar(score.interval) : ''}${seeds.map(ring).join('')}<circle class="score" cx="${x(score.mean)}" cy="${y}" r="6.5" fill="currentColor"/>`,
    axis: ticks.map(({ value, text }) => `<text class="muted" x="${x(value)}" y="14" text-anchor="middle">${text}</text>`).join(''),
  }
}
