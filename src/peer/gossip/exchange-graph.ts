/**
 * Computes the edges of the dashboard's graph of which peers exchange parameters or gradients. A peer observes only its own exchanges, and
 * infers those between other peers from the run's strategy and partner rule.
 */
import { graphNamed, graphNeighbours } from '../../average/partners/graph.ts'
import { ringNeighbours } from '../../average/partners.ts'
import type { Link } from '../../observe/dashboard/source.ts'
import type { PeerStatus } from '../../observe/events.ts'

/** In a swarm larger than this, only this peer's edges are drawn, because the edges between all peers would clutter the graph. */
const MOST_PEERS = 16

/** `partner` is the manifest's partner rule or, with the strategy `server`, the server's peer id. */
export function exchangesOf({ peer: self, peers, strategy, observing }: PeerStatus, partner: string): Link[] {
  const present = peers.filter(({ state, observing, relayed }) => state === 'alive' && !observing && !relayed)
  // `mixes` counts the averaging steps with a peer. A `muted` peer is ignored because it sent invalid messages.
  const own = present.filter(({ mixes, muted }) => mixes > 0 && !muted).map(({ id }) => ({ a: self, b: id }))
  if (strategy === 'none' || present.length >= MOST_PEERS) return own
  const others = present.map(({ id }) => id)
  const view = (observing ? [...others] : [self, ...others]).sort()
  const graph = graphNamed(partner)
  const partnersOf = (id: string): readonly string[] => {
    if (strategy === 'server') return id === partner ? view : [partner]
    if (graph !== null) return graphNeighbours(graph, view, id)
    return partner === 'ring' ? ringNeighbours(view, id) : view
  }
  return [...own, ...others.flatMap((a) => partnersOf(a).flatMap((b) => (a < b && others.includes(b) ? { a, b } : [])))]
}
