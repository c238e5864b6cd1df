/** Tasks that were made to mislead a heuristic of PPO's defaults, with and without that heuristic (small/traps.ts). */
import type { Run, Study } from './runner/study.ts'
import { ABLATIONS } from './small/ablations.ts'
import { measureIn } from './small/measure.ts'
import { patchedSources } from './small/patched.ts'
import { studyTasks } from './small/tasks.ts'
import { TRAPS } from './small/traps.ts'

export const study: Study<Run<'flags' | 'steps'> & { readonly task: string; readonly isAblated?: true }> = {
  setup: { flags: {} },
  tasks: studyTasks(TRAPS),
  sides: { default: {}, without: { isAblated: true } },
  seeds: { first: 1, count: 3 },
  figure: { name: 'score', better: 'higher' },
  isLight: true,
  measure({ isAblated, task, seed, steps, flags }) {
    const { patch, set } = (isAblated && ABLATIONS[TRAPS[task]!.against]) || {}
    return measureIn(patchedSources(patch), TRAPS[task]!, seed, steps, { ...set, ...flags })
  },
}
