/**
 * The defaults on 34 small tasks that take PPO a second or two each. A score is 0 for random actions or doing nothing, and 1 for a rule or a
 * known return. The side `default` is PPO. The sides `sac` and `dqn` run the tasks whose actions they support, and `sac-1` and `dqn-1` do so
 * with the preset modern-1.
 */
import { join } from 'node:path'
import { FIRST_MODERN_PRESET } from '../../src/learn/presets.ts'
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
    'sac-1': { flags: { algo: 'sac', preset: FIRST_MODERN_PRESET } },
    'dqn-1': { flags: { algo: 'apex', preset: FIRST_MODERN_PRESET } },
  },
  defaultSides: ['default'],
  applies: (task, side) => side === 'default' || TASKS[task]!.make().actionSpace.kind === (side.startsWith('sac') ? 'box' : 'discrete'),
  seeds: { first: 1, count: 10 },
  figure: { name: 'score', better: 'higher' },
  isLight: true,
  measure: ({ task, seed, steps, flags }) => measureIn(join(import.meta.dirname, '../..'), TASKS[task]!, seed, steps, flags),
  overall: (rows) => ({ text: scoreTable(rows) }),
}
