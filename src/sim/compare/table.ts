/** A comparison as a table, in Markdown that also reads well on a terminal, and as CSV with every evaluation. */

import { median } from '../../average/sketch.ts'
import { csvLine } from '../../util/csv.ts'
import { type CellResult, measureOf } from './cell.ts'
import { type Group, groupsOf, quantile, timesFewer } from './groups.ts'

interface Column {
  readonly name: string
  /** Formats a group's cell. `alone` is its single-peer baseline, and is undefined if there is none or the group is that baseline. */
  readonly of: (group: Group, alone: Group | undefined) => string
}

/** The fewest seeds on each side for a confidence interval. Resampling two values would only give their range. */
export const MIN_INTERVAL_SEEDS = 3

const INTERVAL = ' [95 %]'

const columnsOf = (measure: string): readonly Column[] => [
  { name: 'swarm', of: ({ label, nodes }) => (label === '' ? (nodes === 1 ? 'alone' : 'together') : label) },
  { name: 'peers', of: ({ nodes }) => String(nodes) },
  {
    name: 'k steps of each [quartiles]',
    of: ({ steps }) => `${thousands(steps, 0.5)} [${thousands(steps, 0.25)}, ${thousands(steps, 0.75)}]`,
  },
  { name: 'reached', of: ({ steps }) => `${steps.filter(Number.isFinite).length} of ${steps.length}` },
  {
    name: `times sooner${INTERVAL}`,
    of({ steps }, alone) {
      if (alone === undefined) return '-'
      const { best, ratios } = timesFewer(alone.steps, steps)
      if (Math.min(alone.steps.length, steps.length) < MIN_INTERVAL_SEEDS) return short(best)
      return `${short(best)} [${short(quantile(ratios, 0.025))}, ${short(quantile(ratios, 0.975))}]`
    },
  },
  {
    name: `last ${measure}`,
    of: ({ results }) => short(median(results.map(({ finalReturn }) => finalReturn))),
  },
  {
    name: 'MB sent by each',
    of: ({ results, nodes }) => short(median(results.map(({ bytes }) => bytes / nodes / 1e6))),
  },
]

/** A row for each group: medians over its seeds, and how many times fewer steps it needed than one peer alone. */
export function comparisonTable(results: readonly CellResult[]): string {
  const groups = groupsOf(results)
  const columns = columnsOf(measureOf(results))
  const rows = groups.map((group) => {
    const alone = group.nodes === 1 ? undefined : groups.find(({ study, nodes }) => study === group.study && nodes === 1)
    return columns.map(({ of }) => of(group, alone))
  })
  const heading = ({ name }: Column, i: number) => (rows.some((row) => row[i]!.includes('[')) ? name : name.replace(INTERVAL, ''))
  const lines = [columns.map(heading), ...rows]
  const widths = columns.map((_, i) => Math.max(...lines.map((cells) => cells[i]!.length)))
  const line = (cells: readonly string[]) => `| ${cells.map((cell, i) => cell.padEnd(widths[i]!)).join(' | ')} |`
  return [line(lines[0]!), `|${widths.map((width) => '-'.repeat(width + 2)).join('|')}|`, ...rows.map(line)].join('\n')
}

function thousands(steps: readonly number[], share: number): string {
  return short(quantile(steps, share) / 1_000)
}

export function short(value: number): string {
  if (Number.isNaN(value)) return '-'
  return Number.isFinite(value) ? String(Number(value.toPrecision(3))) : 'never'
}

/** One line per evaluation, with the run's settings, the environment steps per peer, and the mean return. */
export function comparisonCsv(results: readonly CellResult[]): string {
  const names = [...new Set(results.flatMap(({ cell }) => Object.keys(cell.flags)))].filter((name) => name !== 'scenario')
  const lines = results.flatMap(({ cell, curve }) => {
    const { env, algo, nodes, seed, flags } = cell
    const run = [env, algo, ...names.map((name) => flags[name] ?? ''), nodes, seed]
    return curve.map(([steps, value]) => [...run, steps, value])
  })
  const header = ['env', 'algo', ...names.map((name) => name.replace(/^set\./, '')), 'peers', 'seed', 'steps', measureOf(results)]
  return [header, ...lines].map(csvLine).join('')
}
