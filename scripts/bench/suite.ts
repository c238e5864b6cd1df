/**
 * The defaults on 24 environments whose names they do not get. The Python tasks need Gymnasium with Box2D and MuJoCo, and MiniGrid.
 */
import type { Study } from './runner/study.ts'
import { measure, type SuiteRun } from './suite/measure.ts'
import { DEVELOPMENT, TEST } from './suite/tasks.ts'

export const study: Study<SuiteRun> = {
  setup: { flags: {} },
  tasks: { ...DEVELOPMENT, ...TEST },
  defaultTasks: Object.keys(TEST),
  sides: {
    classic: { flags: { preset: 'classic' } },
    default: {},
    preset: { player: 'named', flags: { algo: 'ppo' } },
    eight: { peers: 8 },
    sac: { flags: { algo: 'sac' } },
    sb3: { player: 'sb3' },
    random: { player: 'random' },
    heuristic: { player: 'heuristic' },
  },
  defaultSides: ['classic', 'default'],
  seeds: { first: 1, count: 3 },
  figure: { name: 'score', better: 'higher' },
  measure,
}
