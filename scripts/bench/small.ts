/**
 * PPO's defaults on 34 small tasks that take a second or two each. A score is 0 for random actions or doing nothing, and 1 for a rule or a
 * known return.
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
  sides: { default: {} },
  seeds: { first: 1, count: 10 },
  figure: { name: 'score', better: 'higher' },
  isLight: true,
  measure: ({ task, seed, steps, flags }) => measureIn(join(import.meta.dirname, '../..'), TASKS[task]!, seed, steps, flags),
  overall: (rows) => ({ text: scoreTable(rows) }),
}
