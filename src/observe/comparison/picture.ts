/**
 * Draws learning curves as a self-contained SVG: medians with bands, labelled axes, a legend, and the command that produced them. It
 * follows the viewer's light or dark theme, and has its own background so that it is legible on any page.
 */

import { escaped } from '../../observe/reports/self-contained.ts'
import type { Curve, Panel } from './curves.ts'

type Labels = Readonly<Record<'x' | 'y' | 'band', string>>

export interface Picture {
  readonly title: string
  readonly panels: readonly Panel[]
  /** The return at which the runs are compared, drawn as a dashed line. Null for no line. */
  readonly threshold: number | null
  /** The quantity whose mean the curves show. The default is "return". */
  readonly measure?: string
  /** Labels for the axes and the bands. The defaults are steps, the mean of `measure`, and quartiles over seeds. */
  readonly labels?: Labels
  /** The command, which is printed below the curves. */
  readonly command: string
}

/** The curve colours as [light theme, dark theme]. More than these could not be told apart. */
const COLOURS = [
  ['#5e5873', '#b0a9c6'],
  ['#6b3fc4', '#b79bf5'],
  ['#b4540a', '#f0a35a'],
  ['#0f6ea8', '#6cbcf0'],
  ['#1f7a43', '#6fcf8f'],
  ['#b3266e', '#f08ac0'],
  ['#7a6a00', '#d9c74a'],
  ['#b3261e', '#ff8a80'],
] as const

const WIDTH = 880
const EDGE = 24
/** The margins within a panel, in pixels, which hold its title and axis labels. */
const MARGIN = { left: 64, right: 12, top: 30, bottom: 48 }
const LINE = 18
/** The number of characters of the command that fit into one line. */
const COMMAND_COLUMNS = 112
/** The approximate width of one character of the legend, in pixels. */
const LETTER = 7.2

export function drawPicture({ title, panels, threshold, measure = 'return', labels: given, command }: Picture): string {
  const labels = given ?? { x: 'environment steps of each peer', y: `mean ${measure}`, band: 'quartiles over seeds' }
  const names = [...new Set(panels.flatMap(({ curves }) => curves.map(({ name }) => name)))]
  const columns = panels.length === 1 ? 1 : 2
  const [width, height] = [(WIDTH - 2 * EDGE) / columns, columns === 1 ? 400 : 290]
  const legend = legendOf(names, labels)
  const top = 40 + legend.height
  const rows = Math.ceil(panels.length / columns)
  const commandLines = wrapped(command, COMMAND_COLUMNS)
  const total = top + rows * height + 12 + commandLines.length * LINE + 12
  const scale = scaleOf(panels, threshold, width, height)
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${total}" width="${WIDTH}" height="${total}" font-family="system-ui, sans-serif" font-size="13">`,
    `<title>${escaped(title)}</title>`,
    `<style>${styles()}</style>`,
    '<rect class="ground" width="100%" height="100%"/>',
    `<text class="text" x="${EDGE}" y="28" font-size="16" font-weight="600">${escaped(title)}</text>`,
    ...legend.marks,
    ...panels.map((panel, i) => {
      const at = `translate(${EDGE + (i % columns) * width} ${top + Math.floor(i / columns) * height})`
      return `<g transform="${at}">${drawPanel(panel, names, labels, scale, width, height)}</g>`
    }),
    ...commandLines.map(
      (line, i) =>
        `<text class="muted" x="${EDGE}" y="${top + rows * height + 20 + i * LINE}" font-family="ui-monospace, monospace" font-size="12" xml:space="preserve">${escaped(line)}</text>`,
    ),
    '</svg>',
    '',
  ].join('\n')
}

interface Scale {
  readonly x: (steps: number) => string
  readonly y: (value: number) => string
  readonly xTicks: readonly number[]
  readonly yTicks: readonly number[]
  readonly threshold: number | null
}

/** One scale for all panels, so that they can be compared. */
function scaleOf(panels: readonly Panel[], threshold: number | null, width: number, height: number): Scale {
  const points = panels.flatMap(({ curves }) => curves.flatMap(({ points }) => points))
  const values = [...points.flatMap(({ low, high }) => [low, high]), ...(threshold === null ? [] : [threshold])]
  const yTicks = ticks(Math.min(...values), Math.max(...values))
  const xTicks = ticks(0, Math.max(1, ...points.map(({ steps }) => steps)))
  const [low, high, end] = [yTicks[0]!, yTicks.at(-1)!, xTicks.at(-1)!]
  return {
    x: (steps) => (MARGIN.left + (steps / end) * (width - MARGIN.left - MARGIN.right)).toFixed(1),
    y: (value) => (height - MARGIN.bottom - ((value - low) / (high - low)) * (height - MARGIN.top - MARGIN.bottom)).toFixed(1),
    ...{ xTicks, yTicks, threshold },
  }
}

function drawPanel(
  { title, curves }: Panel,
  names: readonly string[],
  labels: Labels,
  scale: Scale,
  width: number,
  height: number,
): string {
  const { x, y, xTicks, yTicks, threshold } = scale
  const [left, right, bottom] = [MARGIN.left, width - MARGIN.right, height - MARGIN.bottom]
  const middle = (left + right) / 2
  const solved =
    threshold === null
      ? []
      : [
          `<line class="solved" x1="${left}" x2="${right}" y1="${y(threshold)}" y2="${y(threshold)}"/>`,
          `<text class="muted halo" x="${right}" y="${Number(y(threshold)) + 15}" text-anchor="end" font-size="12">threshold ${Number(threshold.toPrecision(4))}</text>`,
        ]
  return [
    `<text class="text" x="${left}" y="18" font-weight="600">${escaped(title)}</text>`,
    ...yTicks.map(
      (value) =>
        `<line class="grid" x1="${left}" x2="${right}" y1="${y(value)}" y2="${y(value)}"/><text class="muted" x="${left - 8}" y="${Number(y(value)) + 4}" text-anchor="end">${short(value)}</text>`,
    ),
    ...xTicks.map(
      (steps) => `<text class="muted" x="${x(steps)}" y="${bottom + 18}" text-anchor="middle">${steps.toLocaleString('en-US')}</text>`,
    ),
    `<text class="text" x="${middle}" y="${bottom + 36}" text-anchor="middle">${labels.x}</text>`,
    `<text class="text" transform="translate(14 ${(MARGIN.top + bottom) / 2}) rotate(-90)" text-anchor="middle">${labels.y}</text>`,
    ...curves.map((curve) => band(curve, names.indexOf(curve.name), scale)),
    ...curves.map(({ name, points }) => {
      const line = points.map(({ steps, median }) => `${x(steps)},${y(median)}`).join(' ')
      return `<polyline class="${colour(names.indexOf(name))}" points="${line}"/>`
    }),
    ...solved,
  ].join('\n')
}

function band({ points }: Curve, index: number, { x, y }: Scale): string {
  const there = points.map(({ steps, high }) => `${x(steps)},${y(high)}`)
  const back = points.toReversed().map(({ steps, low }) => `${x(steps)},${y(low)}`)
  return `<polygon class="${colour(index)}" points="${[...there, ...back].join(' ')}"/>`
}

/** The CSS classes of a curve. Once the colours run out, they are reused with dashed lines. */
function colour(index: number): string {
  return `c${index % COLOURS.length}${index >= COLOURS.length ? ' more' : ''}`
}

function legendOf(names: readonly string[], labels: Labels): { readonly marks: readonly string[]; readonly height: number } {
  let [left, line] = [EDGE, 0]
  const marks = [...names, null].map((name, index) => {
    const text = name ?? `band: ${labels.band}`
    const width = 28 + text.length * LETTER + 18
    if (left + width > WIDTH - EDGE && left > EDGE) [left, line] = [EDGE, line + 1]
    const [x, y] = [left, 52 + line * LINE]
    left += width
    const mark = name === null ? '' : `<line class="${colour(index)}" x1="${x}" x2="${x + 22}" y1="${y - 4}" y2="${y - 4}"/>`
    return `${mark}<text class="${name === null ? 'muted' : 'text'}" x="${name === null ? x : x + 28}" y="${y}">${escaped(text)}</text>`
  })
  return { marks, height: (line + 1) * LINE + 4 }
}

function styles(): string {
  const rules = (dark: 0 | 1) => {
    const [ground, text, muted, grid] =
      dark === 0 ? ['#ffffff', '#1f1b2e', '#5e5873', '#dedbe8'] : ['#1d1a27', '#efedf6', '#b0a9c6', '#35304a']
    return [
      `.ground{fill:${ground}}.halo{stroke:${ground}}.text{fill:${text}}.muted{fill:${muted}}.grid{stroke:${grid}}.solved{stroke:${muted}}`,
      ...COLOURS.map((pair, i) => `line.c${i},polyline.c${i}{stroke:${pair[dark]}}polygon.c${i}{fill:${pair[dark]}}`),
    ].join('')
  }
  const shapes =
    'polyline{fill:none;stroke-width:2.2;stroke-linejoin:round}line[class^=c]{stroke-width:3}polygon{fill-opacity:.16}.more{stroke-dasharray:6 4}.halo{paint-order:stroke;stroke-width:4px}.solved{stroke-dasharray:2 4}'
  return `${shapes}${rules(0)}@media (prefers-color-scheme:dark){${rules(1)}}`
}

/** Axis ticks at round numbers that cover `low` to `high` in about five intervals. */
function ticks(low: number, high: number): readonly number[] {
  const span = high > low ? high - low : Math.max(1, Math.abs(high))
  const rough = span / 5
  const size = 10 ** Math.floor(Math.log10(rough))
  const step = size * ([1, 2, 2.5, 5, 10].find((times) => times * size >= rough) ?? 10)
  const first = Math.floor(low / step)
  const last = Math.max(first + 1, Math.ceil(high / step))
  return Array.from({ length: last - first + 1 }, (_, i) => Number(((first + i) * step).toPrecision(12)))
}

function short(value: number): string {
  const size = Math.abs(value)
  if (size >= 1e6) return `${Number((value / 1e6).toPrecision(3))}M`
  if (size >= 1e4) return `${Number((value / 1e3).toPrecision(3))}k`
  return String(Number(value.toPrecision(3)))
}

/** Wraps a command before its flags, with trailing backslashes so that it can still be pasted into a shell. */
function wrapped(text: string, columns: number): readonly string[] {
  const lines: string[] = []
  for (const word of text.split(/ (?=-)/)) {
    const last = lines.at(-1)
    if (last === undefined || last.length + word.length + 3 > columns) lines.push(lines.length === 0 ? word : `  ${word}`)
    else lines[lines.length - 1] = `${last} ${word}`
  }
  return lines.map((line, i) => (i < lines.length - 1 ? `${line} \\` : line))
}
