/** One plot in a card of its own: what is asked, the lines, and beside each its value under the cursor, or the latest. */
import { byId, clock, colour, compact, short } from './format.js'
import uPlot from './uplot.js'

/** @typedef {'time' | 'steps'} Axis */
/** @typedef {readonly [number, number]} Range */
/**
 * `colour`: a variable of the style sheet, or a colour.
 * @typedef {{ name: string, colour: string, width?: number }} Line
 */
/**
 * `wide`: as wide as two others.
 * @typedef {{ title: string, unit: string, log?: boolean, wide?: boolean, lines: readonly Line[], show?: (value: number | null | undefined) => string }} Question
 */
/** x, and for each line its value there. @typedef {readonly [readonly number[], ...(readonly (number | null | undefined)[])[]]} Table */

/** Distances between two marks of the time axis, seconds. */
const TIME_STEPS = [1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 1_200, 1_800, 3_600, 7_200, 14_400, 43_200, 86_400]
/** A drag of fewer pixels is a click. */
const LEAST_DRAG = 5

export class Plot {
  #question
  #axis
  #zoom
  #card = element('div', 'curve')
  #host = element('div', 'plot')
  /** @type {HTMLElement[]} */
  #values = []
  /** @type {Table} */
  #table = [[]]
  /** @type {uPlot | null} */
  #plot = null

  /**
   * @param {Question} question
   * @param {Axis} axis
   * @param {(range: Range | null) => void} zoom is told the part of the axis that was dragged over; null: a double click
   */
  constructor(question, axis, zoom) {
    this.#question = question
    this.#axis = axis
    this.#zoom = zoom
    const { title, unit, lines, wide = false } = question
    const head = document.createElement('h3')
    const note = document.createElement('span')
    note.append(unit)
    head.append(title, note)
    this.#host.setAttribute('role', 'img')
    this.#host.setAttribute('aria-label', `${title}, ${unit}, over ${axis}; the values below are the latest`)
    const names = element('div', 'names')
    for (const { name, colour: stroke } of lines) {
      const entry = document.createElement('span')
      const mark = document.createElement('i')
      const value = document.createElement('b')
      mark.style.setProperty('--stroke', stroke.startsWith('--') ? `var(${stroke})` : stroke)
      entry.append(mark, `${name} `, value)
      names.append(entry)
      this.#values.push(value)
    }
    if (wide) this.#card.classList.add('wide')
    this.#card.append(head, this.#host, names)
    byId('curves').append(this.#card)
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

  fit() {
    const size = this.#size()
    if (this.#plot !== null && size.width !== this.#plot.width) this.#plot.setSize(size)
  }

  remove() {
    this.#plot?.destroy()
    this.#card.remove()
  }

  /** @param {number | null} at index of the point under the cursor; null: the latest */
  #tell(at) {
    const [x, ...series] = this.#table
    const { show = short } = this.#question
    for (const [i, value] of this.#values.entries()) {
      const text = show(valueAt(series[i] ?? [], at ?? x.length - 1))
      if (value.textContent !== text) value.textContent = text
    }
  }

  #size() {
    return { width: Math.max(120, this.#host.clientWidth), height: Math.max(80, this.#host.clientHeight) }
  }

  /** @returns {uPlot.Options} */
  #options() {
    const look = { stroke: colour('--muted'), grid: { stroke: colour('--line'), width: 1 }, ticks: { show: false }, font: '11px system-ui' }
    const time = this.#axis === 'time'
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
        setSelect: [(plot) => this.#dragged(plot)],
      },
      scales: { x: { time: false }, y: this.#question.log === true ? { distr: 3 } : { range: aroundValues } },
      axes: [
        {
          ...{ ...look, size: 26, space: 60 },
          ...(time ? { incrs: TIME_STEPS } : {}),
          values: (_, ticks) => ticks.map((tick) => (time ? clock(tick) : compact(tick))),
        },
        { ...look, size: 48, values: (_, ticks) => ticks.map((tick) => (tick === null ? '' : short(tick))) },
      ],
      series: [
        {},
        ...this.#question.lines.map(({ colour: stroke, width = 1.6 }) => ({
          ...{ stroke: stroke.startsWith('--') ? colour(stroke) : stroke, width },
          ...{ spanGaps: true, points: { show: false } },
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
  const room = low === high ? Math.max(1, Math.abs(low) / 10) : 0
  return uPlot.rangeNum(low - room, high + room, 0.08, true)
}

/** @param {string} tag @param {string} name */
function element(tag, name) {
  const made = document.createElement(tag)
  made.className = name
  return made
}
