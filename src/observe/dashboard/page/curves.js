/**
 * The live charts: returns and success rate at the top, and a small one for each panel that has a value. All are over time or over steps, smoothed
 * and zoomed together, and drawn at most ten times a second.
 */
import { byId, element } from '../../charts/elements.js'
import { ownStyle } from '../../charts/lines.js'
import { card, Plot, tableOf } from '../../charts/plot.js'
import { EVALUATION, infoPanels, LARGE, SPEED, SUCCESS_RATE, TRAINING } from '../../charts/titles.js'
import { peerLabel, peerLook } from './names.js'
import { Returns } from './returns.js'

/** @typedef {import('../history.ts').Point} Point */
/** @typedef {import('../history.ts').ReturnPoint} ReturnPoint */
/** @typedef {import('../recorder.ts').LinkedStatus} LinkedStatus */
/** @typedef {import('../../charts/titles.js').Of} Of */
/** @typedef {import('../../charts/titles.js').Panel} Panel */
/** @typedef {import('../../charts/chart.ts').Caption} Caption */
/** @typedef {import('../../charts/chart.ts').Axis} Axis */
/** @typedef {import('../../charts/plot.js').Question} Question */
/** @typedef {import('../../charts/plot.js').Range} Range */
/** @typedef {import('../../charts/plot.js').Table} Table */
/** `place`: the id of the element that it goes into. `caption`: only where that place has none. @typedef {{ place: string, question: Question, table: (axis: Axis, smoothed: typeof smooth) => Table, caption?: Caption }} Chart */

const PLACES = ['returns', 'evaluation', 'success', 'training', 'info', 'speed']
const DRAW_MS = 100
/** Beyond, every second of the older points goes; a reload shows the daemon's. */
const MOST_POINTS = 4_000
const MOST_MARKS = 200

const axisChoice = /** @type {HTMLSelectElement} */ (byId('curves-axis'))
const smoothing = /** @type {HTMLInputElement} */ (byId('curves-smoothing'))
const whole = /** @type {HTMLButtonElement} */ (byId('curves-whole'))

export class Curves {
  /** @type {Point[]} */
  #points = []
  #returns = new Returns()
  /** @type {import('../../charts/absences.js').Mark[]} */
  #marks = []
  #self = ''
  #inEvalEnv = false
  /** @type {readonly Chart[]} */
  #search = []
  /** @type {Range | null} */
  #range = null
  /** By place: what its charts ask, as text, and their plots. Other questions need other plots. @type {Map<string, { asked: string, plots: Plot[] }>} */
  #built = new Map()
  /** Places with something new to draw. @type {Set<string>} */
  #stale = new Set()
  #due = 0

  constructor() {
    matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => this.#rebuild())
    axisChoice.addEventListener('change', () => {
      this.#range = null
      this.#rebuild()
    })
    smoothing.addEventListener('input', () => this.#later(this.#places))
    whole.addEventListener('click', () => this.#zoom(null))
  }

  /** @param {Point[]} points @param {Record<string, ReturnPoint[]>} returns @param {string} self this peer's id */
  start(points, returns, self) {
    this.#points = points
    this.#returns.start(returns)
    this.#self = self
    this.#rebuild()
  }

  /** @param {Point[]} points */
  add(points) {
    this.#points.push(...points)
    if (this.#points.length > MOST_POINTS) this.#points = this.#points.filter((_, i) => i % 2 === 0 || i > MOST_POINTS - 1_000)
    // With many peers the returns are the dearest chart, and points add nothing to it.
    this.#later(PLACES.filter((place) => place !== 'returns'))
  }

  /** @param {LinkedStatus} standing */
  show(standing) {
    if (standing.summary?.inEvalEnv && !this.#inEvalEnv) {
      this.#inEvalEnv = true
      this.#later(PLACES)
    }
    const last = this.#points.at(-1)
    if (last === undefined) return
    // In tenths of a second, like the daemon's.
    this.#returns.add(standing, Math.round(10 * last.seconds) / 10)
    this.#later(['returns'])
  }

  /** Marks where peers came and left. @param {readonly import('../history.ts').TimedEvent[]} events */
  mark(events) {
    for (const { event, seconds } of events)
      if (event.event === 'peer' && event.state !== 'connecting' && !event.notJoined)
        this.#marks.push({ seconds, stroke: peerLook(event.id).stroke, hasCome: event.state === 'alive' })
    this.#marks = this.#marks.slice(-MOST_MARKS)
  }

  /** The last value of a statistic. @param {string} key */
  latest(key) {
    return this.#points.findLast(({ statistics }) => key in statistics)?.statistics[key]
  }

  /** Charts of a search, in places that its panel has made. @param {readonly Chart[]} charts */
  showSearch(charts) {
    this.#search = charts
    this.#later(charts.map(({ place }) => place))
  }

  get #places() {
    return [...PLACES, ...this.#search.map(({ place }) => place)]
  }

  get #axis() {
    return /** @type {Axis} */ (axisChoice.value)
  }

  /** @param {Range | null} range */
  #zoom(range) {
    this.#range = range
    this.#later(this.#places)
  }

  /** @param {readonly string[]} places */
  #later(places) {
    for (const place of places) this.#stale.add(place)
    if (this.#due === 0) this.#due = window.setTimeout(() => this.#draw(), DRAW_MS)
  }

  #rebuild() {
    for (const built of this.#built.values()) built.asked = ''
    this.#stale = new Set(this.#places)
    this.#draw()
  }

  #draw() {
    clearTimeout(this.#due)
    this.#due = 0
    whole.disabled = this.#range === null
    const all = this.#charts()
    for (const place of this.#stale) {
      const charts = all.filter((chart) => chart.place === place)
      const plots = this.#plotsOf(place, charts)
      for (const [i, { table }] of charts.entries()) plots[i]?.draw(table(this.#axis, smooth), this.#range)
    }
    this.#stale.clear()
  }

  /** Only those that have something to show. @returns {Chart[]} */
  #charts() {
    const statistics = this.#points.findLast((point) => Object.keys(point.statistics).length > 0)?.statistics ?? {}
    const peers = this.#returns.lines()
    /** @type {Chart} */
    const returns = {
      place: 'returns',
      question: { ...LARGE.returns, lines: peers, marks: () => this.#marks },
      table: (axis, smoothed) => this.#returns.table(axis, smoothed),
    }
    const own = [{ label: peerLabel(this.#self), ...peerLook(this.#self) }]
    /** @type {Chart} */
    const success = {
      place: 'success',
      question: { ...LARGE.success, lines: own },
      table: () => this.#table([(point) => point.statistics?.[SUCCESS_RATE]]),
    }
    const both = ['evaluation', 'training'].map((label, i) => ({ label, ...ownStyle(i) }))
    /** @type {Chart} */
    const evaluation = {
      place: 'evaluation',
      question: { ...LARGE.evaluation, lines: both },
      table: () => this.#table([(point) => point.statistics?.[EVALUATION], (point) => point.returnMean]),
    }
    return [
      ...this.#search,
      ...(peers.length > 0 ? [returns] : []),
      ...(SUCCESS_RATE in statistics ? [success] : []),
      ...(this.#inEvalEnv && EVALUATION in statistics ? [evaluation] : []),
      ...this.#small('training', this.#inEvalEnv ? TRAINING.filter(({ key }) => key !== EVALUATION) : TRAINING),
      ...this.#small('info', infoPanels(Object.keys(statistics))),
      ...this.#small('speed', SPEED, (value) => value > 0),
    ]
  }

  /** @param {string} place @param {readonly Panel[]} panels @param {(value: number) => boolean} [isNews] @returns {Chart[]} */
  #small(place, panels, isNews = Number.isFinite) {
    return panels.flatMap((panel) => {
      const sources = panel.lines.map(({ of }) => of)
      if (!this.#points.some((point, i) => sources.some((of) => isNews(of(point, this.#points[i - 1]) ?? Number.NaN)))) return []
      const lines = panel.lines.map(({ label }, i) => ({ label, ...ownStyle(i) }))
      return [{ place, caption: panel, question: { ...panel, lines }, table: () => this.#table(sources) }]
    })
  }

  /** The style sheet hides what surrounds an empty place. @param {string} place @param {readonly Chart[]} charts */
  #plotsOf(place, charts) {
    const asked = JSON.stringify(charts.map(({ question }) => question))
    const built = this.#built.get(place)
    if (built?.asked === asked) return built.plots
    for (const plot of built?.plots ?? []) plot.destroy()
    const cards = charts.map(({ caption }) => (caption === undefined ? element('div') : card(caption)))
    byId(place).replaceChildren(...cards)
    const plots = charts.map(({ question }, i) => new Plot(cards[i] ?? byId(place), question, this.#axis, (range) => this.#zoom(range)))
    this.#built.set(place, { asked, plots })
    return plots
  }

  /** @param {readonly Of[]} sources @returns {Table} */
  #table(sources) {
    const lines = sources.map((of) =>
      this.#points.flatMap((point, i) => {
        const value = of(point, this.#points[i - 1])
        return typeof value === 'number' && Number.isFinite(value) ? [/** @type {const} */ ([point.seconds, point.steps, value])] : []
      }),
    )
    return tableOf(lines, this.#axis, smooth)
  }
}

/** An exponential mean over what came before, with as much weight at the start as later; 0 leaves the values as they are. @param {readonly (number | null)[]} values */
function smooth(values) {
  const keep = Number(smoothing.value)
  if (keep === 0) return values
  let [sum, weight] = [0, 0]
  return values.map((value) => {
    if (value === null) return null
    sum = keep * sum + (1 - keep) * value
    weight = keep * weight + (1 - keep)
    return sum / weight
  })
}
