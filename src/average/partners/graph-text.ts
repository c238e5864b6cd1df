/**
 * Graphs as people and programs write them; `#` begins a comment. Two forms:
 *
 *   neighbours   each line a peer and those that it averages with: `0 1`, `0-1`, `0 1 2` or `0: 1 2`
 *   weighted     each line an edge and its weight, as networkx writes them: `0 1 3`, `0 1 0.5` or `0 1 {'weight': 3}`
 *
 * Lines of three whole numbers can be either. They are read in the form that makes sense of the whole file, and refused where both do.
 */
import { MAX_GRAPH_EDGES } from '../limits.ts'

export interface Graph {
  /** How many it names: 0 to `peers` - 1. */
  readonly peers: number
  readonly edges: readonly (readonly [number, number])[]
}

/** `weighted`: the text has weights, which the graph leaves out. A fault goes on a sentence. */
export type ReadGraph = { readonly graph: Graph; readonly weighted?: true } | { readonly fault: string }

interface Line {
  /** From 1. */
  readonly number: number
  readonly text: string
}

/** Two peers, and a number or the attributes of networkx. */
const WEIGHTED_EDGE = /^(\d+)[\s,;]+(\d+)[\s,;]+(-?(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?|\{.*\})$/i

/** The first line of an edge list that pandas or Gephi wrote. */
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

/** Of lines of three whole numbers, which were read in both forms. */
function eitherForm(lines: readonly Line[], neighbours: ReadGraph, weighted: ReadGraph): ReadGraph {
  if ('fault' in neighbours)
    return 'fault' in weighted ? { fault: `${weighted.fault} (with the third numbers taken for weights)` } : weighted
  // An edge list has each edge once.
  if ('fault' in weighted || weighted.graph.edges.length < lines.length) return neighbours
  // Lists of neighbours have one line for a peer, and each edge at both of its ends or at one.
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

/** The first peer that no way leads to from peer 0; null: none. */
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

/** As in "4 peers and 4 edges". */
export function sizeOfGraph({ peers, edges }: Graph): string {
  return `${peers} peers and ${counted(edges.length, 'edge')}`
}

function counted(count: number, thing: string): string {
  return `${count} ${thing}${count === 1 ? '' : 's'}`
}
