/**
 * Any graph as a partner rule: peers average along its edges only. A manifest names it by its edges, as `graph:0-1 1-2 2-0`, whose numbers are ranks in
 * the sorted view. Each round takes a matching of the graph that all peers with one view and one epoch draw alike. Peers that the graph does not name
 * average with any peer.
 */
import type { PeerId } from '../../ports/network.ts'
import { seededRandom } from '../../util/random.ts'
import { type Graph, readGraph } from './graph-text.ts'

/** What strategies call the rule that they go by. */
export const GRAPH_RULE = 'graph:FILE'

const PREFIX = 'graph:'

export function isGraph(rule: unknown): rule is string {
  return typeof rule === 'string' && rule.startsWith(PREFIX)
}

/** The graph of such a rule; null where it is none, or one that `readGraph` refuses. */
export function graphNamed(rule: string): Graph | null {
  if (!isGraph(rule)) return null
  const read = readGraph(rule.slice(PREFIX.length).replaceAll(' ', '\n'))
  return 'fault' in read ? null : read.graph
}

export function nameOfGraph({ edges }: Graph): string {
  return `${PREFIX}${edges.map(([one, other]) => `${one}-${other}`).join(' ')}`
}

/** The peers of `view` with which `self` may average, itself not among them. */
export function graphNeighbours({ peers, edges }: Graph, view: readonly PeerId[], self: PeerId): readonly PeerId[] {
  const rank = view.indexOf(self)
  if (rank < 0 || rank >= peers) return view.filter((id) => id !== self)
  const ranks = edges.flatMap(([one, other]) => (one === rank ? other : other === rank ? one : []))
  return ranks.flatMap((neighbour) => view[neighbour] ?? [])
}

/** The partner of `self` in the matching of this epoch: edges in a drawn order, each taken whose peers are both there and free; null: none. */
export function matchedAlong(
  { edges }: Graph,
  { view, run, epoch, self }: { readonly view: readonly PeerId[]; readonly run: string; readonly epoch: number; readonly self: PeerId },
): PeerId | null {
  const random = seededRandom('graph', run, epoch)
  const rank = view.indexOf(self)
  const order = edges.map((edge) => ({ edge, place: random.uniform() })).sort((a, b) => a.place - b.place)
  const taken = new Set<number>()
  for (const {
    edge: [one, other],
  } of order) {
    if (other >= view.length || taken.has(one) || taken.has(other)) continue
    if (one === rank || other === rank) return view[one === rank ? other : one]!
    taken.add(one).add(other)
  }
  return null
}
