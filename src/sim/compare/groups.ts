/** Groups the runs of a comparison that differ only in their seeds, labels each group, and computes statistics over its runs. */
import { graphNamed } from '../../average/partners/graph.ts'
import { seededRandom } from '../../util/random.ts'
import type { Cell, CellResult } from './cell.ts'
import { Sustained } from './sustained.ts'

export interface Group {
  /** A key for the learning configuration. A swarm is compared with the single peer that has the same key. */
  readonly study: string
  /** The settings that distinguish this group from the others, apart from the number of peers. */
  readonly label: string
  readonly nodes: number
  readonly results: readonly CellResult[]
  /** For each run, the environment steps per peer until the threshold was reached and sustained, or Infinity if it never was. */
  readonly steps: readonly number[]
}

/** Returns the groups in order of first appearance. */
export function groupsOf(results: readonly CellResult[]): readonly Group[] {
  const labelOf = distinguishing(results.map(({ cell }) => cell))
  const byKey = Map.groupBy(results, ({ cell: { algo, env, nodes, flags, study = flags } }) =>
    JSON.stringify([algo, env, study, flags, nodes]),
  )
  return [...byKey.values()].map((runs) => {
    const { cell } = runs[0]!
    const { algo, env, nodes, flags, study = flags } = cell
    return {
      study: JSON.stringify([algo, env, study]),
      label: labelOf(cell).join(', '),
      nodes,
      results: runs,
      steps: runs.map(({ sustained }) => sustained ?? Number.POSITIVE_INFINITY),
    }
  })
}

/** Returns a function that names the settings in which a run differs from the others of `cells`. */
export function distinguishing(cells: readonly Cell[]): (cell: Cell) => string[] {
  const common = commonChoices(cells)
  return (cell) => Object.entries(choicesOf(cell)).flatMap(([name, value]) => (common[name] === value ? [] : named(name, value)))
}

/** What all runs have in common, as a title. */
export function commonTitle(results: readonly CellResult[]): string {
  const common = Object.entries(commonChoices(results.map(({ cell }) => cell)))
  return common.map(([name, value]) => named(name, value)).join(', ')
}

/** A setting as it appears in a label. */
export function named(name: string, value: string): string {
  if (name === 'env' || name === 'algo') return value
  const graph = graphNamed(value)
  const shown = name === 'scenario' ? '(a file)' : graph === null ? value : `graph of ${graph.peers} peers, ${graph.edges.length} edges`
  return `${name.replace(/^set\./, '')} ${shown}`
}

/**
 * A run's settings, for labels. A schedule length (`horizonSteps`) equal to the run's length is left out, because it was set automatically.
 */
function choicesOf({ env, algo, flags, steps }: Cell): Readonly<Record<string, string>> {
  const { 'set.horizonSteps': horizon, 'set.horizonCounts': counts = 'peer', ...others } = flags
  return { env, algo, ...(horizon === String(steps) && counts === 'peer' ? others : flags) }
}

/**
 * The settings that all swarm runs share. Single-peer runs are ignored if there are any others, because they have no averaging settings.
 */
function commonChoices(cells: readonly Cell[]): Readonly<Record<string, string>> {
  const swarms = cells.filter(({ nodes }) => nodes > 1)
  const [first, ...others] = (swarms.length > 0 ? swarms : cells).map(choicesOf)
  return Object.fromEntries(Object.entries(first ?? {}).filter(([name, value]) => others.every((other) => other[name] === value)))
}

/**
 * Recomputes a run's result for a different threshold from its recorded evaluations. The traffic up to that point is estimated in
 * proportion to the steps.
 */
export function heldAt(result: CellResult, threshold: number): CellResult {
  const returns = new Sustained(threshold)
  const [sustained] = result.curve.find(([steps, value]) => returns.add(steps, value)) ?? [null]
  if (sustained === null) return { ...result, sustained }
  return { ...result, sustained, steps: sustained, bytes: (result.bytes * sustained) / result.steps }
}

/**
 * The quantile by nearest rank, which avoids interpolating with infinite values. The median of an even number of values is the mean of the
 * middle two.
 */
export function quantile(values: readonly number[], share: number): number {
  const sorted = [...values].sort((a, b) => a - b)
  if (share === 0.5 && sorted.length % 2 === 0) return (sorted[sorted.length / 2 - 1]! + sorted[sorted.length / 2]!) / 2
  return sorted[Math.min(sorted.length - 1, Math.floor(share * sorted.length))]!
}

const RESAMPLES = 2_000

/**
 * The factor by which `together` needs fewer steps than `alone`. `best` is the ratio of the medians, and `ratios` are bootstrap samples of
 * it, from a fixed seed.
 */
export function timesFewer(alone: readonly number[], together: readonly number[]): { readonly best: number; readonly ratios: number[] } {
  const random = seededRandom('bootstrap')
  const resampled = (values: readonly number[]) => values.map(() => values[random.below(values.length)]!)
  const ratios = Array.from({ length: RESAMPLES }, () => quantile(resampled(alone), 0.5) / quantile(resampled(together), 0.5))
  return { best: quantile(alone, 0.5) / quantile(together, 0.5), ratios: ratios.filter((value) => !Number.isNaN(value)) }
}
