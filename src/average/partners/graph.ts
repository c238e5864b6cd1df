/**
 * An arbitrary graph as a partner rule: peers average only along its edges. A manifest stores the graph as a list of edges, such as
 * `graph:0-1 1-2 2-0`, in which the numbers are ranks in the sorted list of known peers (the view). Each round uses a random matching of
 * the graph, which is the same for all peers with the same view and round number (epoch). A peer whose rank is not in the graph averages
 * with any peer.
 */
import type { PeerId } from '../../ports/network.ts'
import { seededRandom } from '../../util/random.ts'
import { type Graph, readEdges } from './graph-text.ts'

/** The name that stands for any graph in a strategy's list of supported partner rules. */
export const GRAPH_RULE = 'graph:FILE'

const PREFIX = 'graph:'

/** The inputs of a partner rule. Peers with the same `view`, `run` and `epoch` (round number) compute the same pairs. */
export interface RoundView {
  readonly self: PeerId
  /** The known peers, including `self`, sorted and without duplicates. */
  readonly view: readonly PeerId[]
  /** Run id. */
  readonly run: string
  readonly epoch: number
}

export function isGraph(rule: unknown): rule is string {
  return typeof rule === 'string' && rule.startsWith(PREFIX)
}

/** Parses a rule of the form `graph:0-1 1-2`. Returns null if the rule is not a graph, or if `readEdges` rejects it. */
export function graphNamed(rule: string): Graph | null {
  if (!isGraph(rule)) return null
  const read = readEdges(rule.slice(PREFIX.length))
  return 'fault' in read ? null : read.graph
}

export function nameOfGraph({ edges }: Graph): string {
  return `${PREFIX}${edges.map(([one, other]) => `${one}-${other}`).join(' ')}`
}

/** The other peers in `view` that `self` may average with. */
export function graphNeighbours({ peers, edges }: Graph, view: readonly PeerId[], self: PeerId): readonly PeerId[] {
  const rank = view.indexOf(self)
  if (rank < 0 || rank >= peers) return view.filter((id) => id !== self)
  const ranks = edges.flatMap(([one, other]) => (one === rank ? other : other === rank ? one : []))
  return ranks.flatMap((neighbour) => view[neighbour] ?? [])
}

/**
 * The partner of `self` in this epoch's matching, or null if it has none. The matching visits the edges in a seeded random order, and takes
 * each edge whose two peers are present and still unmatched.
 */
export function matchedAlong({ edges }: Graph, { view, run, epoch, self }: RoundView): PeerId | null {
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
