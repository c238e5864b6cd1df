/**
 * Success rate and CPU time after a fixed number of steps on goal-conditioned tasks: Stable-Baselines3 with HerReplayBuffer, and `grapevine.train` with no
 * setting. CPU time is that of the whole script and its processes. It needs Linux, Stable-Baselines3 and, for the Fetch tasks, gymnasium-robotics.
 */
import { scratchFolder } from '../../test/support/scratch.ts'
import { useBuiltPackage } from './python/package.ts'
import { nextLine, requirePython } from './python/program.ts'
import type { Run, Study } from './runner/study.ts'

export const study: Study<Run<'env' | 'steps' | 'python'> & { readonly library: string; readonly settings?: object }> = {
  setup: { steps: 20_000, python: 'python3' },
  tasks: { bits: { env: 'bits' }, reach: { env: 'FetchReach-v4' }, push: { env: 'FetchPush-v4', steps: 230_000 } },
  defaultTasks: ['bits', 'reach'],
  sides: {
    sb3: { library: 'sb3' },
    grapevine: { library: 'grapevine' },
    without: { library: 'grapevine', settings: { hindsight: false } },
  },
  defaultSides: ['sb3', 'grapevine'],
  seeds: { first: 1, count: 3 },
  figure: { name: 'cpuSeconds', better: 'lower' },
  async measure({ library, env, steps, seed, python, settings = {} }) {
    if (library === 'grapevine') await useBuiltPackage()
    const program = await requirePython(python, 'hindsight/run.py', [library, env, steps, seed, scratchFolder(), JSON.stringify(settings)])
    return { figures: await nextLine<{ cpuSeconds: number; success: number }>(program) }
  },
}
