/** The returns of all peers, which are the picture of a swarm that learns: a line for each, this peer's the boldest. */

import { tableOf } from '../../charts/plot.js'
import { inOrder, peerLabel, peerLook } from './names.js'

/** @typedef {import('../history.ts').ReturnPoint} ReturnPoint */
/** @typedef {import('../recorder.ts').LinkedStatus} LinkedStatus */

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

  lines() {
    return inOrder(this.#points.keys()).map((id) => ({ label: peerLabel(id), ...peerLook(id), width: id === this.#self ? 2.6 : 1.8 }))
  }

  /** @type {import('./curves.js').Chart['table']} */
  table(axis, smooth) {
    const lines = inOrder(this.#points.keys()).map((id) => this.#points.get(id) ?? [])
    return tableOf(lines, axis, smooth)
  }
}
