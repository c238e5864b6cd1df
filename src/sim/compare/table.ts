/** A comparison as a table, in Markdown that also reads well on a terminal, and as CSV with every evaluation. */

import { median } from '../../average/sketch.ts'
import { plural, terminalSafe } from '../../observe/format.ts'
import { csvLine } from '../../util/csv.ts'
import { type CellResult, measureOf } from './cell.ts'
import { type Estimate, estimateOf, leadOf } from './final.ts'
import { type Group, groupsOf, quantile, timesFewer } from './groups.ts'
import { FINAL_EPISODES } from './limits.ts'

interface Column {
  readonly name: string
  /** Formats a group's cell. `alone` is its single-peer baseline, and is undefined if there is none or the group is that baseline. */
  readonly of: (group: Group, alone: Group | undefined) => string
}

/** The fewest seeds on each side for a confidence interval. Resampling two values would only give their range. */
export const MIN_INTERVAL_SEEDS = 3

const INTERVAL = ' [95 %]'

const columnsOf = (measure: string, hasFinalPolicies: boolean): readonly Column[] => [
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
      if (Number.isNaN(best)) return '-'
      // Most single-peer runs never reached the goal. They need more steps than they made, which gives a lower bound on the ratio.
      if (best === Number.POSITIVE_INFINITY)
        return `over ${short(median(alone.results.map((result) => result.steps)) / quantile(steps, 0.5))}`
      if (Math.min(alone.steps.length, steps.length) < MIN_INTERVAL_SEEDS) return short(best)
      return `${short(best)} [${short(quantile(ratios, 0.025))}, ${short(quantile(ratios, 0.975))}]`
    },
  },
  hasFinalPolicies
    ? { name: `final ${measure}`, of: finalFigure }
    : { name: `last ${measure}`, of: ({ results }) => short(median(results.map(({ finalReturn }) => finalReturn))) },
  {
    name: 'MB sent by each until then',
    of: ({ results, nodes }) => short(median(results.map(({ bytes }) => bytes / nodes / 1e6))),
  },
]

/** A row for each group: medians over its seeds, and how many times fewer steps it needed than one peer alone. */
export function comparisonTable(results: readonly CellResult[]): string {
  const groups = groupsOf(results)
  const columns = columnsOf(measureOf(results), haveFinalPolicies(results))
  const rows = groups.map((group) => columns.map(({ of }) => of(group, baselineOf(group, groups))))
  const heading = ({ name }: Column, i: number) => (rows.some((row) => row[i]!.includes('[')) ? name : name.replace(INTERVAL, ''))
  return markdownTable(columns.map(heading), rows)
}

/** A table whose columns are aligned. Each cell stays on its line and in its column, whatever text it has. */
export function markdownTable(head: readonly string[], body: readonly (readonly string[])[]): string {
  const lines = [head, ...body].map((cells) => cells.map((cell) => terminalSafe(cell).replaceAll('|', '\\|')))
  const widths = head.map((_, i) => Math.max(...lines.map((cells) => cells[i]!.length)))
  const line = (cells: readonly string[]) => `| ${cells.map((cell, i) => cell.padEnd(widths[i]!)).join(' | ')} |`
  return [line(lines[0]!), `|${widths.map((width) => '-'.repeat(width + 2)).join('|')}|`, ...lines.slice(1).map(line)].join('\n')
}

/** The sentences below the table, which say for each swarm whether it ends above or below one peer. */
export function conclusions(results: readonly CellResult[]): string[] {
  if (!haveFinalPolicies(results))
    return ['Some stored runs have no evaluation of their final policy. To compare final policies, name a new file with --results.']
  const method = `The final ${measureOf(results)} is the mean over seeds ± its standard error. Runs that share a seed play the same ${FINAL_EPISODES} or more episodes.`
  // Runs that stop at a threshold all end near that threshold.
  const groups = groupsOf(results.filter(({ cell }) => cell.whole))
  const verdicts = groups.flatMap((group) => {
    const alone = baselineOf(group, groups)
    const lead = alone && leadOf(group, alone)
    if (!lead) return []
    const swarm = `${group.nodes} peers${group.label && ` (${group.label})`}`
    if (lead.mean === 0 && lead.error === 0) return `${swarm} end level with one peer on every seed.`
    const gap = `${swarm} end ${withError({ ...lead, mean: Math.abs(lead.mean) })} ${lead.mean < 0 ? 'below' : 'above'} one peer`
    return lead.isClear
      ? `${gap}, which is a clear difference at 95 % confidence.`
      : `${gap}, but ${plural(lead.seeds, 'seed')} cannot tell the two apart. Give more --seeds.`
  })
  return [method, ...verdicts]
}

/** One line for each group of runs in which the simulator gave a warning. The line quotes the first such run's warnings. */
export function warningLines(results: readonly CellResult[]): string[] {
  return groupsOf(results).flatMap(({ nodes, label, results: runs }) => {
    const warned = runs.filter(({ warnings }) => warnings !== undefined)
    if (warned.length === 0) return []
    const which = `${warned.length} of ${plural(runs.length, 'run')} with ${plural(nodes, 'peer')}${label && ` (${label})`}`
    return `warning: in ${which}, as with seed ${warned[0]!.cell.seed}: ${warned[0]!.warnings!.join(' ')}`
  })
}

export function finalFigure({ results }: Group): string {
  return withError(estimateOf(results.map(({ finalPolicy }) => finalPolicy!)))
}

function haveFinalPolicies(results: readonly CellResult[]): boolean {
  return results.every(({ finalPolicy }) => finalPolicy !== undefined)
}

function baselineOf(group: Group, groups: readonly Group[]): Group | undefined {
  return group.nodes === 1 ? undefined : groups.find(({ study, nodes }) => study === group.study && nodes === 1)
}

function withError({ mean, error }: Estimate): string {
  return Number.isNaN(error) ? short(mean) : `${short(mean)} ± ${Number(error.toPrecision(2))}`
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
