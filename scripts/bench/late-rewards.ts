/**
 * Whether the plan for many cores still learns from rewards that come 50 steps late: the return of default PPO's last training episodes,
 * at equal steps. On `late`, the best return is 10 and random actions get 5. The machine need not have the cores.
 */
import { scratchFolder } from '../../test/support/scratch.ts'
import { grapevine, wordsOf } from './measures/command.ts'
import type { Run, Study } from './runner/study.ts'

export const study: Study<Run<'env' | 'steps' | 'flags'>> = {
  setup: { steps: 400_000, flags: { algo: 'ppo', 'eval-every': '0' } },
  tasks: { late: { env: './scripts/bench/tasks/late.ts' }, battery: { env: './scripts/bench/tasks/battery.ts' } },
  defaultTasks: ['late'],
  sides: Object.fromEntries(['1', '16', '64'].map((cores) => [`cores-${cores}`, { flags: { cores } }])),
  seeds: { first: 1, count: 3 },
  figure: { name: 'finalReturn', better: 'higher' },
  async measure({ env, steps, seed, flags }) {
    const words = wordsOf({ env, seed: String(seed), until: `total=${steps}`, 'data-dir': scratchFolder(), ...flags })
    const events = grapevine('start', '--no-http', ...words)
    const { shards, fragment, rollout } = events.find(({ event }) => event === 'listening').machine
    return { figures: { finalReturn: events.findLast(({ event }) => event === 'stats').returnMean, shards, fragment, rollout } }
  },
}
