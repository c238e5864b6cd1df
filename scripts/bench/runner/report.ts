/** The results of a study as Markdown tables and as a plot. */
import { panelOf } from '../../../src/observe/comparison/model.ts'
import { drawPicture } from '../../../src/observe/comparison/picture.ts'
import { quantile, timesFewer } from '../../../src/sim/compare/groups.ts'
import { MIN_INTERVAL_SEEDS, short } from '../../../src/sim/compare/table.ts'
import { Misuse } from '../../usage.ts'
import { median } from './statistics.ts'
import type { Row, Study } from './study.ts'

/**
 * Each figure as its median (minimum to maximum) over the seeds, and each side's gain over the first side of its task: the ratio of the medians of
 * the study's figure [95 % bootstrap interval], above 1 where the side is better. Tasks with the same figures share a table.
 */
export function report({ figure, derive = (rows) => rows }: Pick<Study, 'figure' | 'derive'>, all: readonly Row[]): string {
  const tasks = [...Map.groupBy(all, ({ task }) => task).values()].map(derive)
  const namesOf = (rows: readonly Row[]) => [
    ...new Set(rows.flatMap(({ results }) => results.flatMap(({ figures }) => Object.keys(figures)))),
  ]
  const tables = [...Map.groupBy(tasks, (rows) => namesOf(rows).join()).values()].map((alike) => {
    const names = namesOf(alike[0]!)
    const lines = alike.flatMap((rows) =>
      rows.map((row, i) => [
        row.task,
        row.side,
        ...names.map((name) => range(valuesOf(row, name))),
        i === 0 ? '' : gain(rows[0]!, row, figure),
      ]),
    )
    return markdownTable(['task', 'side', ...names, `gain in ${figure.name}`], lines)
  })
  return tables.join('\n\n')
}

/** Columns that are empty in every row are left out. */
export function markdownTable(columns: readonly string[], rows: readonly (readonly string[])[]): string {
  const isUsed = columns.map((_, i) => rows.some((row) => row[i] !== ''))
  return [columns, columns.map(() => '---'), ...rows].map((row) => `| ${row.filter((_, i) => isUsed[i]).join(' | ')} |`).join('\n')
}

/** A panel for each task, with the seeds of each side. */
export function plot(title: string, command: string, all: readonly Row[]): string {
  const drawn = all.filter(({ results }) => results.some(({ curve = [] }) => curve.length > 0))
  if (drawn.length === 0) throw new Misuse('These runs have no curves for --svg; leave it out')
  const sides = [...new Set(drawn.map(({ side }) => side))]
  const sideOf = (row: Row) => ({ label: row.side || title, look: sides.indexOf(row.side), seeds: curvesOf(row) })
  const panels = [...Map.groupBy(drawn, ({ task }) => task)].flatMap(([task, rows]) => panelOf(task, rows.map(sideOf)))
  return drawPicture({ title, rankings: [], panels, labels: { x: 'environment steps of each peer', y: 'mean return' }, command })
}

/** Steps and return alone, for each seed. */
function curvesOf({ results }: Row): (readonly [number, number])[][] {
  return results.map(({ curve = [] }) => curve.map(([steps, value]) => [steps, value]))
}

function valuesOf({ results }: Row, name: string): number[] {
  return results.flatMap(({ figures }) => figures[name] ?? [])
}

function range(values: readonly number[]): string {
  if (values.length === 0) return ''
  const [low, high] = [Math.min(...values), Math.max(...values)].map(short)
  const never = values.filter((value) => value === Infinity).length
  return low === high ? low! : `${short(median(values))} (${low} to ${high}${never === 0 ? '' : ` in ${never} of ${values.length}`})`
}

function gain(baseline: Row, row: Row, { name, better }: Study['figure']): string {
  const [base, own] = [valuesOf(baseline, name), valuesOf(row, name)]
  // A ratio of negative returns would point the wrong way.
  if (base.length === 0 || own.length === 0 || Math.min(...base, ...own) < 0) return ''
  const { best, ratios } = better === 'lower' ? timesFewer(base, own) : timesFewer(own, base)
  const shown = (ratio: number) => (ratio === Infinity ? '∞' : short(ratio))
  if (Number.isNaN(best) || Math.min(base.length, own.length) < MIN_INTERVAL_SEEDS) return shown(best)
  return `${shown(best)} [${shown(quantile(ratios, 0.025))}, ${shown(quantile(ratios, 0.975))}]`
}
