/**
 * Draws a comparison as a self-contained SVG: its rankings, then its curves, and last the command that made it. The picture follows the
 * viewer's light or dark theme, and has its own background so that it is legible on any page.
 */

import { lineStyle } from '../charts/lines.js'
import { mean, terminalSafe } from '../format.ts'
import { escaped } from '../reports/self-contained.ts'
import { type Axis, axisOf, rankingMarks, STRIP_HEIGHT } from './marks.ts'
import { BAND_KEY, type Comparison, type Panel, type Points, RANKING_KEY, type ShownRanking, type Side, TRAINING_KEY } from './model.ts'

/** Matches the beginning of every picture that this module, in any release, has drawn. */
export const PICTURE_MARK = /^(<!-- Grapevine report -->\n)?<svg [^>]* font-family="system-ui, sans-serif" font-size="13">\n<title>/

/** The ground, the text, muted text, the grid and the six curves, as in the pages' theme.css. */
const THEMES = [
  ['#ffffff', '#1f1b2e', '#5e5873', '#dedbe8', '#6b3fc4', '#f26189', '#16593d', '#a69211', '#528fcc', '#7f490d'],
  ['#1d1a27', '#efedf6', '#b0a9c6', '#35304a', '#b79bf5', '#cc334d', '#61f2d6', '#a68811', '#5b93a6', '#ffd18c'],
] as const

// All lengths are in pixels.
const WIDTH = 880
const EDGE = 24
const INNER = WIDTH - 2 * EDGE
const LINE = 18
/** The margins within a panel, which hold its title and axis labels. */
const MARGIN = { left: 72, right: 20, top: 30, bottom: 48 }
/** Where a ranking's marks begin and end. Its labels stand before them, and its figures after them. */
const STRIP = { left: 300, right: 620 }

/** A part of the picture, drawn from its own top left corner. */
interface Block {
  readonly svg: string
  readonly height: number
}

export function drawPicture({
  title,
  rankings,
  panels,
  labels,
  hasTraining,
  threshold = null,
  notes = [],
  command = '',
}: Comparison): string {
  const curves = panels.flatMap((panel) => panel.curves)
  const hasSeeds = curves.some(({ band, tails }) => tails.length > 0 || band.some(({ low, high }) => low < high))
  const all = stacked([
    paragraph(title, 'title', INNER * (13 / 17)),
    ...rankings.map(drawRanking),
    ...(rankings.length > 0 ? [paragraph(RANKING_KEY, 'muted'), gap(LINE)] : []),
    legend([...new Map(curves.map((curve) => [curve.label, curve])).values()]),
    ...(hasSeeds ? [paragraph(labels.band ?? BAND_KEY, 'muted')] : []),
    ...(hasTraining && rankings.length > 0 ? [paragraph(TRAINING_KEY, 'muted')] : []),
    drawPanels(panels, labels, threshold),
    ...notes.map((note) => paragraph(note, 'muted')),
    // The lines break before flags, and end in a backslash, so that the command can be pasted into a shell.
    ...wrapped(command, INNER - 30, / (?=-)/).map((line, i, { length }) =>
      paragraph(`${line}${i < length - 1 ? ' \\' : ''}`, 'muted code', Infinity),
    ),
  ])
  const height = all.height + EDGE
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${height}" width="${WIDTH}" height="${height}" font-family="system-ui, sans-serif" font-size="13">
<title>${escaped(terminalSafe(title))}</title>
<style>${styles()}</style>
<rect class="ground" width="100%" height="100%"/>
${at(EDGE, EDGE / 2, all.svg)}
</svg>
`
}

function drawRanking(ranking: ShownRanking): Block {
  const marks = rankingMarks(ranking)
  const strip = (svg: string) => `<svg x="${STRIP.left}" width="${STRIP.right - STRIP.left}" overflow="visible">${svg}</svg>`
  const rows = ranking.rows.map((row): Block => {
    const label = named(row, STRIP.left - EDGE)
    const figures = `<text class="text" x="${INNER}" y="14" text-anchor="end">${escaped(row.figure)}</text><text class="muted" x="${INNER}" y="30" text-anchor="end">${escaped(row.count)}</text>`
    const svg = `<g class="row">${label.svg}<g class="${classOf(row)}">${strip(marks.of(row))}</g>${figures}</g>`
    return { svg, height: Math.max(2 * LINE, label.height) + 4 }
  })
  const verdict = ranking.verdict.map((sentence) => paragraph(sentence, 'text'))
  return stacked([
    gap(10),
    paragraph(ranking.title, 'heading'),
    ...verdict,
    gap(10),
    ...rows,
    { svg: strip(marks.axis), height: STRIP_HEIGHT },
  ])
}

/** Two columns if every label fits into one line of them. */
function legend(sides: readonly Side[]): Block {
  if (!sides.every((side) => named(side, INNER / 2).height === LINE)) return stacked(sides.map((side) => named(side, INNER)))
  const svg = sides.map((side, i) => at((i % 2) * (INNER / 2), Math.floor(i / 2) * LINE, named(side, INNER).svg)).join('\n')
  return { svg, height: Math.ceil(sides.length / 2) * LINE }
}

/** A side's label after a piece of its line. */
function named(side: Side, width: number): Block {
  const { svg, height } = paragraph(side.label, 'text', width - 30)
  return { svg: `<line class="${classOf(side)}" x2="22" y1="10" y2="10"/>${at(30, 0, svg)}`, height }
}

/** All panels have the same axes, so that they can be compared. */
function drawPanels(panels: readonly Panel[], labels: Comparison['labels'], threshold: number | null): Block {
  const points = panels.flatMap(({ curves }) =>
    curves.flatMap(
      ({ band, tails }): Points => [
        ...band.flatMap(
          ({ x, low, high }): Points => [
            [x, low],
            [x, high],
          ],
        ),
        ...tails.flat(),
      ],
    ),
  )
  const axes = {
    x: axisOf([0, ...points.map(([x]) => x)]),
    y: axisOf([...points.map(([, y]) => y), ...(threshold === null ? [] : [threshold])]),
  }
  const columns = Math.min(2, panels.length)
  const [width, height] = [INNER / columns, columns === 1 ? 400 : 290]
  const drawn = panels.map((panel, i) =>
    at((i % columns) * width, Math.floor(i / columns) * height, drawPanel(panel, labels, threshold, axes, width, height)),
  )
  return { svg: drawn.join('\n'), height: Math.ceil(panels.length / 2) * height }
}

function drawPanel(
  { title, curves }: Panel,
  labels: Comparison['labels'],
  threshold: number | null,
  axes: Readonly<Record<'x' | 'y', Axis>>,
  width: number,
  height: number,
): string {
  const [left, right, bottom] = [MARGIN.left, width - MARGIN.right, height - MARGIN.bottom]
  const x = (value: number) => (left + axes.x.share(value) * (right - left)).toFixed(1)
  const y = (value: number) => (bottom - axes.y.share(value) * (bottom - MARGIN.top)).toFixed(1)
  const path = (points: Points) => points.map(([across, up]) => `${x(across)},${y(up)}`).join(' ')
  // A line through one point is drawn as a dot.
  const line = (classes: string, points: Points) =>
    points.length === 1
      ? `<polyline class="${classes} dot" points="${path([...points, ...points])}"/>`
      : `<polyline class="${classes}" points="${path(points)}"/>`
  const across = (name: string, value: number) => `<line class="${name}" x1="${left}" x2="${right}" y1="${y(value)}" y2="${y(value)}"/>`
  const edge = (band: Panel['curves'][number]['band'], part: 'low' | 'high' | 'centre'): Points =>
    band.map((point) => [point.x, point[part]])
  return [
    `<text class="heading" x="${left}" y="18">${escaped(wrapped(title, right - left)[0] ?? '')}</text>`,
    ...axes.y.ticks.map(
      ({ value, text }) =>
        `${across('grid', value)}<text class="muted" x="${left - 8}" y="${y(value)}" dy="4" text-anchor="end">${text}</text>`,
    ),
    ...axes.x.ticks.map(({ value, text }) => `<text class="muted" x="${x(value)}" y="${bottom + 18}" text-anchor="middle">${text}</text>`),
    `<text class="text" x="${(left + right) / 2}" y="${bottom + 36}" text-anchor="middle">${labels.x}</text>`,
    `<text class="text" transform="translate(10 ${(MARGIN.top + bottom) / 2}) rotate(-90)" text-anchor="middle">${labels.y}</text>`,
    ...curves.map(
      (curve) =>
        `<polygon class="${classOf(curve)}" points="${path([...edge(curve.band, 'high'), ...edge(curve.band, 'low').toReversed()])}"/>`,
    ),
    ...curves.flatMap((curve) => [
      line(classOf(curve), edge(curve.band, 'centre')),
      ...curve.tails.map((tail) => line(`${classOf(curve)} tail`, tail)),
    ]),
    ...(threshold === null
      ? []
      : [
          `${across('solved', threshold)}<text class="muted halo" x="${right}" y="${y(threshold)}" dy="15" text-anchor="end">threshold ${mean(threshold)}</text>`,
        ]),
  ].join('\n')
}

function classOf({ look }: Side): string {
  const { stroke, dash } = lineStyle(look)
  return `c${stroke.at(-1)}${dash === 'solid' ? '' : ` ${dash}`}`
}

function styles(): string {
  const [light, dark] = THEMES.map(
    ([ground, text, muted, grid, ...curves]) =>
      `.ground{fill:${ground}}.halo{stroke:${ground}}.text,.heading,.title{fill:${text}}.muted{fill:${muted}}.grid{stroke:${grid}}.solved{stroke:${muted}}${curves.map((colour, i) => `.c${i}{color:${colour}}`).join('')}`,
  )
  return `polyline,line[class^=c]{fill:none;stroke:currentColor;stroke-width:2.4;stroke-linejoin:round}polygon{fill:currentColor;fill-opacity:.16}polyline.tail{stroke-width:.8}polyline.dot{stroke-width:7;stroke-linecap:round}line.dashed,polyline.dashed{stroke-dasharray:7 4}line.dotted,polyline.dotted{stroke-dasharray:2 3}.solved{stroke-dasharray:2 4}.halo{paint-order:stroke;stroke-width:4px}.heading,.title{font-weight:600}.title{font-size:16px}.code{font:12px ui-monospace,monospace}${light}@media (prefers-color-scheme:dark){${dark}}`
}

function at(x: number, y: number, svg: string): string {
  return `<g transform="translate(${x} ${y})">${svg}</g>`
}

function gap(height: number): Block {
  return { svg: '', height }
}

function stacked(blocks: readonly Block[]): Block {
  return blocks.reduce(
    (above, { svg, height }) => ({ svg: `${above.svg}${svg && `\n${at(0, above.height, svg)}`}`, height: above.height + height }),
    gap(0),
  )
}

function paragraph(text: string, classes: string, width = INNER): Block {
  const lines = wrapped(text, width)
  const spans =
    lines.length === 1 ? escaped(lines[0]!) : lines.map((line, i) => `<tspan x="0" y="${14 + i * LINE}">${escaped(line)} </tspan>`).join('')
  return { svg: `<text class="${classes}" y="14">${spans}</text>`, height: lines.length * LINE }
}

/** Breaks `text` into lines of at most `width`, at the spaces that `between` matches. By default, a word that is too long is broken too. */
function wrapped(text: string, width: number, between?: RegExp): string[] {
  const words = terminalSafe(text).split(between ?? ' ')
  const letters = (word: string) => [...new Intl.Segmenter().segment(` ${word}`)].map(({ segment }) => segment)
  const lines = ['']
  for (const piece of words.flatMap((word) => (between === undefined && widthOf(word) > width ? letters(word) : ` ${word}`))) {
    if (widthOf((lines.at(-1) + piece).trim()) > width) lines.push('')
    lines[lines.length - 1] += piece
  }
  return lines.map((line) => line.trim()).filter(Boolean)
}

/** An upper bound on the width of `text`, because the viewer chooses the font. Small letters are narrow, and any other character may be a square. */
function widthOf(text: string): number {
  return [...text].reduce(
    (sum, letter) =>
      sum +
      (/[ ,.:()fijlrt-]/.test(letter)
        ? 5.5
        : /[mw]/.test(letter)
          ? 13
          : /[a-ln-vx-z\d]/.test(letter)
            ? 8.3
            : /\p{Ll}/u.test(letter)
              ? 11
              : 14),
    0,
  )
}
