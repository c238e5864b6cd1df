/**
 * The greedy return of eight simulated peers beside one peer's, after equally many steps in all. The group's budget is given as `total=N`,
 * or as `steps=N/8` for each peer. It needs MuJoCo.
 */
import type { Study } from './runner/study.ts'
import { measure, type SuiteRun } from './suite/measure.ts'

export const study: Study<SuiteRun & { readonly counts: 'total' | 'peer' }> = {
  setup: { flags: {}, evaluations: 1 },
  tasks: {
    Pusher: { env: 'gym:Pusher-v5', steps: 80_000, episodes: 48 },
    Reacher: { env: 'gym:Reacher-v5', steps: 40_000, episodes: 48 },
    HalfCheetah: { env: 'gym:HalfCheetah-v5', steps: 48_000, episodes: 4 },
  },
  sides: { one: { counts: 'total' }, total: { peers: 8, counts: 'total' }, steps: { peers: 8, counts: 'peer' } },
  seeds: { first: 1, count: 5 },
  figure: { name: 'greedy', better: 'higher' },
  measure({ counts, ...run }) {
    const horizon = counts === 'peer' ? run.steps / run.peers! : run.steps
    return measure({ ...run, flags: { 'set.horizonSteps': String(horizon), 'set.horizonCounts': counts, ...run.flags } })
  },
}
