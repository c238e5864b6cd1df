/** `until="plateau"` with ten times the suite's budget, beside a run of that whole budget. It needs Gymnasium with MuJoCo. */
import { short } from '../../src/sim/compare/table.ts'
import { markdownTable } from './runner/report.ts'
import { mean } from './runner/statistics.ts'
import type { Row, Study } from './runner/study.ts'
import { SPANS } from './suite/tasks.ts'
import { measure, type SummaryRun, TASKS } from './summary/measure.ts'

export const study: Study<SummaryRun> = {
  setup: { python: 'python3' },
  tasks: Object.fromEntries(Object.entries(TASKS).map(([name, task]) => [name, { ...task, steps: 10 * task.steps }])),
  defaultTasks: ['Pendulum', 'Taxi', 'CliffWalking', 'FrozenLake', 'InvertedDoublePendulum', 'Stock'],
  sides: { whole: {}, plateau: { keywords: { until: 'plateau' } } },
  seeds: { first: 1, count: 1 },
  figure: { name: 'steps', better: 'lower' },
  measure,
  overall(all) {
    const of = ({ results }: Row, name: string) => mean(results.map(({ figures }) => figures[name]!))
    const lines = [...Map.groupBy(all, ({ task }) => task)].map(([task, rows]) => {
      const [whole, plateau, [random]] = [rows[0]!, rows.at(-1)!, SPANS[task as keyof typeof SPANS]]
      const score = (of(plateau, 'finalReturn') - random) / (of(whole, 'finalReturn') - random)
      return [task, short(of(plateau, 'steps') / of(whole, 'steps')), short(score)]
    })
    return { text: markdownTable(['task', 'share of the budget', 'share of the score'], lines) }
  },
}
