/** The returns of all peers, which are the picture of a swarm that learns: a line for each, this peer's the boldest. */
import { mean, peerLabel } from './format.js'
import uPlot from './uplot.js'

/** @typedef {import('../history.ts').ReturnPoint} ReturnPoint */
/** @typedef {import('../recorder.ts').LinkedStatus} LinkedStatus */
/** @typedef {import('./plot.js').Axis} Axis */
/** @typedef {import('./plot.js').Question} Question */
/** @typedef {import('./plot.js').Table} Table */

/** Colours that are told apart come by turning the colour wheel by this angle; this peer has the page's own colour. */
const GOLDEN_ANGLE = 137.5
/** With more peers than this a list of names would be longer than the plot is high. */
const MOST_NAMES = 24
/** Beyond, every second of a peer's points goes; a reload shows the daemon's. */
const MOST_POINTS = 1_000

export class Returns {
  #self = ''
  /** @type {Map<string, ReturnPoint[]>} */
  #points = new Map()

  /** @param {Record<string, ReturnPoint[]>} points */
  start(points) {
    this.#points = new Map(Object.entries(points))
  }

  /** @param {LinkedStatus} standing @param {number} seconds since the daemon began */
  add({ peer, steps, returnMean, peers }, seconds) {
    this.#self = peer
    for (const one of [{ id: peer, steps, returnMean }, ...peers]) {
      if (one.steps === null || one.returnMean === null) continue
      const points = this.#points.get(one.id) ?? []
      if (points.at(-1)?.[1] === one.steps) continue
      points.push([seconds, one.steps, one.returnMean])
      this.#points.set(one.id, points.length > MOST_POINTS ? points.filter((_, i) => i % 2 === 1) : points)
    }
  }

  /** This peer first. */
  get #ids() {
    return [...this.#points.keys()].sort((a, b) => Number(b === this.#self) - Number(a === this.#self) || (a < b ? -1 : 1))
  }

  /** @returns {Question} */
  question() {
    const ids = this.#ids
    const named = ids.length <= MOST_NAMES
    return {
      title: 'Returns of all peers',
      unit: ids.length > 1 ? `${ids.length} peers` : 'no other peers yet',
      wide: true,
      lines: ids.map((id, i) => ({
        name: id === this.#self ? 'this peer' : named ? peerLabel(id) : '',
        colour: id === this.#self ? '--accent' : `hsl(${(i * GOLDEN_ANGLE) % 360} 55% 52%)`,
        width: id === this.#self ? 2.6 : 1.3,
      })),
      show: named ? mean : () => '',
    }
  }

  /** @param {Axis} axis @param {(values: readonly (number | null)[]) => readonly (number | null)[]} smooth @returns {Table} */
  table(axis, smooth) {
    const x = axis === 'time' ? 0 : 1
    const tables = this.#ids.map((id) => {
      const points = [...(this.#points.get(id) ?? [])].sort((a, b) => a[x] - b[x])
      return /** @type {uPlot.AlignedData} */ (
        /** @type {unknown} */ ([points.map((point) => point[x]), smooth(points.map((point) => point[2]))])
      )
    })
    return /** @type {Table} */ (/** @type {unknown} */ (tables.length === 0 ? [[]] : uPlot.join(tables)))
  }
}
