/** One plot, drawn with uPlot: its lines, and for each the value under the cursor, or the latest. A click on a line's name hides it. */
import uPlot from '../uplot.js'
import { drawMarks, drawSpans, gapsOf } from './absences.js'
import { colour, element, write } from './elements.js'
import { rising } from './lines.js'
import { clock, mark, mean, moment, percent, short, UNKNOWN } from './numbers.js'

/** @typedef {import('./chart.ts').Axis} Axis */
/** @typedef {import('./chart.ts').Caption} Caption */
/** @typedef {import('./chart.ts').LineLook} LineLook */
/** @typedef {readonly [number, number]} Range */
/**
 * What a plot shows, apart from the values. `xLabel` names the x axis, and adds the cursor's position to the names of the lines.
 * @typedef {Omit<Caption, 'about'> & {
 *   lines: readonly LineLook[], xLabel?: string, marks?: () => readonly import('./absences.js').Mark[], spans?: readonly import('./absences.js').Span[]
 * }} Question
 */
/** x, and for each line its value there. @typedef {readonly [readonly number[], ...(readonly (number | null | undefined)[])[]]} Table */

/** Distances between two marks of the time axis, seconds. */
const TIME_STEPS = [0.1, 0.2, 0.5, 1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 1_200, 1_800, 3_600, 7_200, 14_400, 43_200, 86_400, 604_800]
/** If a line ends before this share of the position that is shown, its value is followed by its own position. */
const ENDED_BEFORE = 0.9
/** A drag of fewer pixels is a click. */
const LEAST_DRAG = 5

/** More names may need scrolling, for which the keyboard must reach them. */
const MOST_NAMES_IN_VIEW = 3
/** Pixels of a digit on an axis, and around the longest mark. */
const DIGIT_PIXELS = 7
const MARK_MARGIN_PIXELS = 12
/** Pixels drawn and left out, by the name of the same border style. */
const DASH_PIXELS = { solid: [], dashed: [7, 4], dotted: [2, 3] }
/** The width of a line that belongs to a mean over seeds, in pixels. */
const PART_PIXELS = { low: 0, high: 0, seed: 0.75 }
/** The opacity of a band, as the two hex digits that follow a colour's six. */
const BAND_ALPHA = '2e'

/** @satisfies {Record<string, uPlot.Scale>} */
const SCALES = {
  plain: { range: aroundValues },
  return: { range: aroundValues },
  share: { range: (_, low, high) => [Math.min(0, low ?? 0), Math.max(1, high ?? 1)] },
  explained: { range: explainedRange },
}

export class Plot {
  #question
  #axis
  #zoom
  #host = element('div', 'plot')
  #resizing = new ResizeObserver(() => this.#plot?.setSize(this.#size()))
  /** The elements that show a value, by column of the table. @type {Map<number, HTMLElement>} */
  #values = new Map()
  /** @type {Table} */
  #table = [[]]
  /** @type {uPlot | null} */
  #plot = null

  /**
   * @param {HTMLElement} parent
   * @param {Question} question
   * @param {Axis} axis
   * @param {(range: Range | null) => void} zoom is told the part of the axis that was dragged over; null: a double click
   */
  constructor(parent, question, axis, zoom) {
    this.#question = question
    this.#axis = axis
    this.#zoom = zoom
    const { title, lines, xLabel } = question
    this.#host.setAttribute('role', 'img')
    this.#host.setAttribute('aria-label', `${title}, over ${xLabel ?? axis}; the latest values follow`)
    const isNamed = lines[0]?.label !== ''
    const names = element('div', isNamed ? 'names' : 'latest')
    if (lines.length > MOST_NAMES_IN_VIEW) names.tabIndex = 0
    if (isNamed && xLabel !== undefined) names.append(this.#entry(0, `${xLabel} `))
    for (const [i, line] of lines.entries()) {
      if (line.part && line.label === lines[i - 1]?.label) continue
      const entry = names.appendChild(isNamed ? this.#entry(i + 1, lineMark(line), `${line.label} `) : this.#entry(i + 1))
      if (isNamed) entry.addEventListener('click', () => this.#show(i, !entry.classList.toggle('off')))
    }
    parent.append(this.#host, names)
    this.#resizing.observe(this.#host)
  }

  /** @param {Table} table @param {Range | null} range the part of the axis that is shown; null: all of it */
  draw(table, range) {
    this.#table = table
    const [x, ...series] = table
    const drawn = this.#question.log ? [x, ...series.map((values) => values.map((y) => (y && y > 0 ? y : null)))] : table
    const data = /** @type {uPlot.AlignedData} */ (/** @type {unknown} */ (drawn))
    if (this.#plot === null) this.#plot = new uPlot(this.#options(), data, this.#host)
    else this.#plot.setData(data, range === null)
    if (range !== null) this.#plot.setScale('x', { min: range[0], max: range[1] })
    this.#tell(this.#plot.cursor.idx ?? null)
  }

  destroy() {
    this.#resizing.disconnect()
    this.#plot?.destroy()
  }

  /** @param {number} column @param {(Node | string)[]} name */
  #entry(column, ...name) {
    const [entry, value] = [element('span'), element('b')]
    entry.append(...name, value)
    this.#values.set(column, value)
    return entry
  }

  /** Shows or hides a line, with the parts that have its label. @param {number} line @param {boolean} show */
  #show(line, show) {
    const { lines } = this.#question
    for (const [i, { label, part }] of lines.entries())
      if (i === line || (part && label === lines[line]?.label)) this.#plot?.setSeries(i + 1, { show })
  }

  /** @param {number | null} at index of the point under the cursor; null: the latest */
  #tell(at) {
    const { kind, isSetting } = this.#question
    const showX = this.#axis === 'time' ? moment : short
    const showY = isSetting ? String : kind === 'return' ? mean : kind === 'share' ? percent : short
    const [xs] = this.#table
    const now = at ?? xs.length - 1
    for (const [column, place] of this.#values) {
      const values = this.#table[column] ?? []
      const last = lastKnown(values, now)
      const [value, x = 0] = [values[last], xs[last]]
      const hasEnded = !isSetting && x < ENDED_BEFORE * (xs[now] ?? 0) && last === lastKnown(values, xs.length - 1)
      write(place, typeof value === 'number' ? `${(column === 0 ? showX : showY)(value)}${hasEnded ? ` at ${showX(x)}` : ''}` : UNKNOWN)
    }
  }

  #size() {
    return { width: Math.max(120, this.#host.clientWidth), height: Math.max(80, this.#host.clientHeight) }
  }

  /** @returns {uPlot.Options} */
  #options() {
    const look = { stroke: colour('--muted'), grid: { stroke: colour('--line'), width: 1 }, ticks: { show: false }, font: '11px system-ui' }
    const time = this.#axis === 'time'
    const { log, kind, isSetting, lines, xLabel, marks, spans = [] } = this.#question
    return {
      ...this.#size(),
      legend: { show: false },
      cursor: {
        y: false,
        points: { size: 6 },
        dataIdx: ({ data }, line, at) => lastKnown(data[line] ?? [], at),
        drag: { x: true, y: false, setScale: false },
        sync: { key: 'curves', scales: ['x', null], filters: { pub: (type) => type === 'mousemove' || type === 'mouseleave' } },
        bind: {
          dblclick: () => () => {
            this.#zoom(null)
            return null
          },
        },
      },
      hooks: {
        setCursor: [(plot) => this.#tell(plot.cursor.idx ?? null)],
        drawClear: [(plot) => drawSpans(plot, spans)],
        draw: [(plot) => time && marks && drawMarks(plot, marks())],
        setSelect: [(plot) => this.#dragged(plot)],
      },
      padding: [8, 14, 0, 0],
      scales: { x: { time: false }, y: log ? { distr: 3 } : SCALES[kind ?? 'plain'] },
      axes: [
        {
          ...{ ...look, size: 24, space: 60 },
          ...(time ? { incrs: TIME_STEPS } : {}),
          ...(xLabel !== undefined && { label: xLabel, labelSize: 16, labelFont: look.font }),
          values: (_, ticks, __, ___, step) => ticks.map(time ? (step < 1 ? moment : clock) : mark),
        },
        {
          ...{ ...look, space: 24 },
          ...(log ? { splits: powersOfTen, filter: (_, ticks) => ticks } : {}),
          size: (_, marks) => MARK_MARGIN_PIXELS + DIGIT_PIXELS * Math.max(3, ...(marks ?? []).map((text) => text.length)),
          values: (_, ticks) => ticks.map(kind === 'share' ? percent : mark),
        },
      ],
      series: [
        {},
        ...lines.map(({ stroke, dash = 'solid', width = 1.8, dots, part }) => ({
          ...(isSetting && uPlot.paths.stepped && { paths: uPlot.paths.stepped({ align: 1 }) }),
          ...(dots && { paths: () => null }),
          stroke: colour(stroke),
          width: part ? PART_PIXELS[part] : width,
          dash: DASH_PIXELS[dash].map((pixels) => pixels * devicePixelRatio),
          ...(time && !isSetting ? { gaps: gapsOf } : { spanGaps: true }),
          points: { show: dots || isOneValue, size: 6, fill: colour(stroke) },
        })),
      ],
      bands: lines.flatMap(({ part, stroke }, i) => (part === 'high' ? [{ series: [i + 1, i], fill: colour(stroke) + BAND_ALPHA }] : [])),
    }
  }

  /** @param {uPlot} plot */
  #dragged(plot) {
    const { left, width } = plot.select
    if (width < LEAST_DRAG) return
    plot.setSelect({ left: 0, top: 0, width: 0, height: 0 }, false)
    this.#zoom([plot.posToVal(left, 'x'), plot.posToVal(left + width, 'x')])
  }
}

/**
 * Joins lines that have their points at different places. `smooth` transforms the values of each.
 * @param {readonly (readonly import('./chart.ts').LinePoint[])[]} lines @param {Axis} axis
 * @param {(values: number[]) => readonly (number | null)[]} [smooth] @returns {Table}
 */
export function tableOf(lines, axis, smooth = (values) => values) {
  const tables = lines.map((points) => rising(points, axis)).map((curve) => [curve.map(([x]) => x), smooth(curve.map(([, y]) => y))])
  return /** @type {Table} */ (/** @type {unknown} */ (lines.length === 0 ? [[]] : uPlot.join(/** @type {uPlot.AlignedData[]} */ (tables))))
}

/** A card with a caption, for a plot to be drawn into. @param {Caption} caption @param {'h2' | 'h3'} [heading] */
export function card({ title, about, key }, heading = 'h3') {
  const made = element('div', 'curve')
  made.append(element(heading, '', title), element('p', 'muted', about))
  if (key !== undefined && key !== title) made.append(element('code', 'muted', key))
  return made
}

/**
 * The index of the last value up to `at`, or `at` if there is none. A line has no value where only other lines were measured.
 * @param {ArrayLike<number | null | undefined>} values @param {number} at
 */
function lastKnown(values, at) {
  for (let i = at; i >= 0; i--) if (typeof values[i] === 'number') return i
  return at
}

/** A curve that never changed lies in the middle. @param {uPlot} _ @param {number | null} low @param {number | null} high @returns {uPlot.Range.MinMax} */
function aroundValues(_, low, high) {
  if (low === null || high === null) return [0, 1]
  const room = low === high ? Math.abs(low) / 10 || 1 : 0
  return uPlot.rangeNum(low - room, high + room, 0.08, true)
}

/**
 * The first updates can lie far below -1, and would flatten all later ones. So the axis ends at -1, unless that would hide most values.
 * @param {uPlot} plot @param {number | null} low @returns {uPlot.Range.MinMax}
 */
function explainedRange({ data }, low) {
  const values = data.slice(1).flatMap((line) => Array.from(line).filter((value) => typeof value === 'number'))
  const isMostlyBelow = values.filter((value) => value < -1).length > values.length / 2
  return [Math.max(isMostlyBelow ? -Infinity : -1, Math.min(0, low ?? 0)), 1]
}

/** It makes no line, and is shown as a dot. @param {uPlot} plot @param {number} line */
function isOneValue({ data }, line) {
  return Array.from(data[line] ?? []).filter((value) => typeof value === 'number').length === 1
}

/** Marks of a logarithmic axis, five at most. @param {uPlot} _ @param {number} __ @param {number} low @param {number} high */
function powersOfTen(_, __, low, high) {
  const [first, last] = [Math.ceil(Math.log10(low)), Math.floor(Math.log10(high))]
  if (last <= first) return [low, high]
  const step = Math.ceil((last - first) / 4)
  return Array.from({ length: Math.floor((last - first) / step) + 1 }, (_, i) => 10 ** (last - i * step)).reverse()
}

/** A piece of a line or of a band, or a dot, to stand beside its name. @param {Omit<LineLook, 'label'>} line */
export function lineMark({ stroke, dash = 'solid', dots, part }) {
  const made = element('i', dots ? 'mark dots' : 'mark')
  made.style.borderTop = part ? `8px solid ${colour(stroke)}${BAND_ALPHA}` : `${dots ? 8 : 3}px ${dash} var(${stroke})`
  return made
}
