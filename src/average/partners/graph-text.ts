/**
 * Parses a partner graph from lines of text. There are two forms:
 *   adjacency list   each line has a peer and its neighbours: `0 1`, `0-1`, `0 1 2` or `0: 1 2`
 *   weighted edges   each line has an edge and its weight, as networkx writes them: `0 1 3`, `0 1 0.5` or `0 1 {'weight': 3}`
 * A line of three integers fits both forms. The form that makes sense for the whole file is used, and the file is rejected if both do.
 * graph-file.ts turns a file, with its comments and table cells, into such lines.
 */
import { MAX_GRAPH_EDGES } from '../limits.ts'

export interface Graph {
  /** The number of peers in the graph. They are numbered from 0 to `peers` - 1. */
  readonly peers: number
  readonly edges: readonly (readonly [number, number])[]
}

/** `weighted` is set if the text has edge weights, which are ignored. `fault` is a clause to be inserted into an error message. */
export type ReadGraph = { readonly graph: Graph; readonly weighted?: true } | { readonly fault: string }

export interface Line {
  /** The line number, starting at 1. */
  readonly number: number
  readonly text: string
}

/** Matches two peers followed by a weight or by a networkx attribute dictionary. */
export const WEIGHTED_EDGE = /^(\d+)[\s,;]+(\d+)[\s,;]+(-?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?|\{.*\})$/i

/** Matches a number with a decimal comma, such as 2,5 or 1.234,5. */
export const DECIMAL_COMMA = /^-?\d[\d.]*,\d+(?:e[+-]?\d+)?$/i

/** The most characters of a cell that a message repeats. */
export const SHOWN_CELL_LENGTH = 20

const MATRIX = 'it looks like an adjacency matrix, and a list of edges is expected; write one edge on each line, as in "0 1"'

/** Reads edges that are separated by spaces, as in `0-1 1-2`. Each edge counts as a line. */
export function readEdges(edges: string): ReadGraph {
  return readGraph(edges.split(' ').map((text, i) => ({ number: i + 1, text })))
}

/** `gap` is a fault that the caller has found in the lines. It is reported unless they are an adjacency matrix. */
export function readGraph(all: readonly Line[], gap?: string): ReadGraph {
  const lines = all.filter(({ text }) => text !== '')
  const read = gap === undefined ? graphInLines(lines) : { fault: gap }
  return 'fault' in read && isMatrix(lines) ? { fault: MATRIX } : read
}

export function noPeer(line: number, word: string): string {
  return `line ${line} has "${word.slice(0, SHOWN_CELL_LENGTH)}", which is no number of a peer`
}

function graphInLines(lines: readonly Line[]): ReadGraph {
  if (lines.length > 1 && !/\d/.test(lines[0]!.text) && /[\s,;]/.test(lines[0]!.text))
    return { fault: `${noPeer(lines[0]!.number, lines[0]!.text)}; in a header, name the columns of an edge's peers source and target` }
  return lines.some(hasCommaAfterSpaces) ? commasOrWeights(lines) : graphOrWeights(lines)
}

/**
 * Whether the lines are a square table of numbers that is symmetric or holds only 0 and 1. Its rows and columns may have labels, and its
 * rows may stand in brackets. Two lines do not count, because any two edges make a square.
 */
function isMatrix(lines: readonly Line[]): boolean {
  const rows = lines.map(({ text }) => text.split(/[\s,;[\]]+/).filter((cell) => cell !== '')).filter(({ length }) => length > 0)
  return [rows, rows.slice(1)].some((body) => {
    const size = body.length
    if (size < 3 || !body.every(({ length }) => length === size || (body !== rows && length === size + 1))) return false
    const cells = body.map((row) => row.slice(-size).map(Number))
    return (
      cells.every((row) => row.every((cell) => cell === 0 || cell === 1)) ||
      cells.every((row, i) => row.every((cell, j) => cell === cells[j]![i]))
    )
  })
}

/** Whether the line is like `0 1 2,5`, whose comma may be a decimal comma or a separator. */
function hasCommaAfterSpaces({ text }: Line): boolean {
  return DECIMAL_COMMA.test(/^\d+ +\d+ +(\S+)$/.exec(text)?.[1] ?? '')
}

/** Chooses between the two readings of lines like `0 1 2,5`. */
function commasOrWeights(lines: readonly Line[]): ReadGraph {
  const neighbours = graphOf(lines)
  const pointed = lines.map((line) => (hasCommaAfterSpaces(line) ? { ...line, text: line.text.replace(',', '.') } : line))
  if (!pointed.every(({ text }) => WEIGHTED_EDGE.test(text))) return neighbours
  const weighted = graphOrWeights(pointed)
  if ('fault' in neighbours || 'fault' in weighted) return 'fault' in neighbours ? weighted : neighbours
  const { number } = lines.find(hasCommaAfterSpaces)!
  return {
    fault: `line ${number} ends with a weight or with two neighbours; write a weight with a point, as in "0 1 2.5", or neighbours after a colon, as in "0: 1 2 5"`,
  }
}

function graphOrWeights(lines: readonly Line[]): ReadGraph {
  const weights = lines.map((line) => WEIGHTED_EDGE.exec(line.text)?.[3])
  const weighted = (): ReadGraph => {
    const read = graphOf(lines.map((line) => ({ ...line, text: line.text.replace(WEIGHTED_EDGE, '$1 $2') })))
    return 'fault' in read || weights.every((weight) => weight === undefined || weight === '{}') ? read : { ...read, weighted: true }
  }
  if (weights.some((weight) => weight !== undefined && !/^\d+$/.test(weight))) return weighted()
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
    if (wrong !== undefined) return { fault: noPeer(number, wrong) }
    const [from = 0, ...others] = numbers.map(Number)
    for (const to of others) {
      if (to === from) return { fault: `line ${number} joins peer ${from} with itself` }
      const edge = [Math.min(from, to), Math.max(from, to)] as const
      edges.set(edge.join('-'), edge)
      if (edges.size > MAX_GRAPH_EDGES) return { fault: `it has more than ${MAX_GRAPH_EDGES} edges` }
    }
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
