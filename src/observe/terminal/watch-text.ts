/**
 * The screen of `status --watch`: a few lines about this peer, then a row for each other peer, with sparklines of the values seen so far.
 */
import type { PeerStatus } from '../events.ts'
import { compact, count, duration, mean, peerLabel, percent, shownSpeed, terminalSafe } from '../format.ts'
import { Sparkline } from './sparkline.ts'
import { candidateTable, stateOf, unlessSearch } from './status-text.ts'
import { table } from './table.ts'

const CURVE_WIDTH = 24
const PEER_CURVE_WIDTH = 12

export class Watch {
  readonly #returns = new Sparkline(CURVE_WIDTH)
  readonly #successes = new Sparkline(CURVE_WIDTH)
  readonly #distances = new Sparkline(CURVE_WIDTH)
  readonly #peers = new Map<string, Sparkline>()

  /** The screen for `status`, each line at most `columns` wide. */
  lines(status: PeerStatus, columns: number): string[] {
    if (status.returnMean !== null) this.#returns.add(status.returnMean)
    if (status.successRate !== undefined) this.#successes.add(status.successRate)
    if (status.consensusDistance) this.#distances.add(Math.log(status.consensusDistance))
    const alive = status.peers.filter((peer) => peer.state === 'alive').length
    const { swarm, successRate } = status
    const head = [
      `${terminalSafe(status.name)} with ${status.algorithm}, up ${duration(status.uptimeSeconds)}${status.paused ? ', paused' : ''}`,
      `return    ${mean(status.returnMean).padStart(8)}  ${this.#returns}`,
      ...(successRate === undefined ? [] : [`success   ${percent(successRate).padStart(8)}  ${this.#successes}`]),
      ...unlessSearch(status, `weights ${apartText(status.consensusDistance).padStart(10)}  ${this.#distances}`),
      `steps     ${compact(status.steps).padStart(8)}${rateOf(status)}  ${count(status.updates)} updates`,
      ...(swarm === undefined ? [] : [`swarm     ${compact(swarm.steps).padStart(8)}${rateOf(swarm)}`]),
      `peers     ${String(alive).padStart(8)}  alive of ${status.peers.length} known`,
    ]
    const tables = [candidateTable(status), status.peers.length === 0 ? [] : this.#table(status)]
    const lines = [...head, ...tables.flatMap((rows) => (rows.length === 0 ? [] : ['', ...rows]))]
    return lines.map((line) => line.slice(0, Math.max(0, columns)))
  }

  #table(status: PeerStatus): string[] {
    const { peers } = status
    const rows = peers.map((peer) => {
      const curve = this.#peers.get(peer.id) ?? new Sparkline(PEER_CURVE_WIDTH)
      this.#peers.set(peer.id, curve)
      if (peer.returnMean !== null) curve.add(peer.returnMean)
      const mixed = peer.mixedSecondsAgo === null ? '-' : `${peer.mixedSecondsAgo} s`
      return [
        peerLabel(peer),
        stateOf(peer),
        compact(peer.steps),
        mean(peer.returnMean),
        String(curve),
        ...unlessSearch(status, count(peer.mixes), mixed),
        count(peer.refused),
      ]
    })
    for (const id of this.#peers.keys()) if (!peers.some((peer) => peer.id === id)) this.#peers.delete(id)
    const right = [false, false, true, true, false, ...unlessSearch(status, true, true), true]
    return table([['PEER', 'STATE', 'STEPS', 'RETURN', '', ...unlessSearch(status, 'MIXES', 'LAST'), 'REFUSED'], ...rows], right)
  }
}

/** How far the peers' weights are apart, from their relative consensus distance. */
function apartText(distance: number | null): string {
  return distance === null ? '-' : `${Number((100 * distance).toPrecision(2))}% apart`
}

function rateOf(status: Pick<PeerStatus, 'stepsPerSecond' | 'steadyStepsPerSecond'>): string {
  const stepsPerSecond = shownSpeed(status)
  return stepsPerSecond === null ? '' : `  ${compact(stepsPerSecond)}/s`
}
