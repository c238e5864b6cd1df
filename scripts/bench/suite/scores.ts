/** A score is the share of the way from the return of random actions to that of a reference. */
import { curveOf } from '../../../src/sim/compare/curves.ts'
import type { Picture } from '../../../src/sim/compare/picture.ts'
import { markdownTable } from '../runner/report.ts'
import { interquartileMean, mean, median } from '../runner/statistics.ts'
import type { Row } from '../runner/study.ts'
import { SPANS } from './tasks.ts'

const scoreOf = (task: string, value: number) => {
  const [random, reference] = SPANS[task.split(' ')[0] as keyof typeof SPANS]
  return (value - random) / (reference - random)
}

/** `catchesUp`: the share of the budget at the first evaluation that reaches the mean final return of the first side. */
export function scored(rows: readonly Row[]): Row[] {
  const target = mean(rows[0]!.results.map(({ figures }) => figures.greedy!))
  return rows.map((row) => ({
    ...row,
    results: row.results.map(({ figures, curve = [] }) => {
      const catchesUp = curve.length > 0 && { catchesUp: (curve.find(([, value]) => value >= target)?.[0] ?? Infinity) / curve.at(-1)![0] }
      return { figures: { score: scoreOf(row.task, figures.greedy!), ...figures, ...catchesUp }, curve }
    }),
  }))
}

/** Each side over all its runs. */
export function overall(all: readonly Row[]): { readonly text: string; readonly picture: Omit<Picture, 'command'> } {
  const sides = [...Map.groupBy([...Map.groupBy(all, ({ task }) => task).values()].flatMap(scored), ({ side }) => side)]
  const lines = sides.map(([side, rows]) => {
    const of = (name: string) => rows.flatMap(({ results }) => results.flatMap(({ figures }) => figures[name] ?? []))
    return [side, interquartileMean(of('score')).toFixed(2), median(of('catchesUp')).toFixed(2)]
  })
  const curves = sides.flatMap(([name, rows]) => {
    const results = rows.flatMap(({ task, results }) =>
      results.map(({ curve = [] }) => ({
        curve: curve.map(([steps, value]) => [(100 * steps) / curve.at(-1)![0], scoreOf(task, value)] as const),
      })),
    )
    return results[0]!.curve.length === 0 ? [] : { name, points: curveOf({ results }) }
  })
  const labels = { x: 'per cent of the budget', y: 'median score', band: 'quartiles over environments and seeds' }
  return {
    text: markdownTable(['side', 'interquartile mean score', 'median catchesUp'], lines),
    picture: {
      title: 'Environments without a preset: 0 is random, 1 is tuned or optimal',
      panels: [{ title: '', curves }],
      threshold: null,
      labels,
    },
  }
}
