/**
 * The defaults on 34 small tasks that take PPO a second or two each. A score is 0 for random actions or doing nothing, and 1 for a rule or a
 * known return. The side `default` is PPO. The sides `sac` and `dqn` run the tasks whose actions they support.
 */
import { join } from 'node:path'
import type { Run, Study } from './runner/study.ts'
import { measureIn } from './small/measure.ts'
import { scoreTable } from './small/tables.ts'
import { SMALL, studyTasks, TASKS } from './small/tasks.ts'

export const study: Study<Run<'flags' | 'steps'> & { readonly task: string }> = {
  setup: { flags: {} },
  tasks: studyTasks(),
  defaultTasks: Object.keys(SMALL),
  sides: {
    default: {},
    sac: { flags: { algo: 'sac' } },
    dqn: { flags: { algo: 'apex' } },
  },
  defaultSides: ['default'],
  applies: (task, side) => side === 'default' || TASKS[task]!.make().actionSpace.kind === (side === 'sac' ? 'box' : 'discrete'),
  seeds: { first: 1, count: 10 },
  figure: { name: 'score', better: 'higher' },
  isLight: true,
  measure: ({ task, seed, steps, flags }) => measureIn(join(import.meta.dirname, '../..'), TASKS[task]!, seed, steps, flags),
  overall: (rows) => ({ text: scoreTable(rows) }),
}
