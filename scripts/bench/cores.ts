/**
 * Steps a second of one daemon, over --limit seconds: on one core, on two with one environment worker, and on two with the defaults. The tasks python
 * and module compute for 2 ms a step; MuJoCo's steps are barely slow enough for workers. It needs taskset and idle cores.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { type DaemonRun, withDaemons } from './measures/daemons.ts'
import type { Run, Study } from './runner/study.ts'

const LOOK_MS = 50

export const study: Study<DaemonRun & Run<'limit'>> = {
  setup: { peers: 1, limit: 10, cores: '0,1', flags: {} },
  tasks: {
    python: { env: './scripts/bench/machines/computing.py' },
    module: { env: './scripts/bench/machines/computing.ts' },
    cheetah: { env: 'gym:HalfCheetah-v5' },
    hopper: { env: 'gym:Hopper-v5' },
    ant: { env: 'gym:Ant-v5' },
  },
  sides: { 'one-core': { cores: '0' }, 'one-worker': { flags: { 'set.env.processes': '1' } }, defaults: {} },
  seeds: { first: 1, count: 1 },
  figure: { name: 'stepsPerSecond', better: 'higher' },
  measure: (run) =>
    withDaemons(run, async ([daemon]) => {
      // From one update to another, so that the time spans whole iterations.
      const nextUpdate = async () => {
        const { updates } = await daemon.status()
        for (;;) {
          await sleep(LOOK_MS)
          const now = await daemon.status()
          if (now.updates > updates) return { steps: now.steps, atMs: performance.now() }
        }
      }
      const first = await nextUpdate()
      await sleep(1_000 * run.limit)
      const last = await nextUpdate()
      return { figures: { stepsPerSecond: (1_000 * (last.steps - first.steps)) / (last.atMs - first.atMs) } }
    }),
}
