/**
 * PPO's defaults on tasks whose observation is a table, beside dense layers on the flattened table. A score is 0 for random actions, and 1
 * for the task's rule.
 */
import { join } from 'node:path'
import type { Run, Study } from './runner/study.ts'
import { measureIn } from './small/measure.ts'
import { scoreTable } from './small/tables.ts'
import { studyTasks } from './small/tasks.ts'
import { MISREAD } from './tables/misread.ts'
import { SEQUENCES } from './tables/sequences.ts'
import { DESIGNED } from './tables/tasks.ts'
import { UNSEEN_TABLES } from './tables/unseen.ts'

const TASKS = { ...DESIGNED, ...UNSEEN_TABLES, ...SEQUENCES, ...MISREAD }

export const study: Study<Run<'flags' | 'steps'> & { readonly task: string }> = {
  setup: { flags: {} },
  tasks: studyTasks(TASKS),
  sides: { default: {}, flat: { flags: { 'set.observationLayout': 'flat' } } },
  applies: (task, side) => side === 'default' || !(task in SEQUENCES),
  seeds: { first: 1, count: 5 },
  figure: { name: 'score', better: 'higher' },
  isLight: true,
  measure: ({ task, seed, steps, flags }) => measureIn(join(import.meta.dirname, '../..'), TASKS[task]!, seed, steps, flags),
  overall: (rows) => ({ text: scoreTable(rows) }),
}
