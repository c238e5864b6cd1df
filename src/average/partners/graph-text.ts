/**
 * Parses a partner graph from text. `#` begins a comment. There are two forms:
 *   adjacency list   each line has a peer and its neighbours: `0 1`, `0-1`, `0 1 2` or `0: 1 2`
 *   weighted edges   each line has an edge and its weight, as networkx writes them: `0 1 3`, `0 1 0.5` or `0 1 {'weight': 3}`
 * A line of three integers fits both forms. The form that makes sense for the whole file is used, and the file is rejected if both do.
 */
import { MAX_GRAPH_EDGES } from '../limits.ts'

export interface Graph {
  /** The number of peers in the graph. They are numbered from 0 to `peers` - 1. */
  readonly peers: number
  readonly edges: readonly (readonly [number, number])[]
}

/** `weighted` is set if the text has edge weights, which are ignored. `fault` is a clause to be inserted into an error message. */
export type ReadGraph = { readonly graph: Graph; readonly weighted?: true } | { readonly fault: string }

interface Line {
  /** The line number, starting at 1. */
  readonly number: number
  readonly text: string
}

/** Matches two peers followed by a weight or by a networkx attribute dictionary. */
const WEIGHTED_EDGE = /^(\d+)[\s,;]+(\d+)[\s,;]+(-?(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?|\{.*\})$/i

/** Matches the header line of an edge list written by pandas or Gephi. */
const HEADER = /^(?:source|from)[\s,;]+(?:target|to)([\s,;]+weight)?$/i

export function readGraph(text: string): ReadGraph {
  const all = text.split('\n').map((line, i) => ({ number: i + 1, text: line.replace(/#.*$/, '').trim() }))
  const written = all.filter((line) => line.text !== '')
  const header = HEADER.exec(written[0]?.text ?? '')
  const lines = header === null ? written : written.slice(1)
  const weights = lines.map((line) => WEIGHTED_EDGE.exec(line.text)?.[3])
  const weighted = (): ReadGraph => {
    const read = graphOf(lines.map((line) => ({ ...line, text: line.text.replace(WEIGHTED_EDGE, '$1 $2') })))
    return 'fault' in read || weights.every((weight) => weight === undefined || weight === '{}') ? read : { ...read, weighted: true }
  }
  if (header?.[1] !== undefined || weights.some((weight) => weight !== undefined && !/^\d+$/.test(weight))) return weighted()
  return lines.length === 0 || weights.includes(undefined) ? graphOf(lines) : eitherForm(lines, graphOf(lines), weighted())
}

/** Chooses between the two readings of a file in which every line has three integers. */
function eitherForm(lines: readonly Line[], neighbours: ReadGraph, weighted: ReadGraph): ReadGraph {
  if ('fault' in neighbours)
    return 'fault' in weighted ? { fault: `${weighted.fault} (with the third numbers taken for weights)` } : weighted
  // A weighted edge list would not repeat an edge.
  if ('fault' in weighted || weighted.graph.edges.length < lines.length) return neighbours
  // An adjacency list has one line per peer, and lists every edge either at both of its ends or at only one.
  const isOneLineEach = new Set(lines.map(({ text }) => Number.parseInt(text, 10))).size === lines.length
  const { length } = neighbours.graph.edges
  if (isOneLineEach && length === lines.length) return neighbours
  if (length < 2 * lines.length) return weighted
  const [from, to, third] = lines[0]!.text.split(/[\s,;]+/)
  return {
    fault: `its third numbers can be weights (${counted(lines.length, 'edge')}) or neighbours (${counted(length, 'edge')}); leave weights out, as in "${from} ${to}", or write neighbours after a colon, as in "${from}: ${to} ${third}"`,
  }
}

function graphOf(lines: readonly Line[]): ReadGraph {
  const edges = new Map<string, readonly [number, number]>()
  for (const { number, text } of lines) {
    const numbers = text.split(/[\s,;:-]+/).filter((word) => word !== '')
    const wrong = numbers.find((word) => !/^\d{1,4}$/.test(word))
    if (wrong !== undefined) return { fault: `line ${number} has "${wrong.slice(0, 20)}", which is no number of a peer` }
    const [from = 0, ...others] = numbers.map(Number)
    for (const to of others) {
      if (to === from) return { fault: `line ${number} joins peer ${from} with itself` }
      const edge = [Math.min(from, to), Math.max(from, to)] as const
      edges.set(edge.join('-'), edge)
    }
    if (edges.size > MAX_GRAPH_EDGES) return { fault: `it has more than ${MAX_GRAPH_EDGES} edges` }
  }
  const graph = { peers: 1 + Math.max(0, ...[...edges.values()].flat()), edges: [...edges.values()] }
  if (edges.size === 0) return { fault: 'it joins no peers' }
  const lost = unreached(graph)
  return lost === null ? { graph } : { fault: `nothing leads from peer 0 to peer ${lost}, so the two would never learn from each other` }
}

/** The first peer that cannot be reached from peer 0, or null if the graph is connected. */
function unreached({ peers, edges }: Graph): number | null {
  const neighbours = new Map<number, number[]>()
  for (const [one, other] of edges) {
    neighbours.set(one, [...(neighbours.get(one) ?? []), other])
    neighbours.set(other, [...(neighbours.get(other) ?? []), one])
  }
  const reached = new Set([0])
  for (const peer of reached) for (const next of neighbours.get(peer) ?? []) reached.add(next)
  for (let peer = 0; peer < peers; peer++) if (!reached.has(peer)) return peer
  return null
}

/** Describes the graph's size, for example "4 peers and 4 edges". */
export function sizeOfGraph({ peers, edges }: Graph): string {
  return `${peers} peers and ${counted(edges.length, 'edge')}`
}

function counted(count: number, thing: string): string {
  return `${count} ${thing}${count === 1 ? '' : 's'}`
}
