/** The runs of a comparison that differ in their seeds alone, with what they are called beside the others, and statistics over them. */
import { graphNamed } from '../../average/partners/graph.ts'
import { seededRandom } from '../../util/random.ts'
import type { Cell, CellResult } from './cell.ts'
import { mostHeld, Sustained } from './sustained.ts'

export interface Group {
  /** What one peer and several have in common: they are compared where it is the same. */
  readonly study: string
  /** What tells it from the other groups with more or less peers. */
  readonly label: string
  readonly nodes: number
  readonly results: readonly CellResult[]
  /** Environment steps of each peer until the threshold was held; infinite where it was not. */
  readonly steps: readonly number[]
}

/** In the order in which they first come. */
export function groupsOf(results: readonly CellResult[]): readonly Group[] {
  const common = commonChoices(results.map(({ cell }) => cell))
  const byKey = new Map<string, { readonly cell: Cell; readonly runs: CellResult[] }>()
  for (const result of results) {
    const { algo, env, nodes, flags, study = flags } = result.cell
    const key = JSON.stringify([algo, env, study, flags, nodes])
    const group = byKey.get(key) ?? { cell: result.cell, runs: [] }
    group.runs.push(result)
    byKey.set(key, group)
  }
  return [...byKey.values()].map(({ cell, runs }) => {
    const { algo, env, nodes, flags, study = flags } = cell
    const own = Object.entries(choicesOf(cell)).filter(([name, value]) => common[name] !== value)
    return {
      study: JSON.stringify([algo, env, study]),
      label: own.map(([name, value]) => named(name, value)).join(', '),
      nodes,
      results: runs,
      steps: runs.map(({ sustained }) => sustained ?? Number.POSITIVE_INFINITY),
    }
  })
}

/** What all runs have in common, as a title. */
export function commonTitle(results: readonly CellResult[]): string {
  const common = Object.entries(commonChoices(results.map(({ cell }) => cell)))
  return common.map(([name, value]) => named(name, value)).join(', ')
}

function named(name: string, value: string): string {
  if (name === 'env' || name === 'algo') return value
  const graph = graphNamed(value)
  const shown = name === 'scenario' ? '(a file)' : graph === null ? value : `graph of ${graph.peers} peers, ${graph.edges.length} edges`
  return `${name.replace(/^set\./, '')} ${shown}`
}

/** A horizon as long as the run is nothing that was chosen. */
function choicesOf({ env, algo, flags, steps }: Cell): Readonly<Record<string, string>> {
  const { 'set.horizonSteps': horizon, 'set.horizonCounts': counts = 'peer', ...others } = flags
  return { env, algo, ...(horizon === String(steps) && counts === 'peer' ? others : flags) }
}

/** Those of swarms: one peer alone has no choice of how to average. */
function commonChoices(cells: readonly Cell[]): Readonly<Record<string, string>> {
  const swarms = cells.filter(({ nodes }) => nodes > 1)
  const [first, ...others] = (swarms.length > 0 ? swarms : cells).map(choicesOf)
  return Object.fromEntries(Object.entries(first ?? {}).filter(([name, value]) => others.every((other) => other[name] === value)))
}

/** What a run shows of another threshold, read off its evaluations; the traffic until then as the share of the steps. */
export function heldAt(result: CellResult, threshold: number): CellResult {
  const returns = new Sustained(threshold)
  const [sustained] = result.curve.find(([steps, value]) => returns.add(steps, value)) ?? [null]
  if (sustained === null) return { ...result, sustained }
  return { ...result, sustained, steps: sustained, bytes: (result.bytes * sustained) / result.steps }
}

/**
 * The return by which runs are compared: where the task is solved, or, where the fewest peers do not all come so far or there is no such return, what every
 * run of theirs held at some time.
 */
export function goalOf(results: readonly CellResult[], solved: number | null): number {
  const fewest = Math.min(...results.map(({ cell }) => cell.nodes))
  const best = Math.min(...results.filter(({ cell }) => cell.nodes === fewest).map(({ curve }) => mostHeld(curve)))
  return Math.min(best, solved ?? best)
}

/** Nearest rank, so that infinite values stay apart; the mean of the two middle ones for an even median. */
export function quantile(values: readonly number[], share: number): number {
  const sorted = [...values].sort((a, b) => a - b)
  if (share === 0.5 && sorted.length % 2 === 0) return (sorted[sorted.length / 2 - 1]! + sorted[sorted.length / 2]!) / 2
  return sorted[Math.min(sorted.length - 1, Math.floor(share * sorted.length))]!
}

const RESAMPLES = 2_000

/** How many times fewer steps `together` needs than `alone`: the ratio of the medians, and that of resampled runs (bootstrap, a fixed seed). */
export function timesFewer(alone: readonly number[], together: readonly number[]): { readonly best: number; readonly ratios: number[] } {
  const random = seededRandom('bootstrap')
  const resampled = (values: readonly number[]) => values.map(() => values[random.below(values.length)]!)
  const ratios = Array.from({ length: RESAMPLES }, () => quantile(resampled(alone), 0.5) / quantile(resampled(together), 0.5))
  return { best: quantile(alone, 0.5) / quantile(together, 0.5), ratios: ratios.filter((value) => !Number.isNaN(value)) }
}
