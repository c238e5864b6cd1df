/** The small tasks by kind. About a third of each kind is unseen. */
import { DESIGNED } from '../tables/tasks.ts'
import { CAMERAS } from './cameras.ts'
import { COLLAPSING } from './collapsing.ts'
import { CONTROL } from './control.ts'
import { CYCLIC } from './cyclic.ts'
import { COSTLY, DELAYED } from './delayed.ts'
import { FALLING } from './falling.ts'
import { HIDDEN } from './hidden.ts'
import { IMMEDIATE, NOISY } from './immediate.ts'
import { PROBES } from './probes.ts'
import { SIMULATORS } from './simulators.ts'
import { SPARSE } from './sparse.ts'
import type { SmallTask } from './task.ts'
import { TRAPS } from './traps.ts'

export const SMALL = { ...IMMEDIATE, ...NOISY, ...DELAYED, ...COSTLY, ...CYCLIC, ...FALLING, ...SPARSE, ...CONTROL }

export const TASKS: Readonly<Record<string, SmallTask>> = {
  ...SMALL,
  ...CAMERAS,
  ...PROBES,
  ...HIDDEN,
  ...COLLAPSING,
  ...TRAPS,
  ...DESIGNED,
  ...SIMULATORS,
}

export function studyTasks(tasks = TASKS): Record<string, { readonly task: string; readonly steps: number }> {
  return Object.fromEntries(Object.entries(tasks).map(([task, { thousands }]) => [task, { task, steps: 1_000 * thousands }]))
}
