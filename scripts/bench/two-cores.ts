/**
 * Wall time until a return is sustained: one process on one core, and two processes on two. --steps and --eval-every count the steps of all peers.
 * It needs taskset, MuJoCo, and 6 minutes of idle cores.
 */
import { type WallTimeRun, wallTime } from './measures/wall-time.ts'
import type { Study } from './runner/study.ts'

export const study: Study<WallTimeRun> = {
  setup: { algo: 'ppo', env: 'gym:HalfCheetah-v5', steps: 200_000, evalEvery: 2_048, episodes: 1, threshold: 3_000, flags: {} },
  sides: { one: { peers: 1, cores: '0' }, two: { peers: 2, cores: '0,1' } },
  seeds: { first: 1, count: 3 },
  figure: { name: 'seconds', better: 'lower' },
  measure: (run) => wallTime({ ...run, steps: run.steps / run.peers, evalEvery: run.evalEvery / run.peers }),
}
