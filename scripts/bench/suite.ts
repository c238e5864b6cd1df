/**
 * The defaults on 30 environments whose names they do not get. The Python tasks need Gymnasium with Box2D and MuJoCo, and MiniGrid. The test
 * tasks take about 50 CPU minutes. The sides `random`, `idle`, `preset` and `heuristic` measure the ends of a score (suite/tasks.ts); `sb3` is for Gymnasium's
 * tasks, and `eight` is eight simulated peers with an eighth of the steps each.
 */

import type { Study } from './runner/study.ts'
import { measure, type SuiteRun } from './suite/measure.ts'
import { overall, scored } from './suite/scores.ts'
import { DEVELOPMENT, TEST } from './suite/tasks.ts'

export const study: Study<SuiteRun> = {
  setup: { flags: {}, fastest: false },
  tasks: { ...DEVELOPMENT, ...TEST },
  defaultTasks: Object.keys(TEST),
  sides: {
    classic: { flags: { preset: 'classic' } },
    default: {},
    preset: { player: 'named', flags: { algo: 'ppo', preset: 'classic' } },
    eight: { peers: 8 },
    sac: { flags: { algo: 'sac' } },
    sb3: { player: 'sb3' },
    random: { player: 'random' },
    heuristic: { player: 'heuristic' },
    idle: { player: 'idle' },
  },
  defaultSides: ['classic', 'default'],
  seeds: { first: 1, count: 3 },
  figure: { name: 'score', better: 'higher' },
  measure,
  derive: scored,
  overall,
}
