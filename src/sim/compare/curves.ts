/** A comparison of simulated swarms as the values that its picture shows (observe/comparison). */
import { type Comparison, panelOf, type Side } from '../../observe/comparison/model.ts'
import { plural } from '../../observe/format.ts'
import { type CellResult, measureOf } from './cell.ts'
import { type Group, groupsOf } from './groups.ts'
import { estimated } from './ranking.ts'
import { conclusions, finalFigure } from './table.ts'

/**
 * One panel per averaging configuration, with a curve for each number of peers. If only one swarm size was tried, all curves share one
 * panel. A single-peer baseline appears in every panel that it is compared with. Runs that stop at a threshold all end near it, so only
 * those that ran to their end are ranked.
 */
export function shownSwarms(results: readonly CellResult[]): Pick<Comparison, 'rankings' | 'panels' | 'labels'> {
  const groups = groupsOf(results)
  const [alone, swarms] = [groups.filter(({ nodes }) => nodes === 1), groups.filter(({ nodes }) => nodes > 1)]
  const hasSizes = new Set(swarms.map(({ nodes }) => nodes)).size > 1
  const fullName = ({ label, nodes }: Group) => [label, plural(nodes, 'peer')].filter(Boolean).join(', ')
  const nameOf = (group: Group) => (hasSizes ? plural(group.nodes, 'peer') : fullName(group))
  const names = [...new Set(groups.map(nameOf))]
  const sideOf = (group: Group): Side => ({ label: nameOf(group), look: names.indexOf(nameOf(group)) })
  const panel = (title: string, shown: readonly Group[]) =>
    panelOf(
      title,
      shown.map((group) => ({ ...sideOf(group), seeds: group.results.map(({ curve }) => curve) })),
    )
  const panels = hasSizes
    ? [...Map.groupBy(swarms, ({ study, label }) => JSON.stringify([study, label])).values()].flatMap((alike) =>
        panel(alike[0]!.label, [...alone.filter(({ study }) => study === alike[0]!.study), ...alike]),
      )
    : panel('', groups)
  const measure = measureOf(results)
  const labels = { x: 'environment steps of each peer', y: `mean ${measure}` }
  if (!results.every(({ cell, finalPolicy }) => cell.whole && finalPolicy !== undefined)) return { rankings: [], panels, labels }
  const rows = groups.map((group) => {
    const seeds = group.results.map(({ finalPolicy }) => finalPolicy!)
    return {
      ...sideOf(group),
      label: fullName(group),
      seeds,
      score: estimated(seeds),
      figure: finalFigure(group),
      count: plural(seeds.length, 'seed'),
    }
  })
  const ranking = { title: `Final ${measure}`, verdict: conclusions(results), rows: rows.sort((a, b) => b.score!.mean - a.score!.mean) }
  return { rankings: [ranking], panels, labels }
}
