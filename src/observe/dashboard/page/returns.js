/** The returns of all peers, which are the picture of a swarm that learns: a line for each, this peer's the boldest. */
import { inOrder, peerLabel, peerLook } from './names.js'
import uPlot from './uplot.js'

/** @typedef {import('../history.ts').ReturnPoint} ReturnPoint */
/** @typedef {import('../recorder.ts').LinkedStatus} LinkedStatus */
/** @typedef {import('./plot.js').Axis} Axis */
/** @typedef {import('./plot.js').Line} Line */
/** @typedef {import('./plot.js').Table} Table */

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
  add({ peer, steps, returnMean, peers, wholeRun, stopped }, seconds) {
    this.#self = peer
    // The last return of a peer that has ended is not from now.
    const current = (wholeRun?.peers ?? []).filter(({ id, state }) => state === 'running' || !this.#points.has(id ?? ''))
    for (const one of [{ id: peer, steps, returnMean }, ...(stopped ? current : peers)]) {
      if (one.id === null || one.steps === null || one.returnMean === null) continue
      const points = this.#points.get(one.id) ?? []
      const [lastSeconds = -1, lastSteps] = points.at(-1) ?? []
      if (lastSteps === one.steps) continue
      // A status has no time of its own, and comes more often than the points that have one.
      if (seconds <= lastSeconds) points.pop()
      points.push([Math.max(seconds, lastSeconds), one.steps, one.returnMean])
      this.#points.set(one.id, points.length > MOST_POINTS ? points.filter((_, i) => i % 2 === 1) : points)
    }
  }

  /** @returns {Line[]} */
  lines() {
    return inOrder(this.#points.keys()).map((id) => ({ name: peerLabel(id), ...peerLook(id), width: id === this.#self ? 2.6 : 1.8 }))
  }

  /** @param {Axis} axis @param {(values: readonly (number | null)[]) => readonly (number | null)[]} smooth @returns {Table} */
  table(axis, smooth) {
    const x = axis === 'time' ? 0 : 1
    const tables = inOrder(this.#points.keys()).map((id) => {
      const points = [...(this.#points.get(id) ?? [])].sort((a, b) => a[x] - b[x])
      return /** @type {uPlot.AlignedData} */ (
        /** @type {unknown} */ ([points.map((point) => point[x]), smooth(points.map((point) => point[2]))])
      )
    })
    return /** @type {Table} */ (/** @type {unknown} */ (tables.length === 0 ? [[]] : uPlot.join(tables)))
  }
}
