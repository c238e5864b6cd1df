/** Records a simulated hyperparameter search as the first running peer sees it. Recording does not change the simulation's results. */
import type { SearchHistory } from '../observe/search/history.ts'
import { peerStatus } from '../peer/status.ts'
import type { SimulatedNode } from './node.ts'
import type { SimulationHooks } from './simulate.ts'

/** The hooks that update `history` after every round. Each peer is named by its index. */
export function followingSearch(history: SearchHistory): SimulationHooks {
  let nodes: readonly SimulatedNode[] = []
  const nameOf = (peer: string) => `node-${nodes.findIndex(({ id }) => id === peer)}`
  return {
    onSwarm(all) {
      nodes = all
    },
    onRound(_round, curves) {
      const node = nodes.find(({ peer }) => peer !== null)
      if (node === undefined) return
      const status = peerStatus(node.peer!, { network: node.network!, clock: node.clock }, 0)
      history.take(status, curves.virtualSeconds.at(-1)!, nameOf)
    },
  }
}
