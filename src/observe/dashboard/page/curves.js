/**
 * The live plots: one for each question, over time or over steps, smoothed and zoomed together. Drawn at most ten times a second.
 */
import { byId, mean } from './format.js'
import { Plot } from './plot.js'
import { Returns } from './returns.js'

/** @typedef {import('../history.ts').Point} Point */
/** @typedef {import('../history.ts').ReturnPoint} ReturnPoint */
/** @typedef {import('../recorder.ts').LinkedStatus} LinkedStatus */
/** @typedef {import('./plot.js').Axis} Axis */
/** @typedef {import('./plot.js').Range} Range */
/** @typedef {import('./plot.js').Table} Table */
/** What a line shows at a point, given the one before. @typedef {(point: Point, before: Point | undefined) => number | null | undefined} Of */
/** @typedef {Omit<import('./plot.js').Question, 'lines'> & { lines: readonly { name: string, of: Of }[] }} Question */

const LOSSES = ['train/loss', 'train/policy_loss', 'train/policy_gradient_loss', 'train/value_loss', 'train/entropy_loss', 'train/td_error']
const COLOURS = ['--curve-1', '--curve-2', '--curve-3', '--curve-4', '--curve-5']
const DRAW_MS = 100
/** Beyond, every second of the older points goes; a reload shows the daemon's. */
const MOST_POINTS = 4_000

const axisChoice = /** @type {HTMLSelectElement} */ (byId('curves-axis'))
const smoothing = /** @type {HTMLInputElement} */ (byId('curves-smoothing'))
const whole = /** @type {HTMLButtonElement} */ (byId('curves-whole'))

/** @param {readonly string[]} losses @returns {Question[]} */
function questions(losses) {
  const one = (/** @type {Of} */ of) => [{ name: '', of }]
  return [
    { title: 'Mean return', unit: 'last 100 episodes', lines: one((point) => point.returnMean), show: mean },
    { title: 'Steps per second', unit: 'of this peer', lines: one((point) => point.stepsPerSecond) },
    { title: 'Consensus distance', unit: 'relative to the norm', log: true, lines: one((point) => point.consensusDistance) },
    { title: 'Staleness of averaged snapshots', unit: 'updates', lines: one((point) => point.staleness) },
    {
      title: 'Losses',
      unit: 'of the last update',
      lines: losses.map((name) => ({
        name: name.replace('train/', '').replaceAll('_', ' '),
        of: (/** @type {Point} */ point) => point.statistics[name],
      })),
    },
    {
      title: 'Network',
      unit: 'bytes per second',
      lines: [
        { name: 'received', of: (point, before) => rate(point, before, 'bytesIn') },
        { name: 'sent', of: (point, before) => rate(point, before, 'bytesOut') },
      ],
    },
  ]
}

/** @param {Point} point @param {Point | undefined} before @param {'bytesIn' | 'bytesOut'} what */
function rate(point, before, what) {
  if (before === undefined || point.seconds <= before.seconds) return null
  return (point[what] - before[what]) / (point.seconds - before.seconds)
}

export class Curves {
  /** @type {Point[]} */
  #points = []
  #returns = new Returns()
  /** @type {Range | null} */
  #range = null
  /** Each plot with what it shows; null: nothing new. @type {{ plot: Plot, table: () => Table | null }[]} */
  #plots = []
  /** Whether a peer has told a return since they were drawn, or they are to be drawn otherwise: with many peers that is the dearest plot. */
  #returnsDue = true
  /** Names of all lines: other ones need other plots. */
  #lines = ''
  #due = 0

  constructor() {
    matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => this.#rebuild())
    axisChoice.addEventListener('change', () => {
      this.#range = null
      this.#rebuild()
    })
    smoothing.addEventListener('input', () => this.#zoom(this.#range))
    whole.addEventListener('click', () => this.#zoom(null))
    new ResizeObserver(() => {
      for (const { plot } of this.#plots) plot.fit()
    }).observe(byId('curves'))
  }

  /** @param {Point[]} points @param {Record<string, ReturnPoint[]>} returns */
  start(points, returns) {
    this.#points = points
    this.#returns.start(returns)
    this.#rebuild()
  }

  /** @param {Point[]} points */
  add(points) {
    this.#points.push(...points)
    if (this.#points.length > MOST_POINTS) this.#points = this.#points.filter((_, i) => i % 2 === 0 || i > MOST_POINTS - 1_000)
    this.#later()
  }

  /** @param {LinkedStatus} standing */
  show(standing) {
    const last = this.#points.at(-1)
    if (last === undefined) return
    this.#returns.add(standing, last.seconds)
    this.#returnsDue = true
    this.#later()
  }

  get #axis() {
    return /** @type {Axis} */ (axisChoice.value)
  }

  /** @param {Range | null} range */
  #zoom(range) {
    this.#range = range
    this.#returnsDue = true
    this.#later()
  }

  #later() {
    if (this.#due === 0) this.#due = window.setTimeout(() => this.#draw(), DRAW_MS)
  }

  #draw() {
    this.#due = 0
    whole.disabled = this.#range === null
    if (this.#names() !== this.#lines) return this.#rebuild()
    for (const { plot, table } of this.#plots) {
      const shown = table()
      if (shown !== null) plot.draw(shown, this.#range)
    }
    this.#returnsDue = false
  }

  #losses() {
    const last = this.#points.at(-1)
    return last === undefined ? [] : LOSSES.filter((name) => name in last.statistics)
  }

  #names() {
    return [...this.#losses(), ...this.#returns.question().lines.map(({ name }) => name)].join()
  }

  #rebuild() {
    for (const { plot } of this.#plots) plot.remove()
    this.#lines = this.#names()
    this.#returnsDue = true
    const plot = (/** @type {import('./plot.js').Question} */ question) => new Plot(question, this.#axis, (range) => this.#zoom(range))
    this.#plots = [
      { plot: plot(this.#returns.question()), table: () => (this.#returnsDue ? this.#returns.table(this.#axis, smooth) : null) },
      ...questions(this.#losses()).map(({ lines, ...question }) => ({
        plot: plot({ ...question, lines: lines.map(({ name }, i) => ({ name, colour: COLOURS[i % COLOURS.length] ?? '' })) }),
        table: () => this.#table(lines, question.log === true),
      })),
    ]
    // Only now is it known how wide each one is.
    this.#draw()
  }

  /** @param {Question['lines']} lines @param {boolean} log @returns {Table} */
  #table(lines, log) {
    const time = this.#axis === 'time'
    const points = time ? this.#points : this.#points.filter(({ steps }, i) => steps !== this.#points[i - 1]?.steps)
    const series = lines.map(({ of }) =>
      points.map((point, i) => {
        const value = of(point, points[i - 1])
        return value === undefined || value === null || (log && value <= 0) ? null : value
      }),
    )
    return [points.map((point) => (time ? point.seconds : point.steps)), ...series.map(smooth)]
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
