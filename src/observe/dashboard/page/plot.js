/** One plot: its lines, and for each the value under the cursor, or the latest. */
import { drawMarks, gapsOf } from './absences.js'
import { clock, colour, element, mark, percent, short, write } from './format.js'
import uPlot from './uplot.js'

/** @typedef {'time' | 'steps'} Axis */
/** @typedef {readonly [number, number]} Range */
/**
 * `colour`: a variable of the style sheet. A plot's only line needs no name. `stepped`: a value holds until the next.
 * @typedef {{ name: string, colour: string, dash?: keyof typeof DASHES, width?: number, stepped?: boolean }} Line
 */
/** @typedef {{ title: string, scale: keyof typeof SCALES, lines: readonly Line[], show?: (value: number | null | undefined) => string, marks?: () => readonly import('./absences.js').Mark[] }} Question */
/** x, and for each line its value there. @typedef {readonly [readonly number[], ...(readonly (number | null | undefined)[])[]]} Table */

/** Distances between two marks of the time axis, seconds. */
const TIME_STEPS = [1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 1_200, 1_800, 3_600, 7_200, 14_400, 43_200, 86_400]
/** A drag of fewer pixels is a click. */
const LEAST_DRAG = 5

/** More names may need scrolling, for which the keyboard must reach them. */
const MOST_NAMES_IN_VIEW = 3
/** Pixels of a digit on an axis, and around the longest mark. */
const DIGIT_PIXELS = 7
const MARK_MARGIN_PIXELS = 12
/** Pixels drawn and left out, by the name of the same border style. */
const DASHES = { solid: [], dashed: [7, 4], dotted: [2, 3] }

/** @satisfies {Record<string, uPlot.Scale>} */
const SCALES = {
  linear: { range: aroundValues },
  log: { distr: 3 },
  share: { range: (_, low, high) => [Math.min(0, low ?? 0), Math.max(1, high ?? 1)] },
  // The first updates can lie far below -1, and would flatten all later ones.
  explained: { range: (_, low, high) => [(high ?? 0) < -1 ? (low ?? 0) : Math.max(-1, Math.min(0, low ?? 0)), 1] },
}

export class Plot {
  #question
  #axis
  #zoom
  #host = element('div', 'plot')
  #resizing = new ResizeObserver(() => this.#plot?.setSize(this.#size()))
  /** @type {HTMLElement[]} */
  #values = []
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
    const { title, lines } = question
    this.#host.setAttribute('role', 'img')
    this.#host.setAttribute('aria-label', `${title}, over ${axis}; the latest values follow`)
    const names = element('div', lines[0]?.name === '' ? 'latest' : 'names')
    if (lines.length > MOST_NAMES_IN_VIEW) names.tabIndex = 0
    for (const line of lines) {
      const [entry, value] = [element('span'), element('b')]
      if (line.name !== '') entry.append(lineMark(line), `${line.name} `)
      entry.append(value)
      names.append(entry)
      this.#values.push(value)
    }
    parent.append(this.#host, names)
    this.#resizing.observe(this.#host)
  }

  /** @param {Table} table @param {Range | null} range the part of the axis that is shown; null: all of it */
  draw(table, range) {
    this.#table = table
    const data = /** @type {uPlot.AlignedData} */ (/** @type {unknown} */ (table))
    if (this.#plot === null) this.#plot = new uPlot(this.#options(), data, this.#host)
    else this.#plot.setData(data, range === null)
    if (range !== null) this.#plot.setScale('x', { min: range[0], max: range[1] })
    this.#tell(this.#plot.cursor.idx ?? null)
  }

  destroy() {
    this.#resizing.disconnect()
    this.#plot?.destroy()
  }

  /** @param {number | null} at index of the point under the cursor; null: the latest */
  #tell(at) {
    const [x, ...series] = this.#table
    const { show = short } = this.#question
    for (const [i, value] of this.#values.entries()) write(value, show(valueAt(series[i] ?? [], at ?? x.length - 1)))
  }

  #size() {
    return { width: Math.max(120, this.#host.clientWidth), height: Math.max(80, this.#host.clientHeight) }
  }

  /** @returns {uPlot.Options} */
  #options() {
    const look = { stroke: colour('--muted'), grid: { stroke: colour('--line'), width: 1 }, ticks: { show: false }, font: '11px system-ui' }
    const time = this.#axis === 'time'
    const { scale, lines, marks } = this.#question
    return {
      ...this.#size(),
      legend: { show: false },
      cursor: {
        y: false,
        points: { size: 6 },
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
        draw: [(plot) => time && marks && drawMarks(plot, marks())],
        setSelect: [(plot) => this.#dragged(plot)],
      },
      padding: [8, 14, 0, 0],
      scales: { x: { time: false }, y: SCALES[scale] },
      axes: [
        {
          ...{ ...look, size: 24, space: 60 },
          ...(time ? { incrs: TIME_STEPS } : {}),
          values: (_, ticks) => ticks.map(time ? clock : mark),
        },
        {
          ...{ ...look, space: 24 },
          ...(scale === 'log' ? { splits: powersOfTen, filter: (_, ticks) => ticks } : {}),
          size: (_, marks) => MARK_MARGIN_PIXELS + DIGIT_PIXELS * Math.max(3, ...(marks ?? []).map((text) => text.length)),
          values: (_, ticks) => ticks.map(scale === 'share' ? percent : mark),
        },
      ],
      series: [
        {},
        ...lines.map(({ colour: name, dash = 'solid', width = 1.8, stepped }) => ({
          ...(stepped && uPlot.paths.stepped && { paths: uPlot.paths.stepped({ align: 1 }) }),
          ...{ stroke: colour(name), width, dash: DASHES[dash].map((pixels) => pixels * devicePixelRatio) },
          ...(time && !stepped ? { gaps: gapsOf } : { spanGaps: true }),
          points: { show: isOneValue, fill: colour(name) },
        })),
      ],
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

/** Lines have gaps where they were measured at other moments: there the value before counts. @param {readonly (number | null | undefined)[]} values @param {number} at */
function valueAt(values, at) {
  for (let i = at; i >= 0; i--) if (values[i] !== null && values[i] !== undefined) return values[i]
  return null
}

/** A curve that never changed lies in the middle. @param {uPlot} _ @param {number | null} low @param {number | null} high @returns {uPlot.Range.MinMax} */
function aroundValues(_, low, high) {
  if (low === null || high === null) return [0, 1]
  const room = low === high ? Math.abs(low) / 10 || 1 : 0
  return uPlot.rangeNum(low - room, high + room, 0.08, true)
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

/** A piece of a line, to stand beside its name. @param {Pick<Line, 'colour' | 'dash'>} line */
export function lineMark({ colour: name, dash = 'solid' }) {
  const made = element('i', 'mark')
  made.style.borderTop = `3px ${dash} var(${name})`
  return made
}
