/** The worth of each heuristic of PPO's defaults: each side leaves one out, on the small tasks that it can affect (small/ablations.ts). */
import type { Run, Study } from './runner/study.ts'
import { ABLATIONS } from './small/ablations.ts'
import { measureIn } from './small/measure.ts'
import { patchedSources } from './small/patched.ts'
import { worthTable } from './small/tables.ts'
import { studyTasks, TASKS } from './small/tasks.ts'

export const study: Study<Run<'flags' | 'steps'> & { readonly task: string; readonly ablation?: string }> = {
  setup: { flags: {} },
  tasks: studyTasks(),
  defaultTasks: [...new Set(Object.values(ABLATIONS).flatMap(({ tasks }) => tasks))],
  sides: { default: {}, ...Object.fromEntries(Object.keys(ABLATIONS).map((ablation) => [ablation, { ablation }])) },
  applies: (task, side) => ABLATIONS[side]?.tasks.includes(task) ?? true,
  seeds: { first: 1, count: 10 },
  figure: { name: 'score', better: 'higher' },
  isLight: true,
  measure({ ablation = '', task, seed, steps, flags }) {
    const { patch, set } = ABLATIONS[ablation] ?? {}
    return measureIn(patchedSources(patch), TASKS[task]!, seed, steps, { ...set, ...flags })
  },
  overall: (rows) => ({ text: worthTable(rows) }),
}
