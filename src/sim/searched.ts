/** Records a simulated hyperparameter search as the first running peer sees it. Recording does not change the simulation's results. */
import type { SearchHistory } from '../observe/search/history.ts'
import { peerStatus } from '../peer/status.ts'
import type { SimulatedNode } from './node.ts'
import type { SimulationHooks } from './simulate.ts'

/** Wraps `hooks` so that they also update `history` after every round. Each peer is named by its index. */
export function followingSearch(hooks: SimulationHooks, history: SearchHistory): SimulationHooks {
  let nodes: readonly SimulatedNode[] = []
  const nameOf = (peer: string) => `node-${nodes.findIndex(({ id }) => id === peer)}`
  return {
    ...hooks,
    onSwarm(all) {
      nodes = all
      hooks.onSwarm?.(all)
    },
    onRound(round, curves, replicas) {
      hooks.onRound?.(round, curves, replicas)
      const node = nodes.find(({ peer }) => peer !== null)
      if (node === undefined) return
      const status = peerStatus(node.peer!, { network: node.network!, clock: node.clock }, 0)
      history.take(status, curves.virtualSeconds.at(-1)!, nameOf)
    },
  }
}
