/**
 * The worth of each rule of the defaults and of gossip. Each side leaves one rule out, on the tasks that the rule can affect
 * (small/ablations.ts). A task such as `Dials/eight` runs as that side of worth.ts does, and one such as `Lamps/sac` with that algorithm.
 */
import type { Run, Study } from './runner/study.ts'
import { ABLATIONS } from './small/ablations.ts'
import { measureIn } from './small/measure.ts'
import { patchedSources } from './small/patched.ts'
import { worthTable } from './small/tables.ts'
import { studyTasks, TASKS } from './small/tasks.ts'
import type { WorthRun } from './worth/measure.ts'
import { study as worth } from './worth.ts'

interface AblatedRun extends Run<'flags' | 'steps'> {
  readonly task: string
  /** A side of worth.ts. If absent, one learner trains without a network. */
  readonly swarm?: string
  readonly ablation?: string
}

const SAC_STEPS = 10_000

const ALONE = studyTasks()
const NAMES = [...new Set(Object.values(ABLATIONS).flatMap(({ tasks }) => tasks))]

function taskOf(name: string): Partial<AblatedRun> {
  const [task, swarm] = name.split('/')
  if (swarm === 'sac') return { ...ALONE[task!], steps: SAC_STEPS, flags: { algo: 'sac' } }
  if (swarm === 'dqn') return { ...ALONE[task!], flags: { algo: 'apex' } }
  return { ...ALONE[task!], ...(swarm && { swarm }) }
}

export const study: Study<AblatedRun> = {
  setup: { flags: {} },
  tasks: { ...ALONE, ...Object.fromEntries(NAMES.map((name) => [name, taskOf(name)])) },
  defaultTasks: NAMES,
  sides: { default: {}, ...Object.fromEntries(Object.keys(ABLATIONS).map((ablation) => [ablation, { ablation }])) },
  applies: (task, side) => ABLATIONS[side]?.tasks.includes(task) ?? true,
  seeds: { first: 1, count: 10 },
  figure: { name: 'score', better: 'higher' },
  isLight: true,
  isUntimed: true,
  measure({ ablation, task, swarm, seed, steps, flags }) {
    if (swarm === undefined) {
      const { patch, set } = ABLATIONS[ablation ?? ''] ?? {}
      return measureIn(patchedSources(patch), TASKS[task]!, seed, steps, { ...set, ...flags })
    }
    const side = worth.sides![swarm]!
    return worth.measure({ ...worth.setup, ...side, ablation, env: task, seed, steps, flags: { ...side.flags, ...flags } } as WorthRun)
  },
  overall: (rows) => ({ text: worthTable(rows) }),
}
