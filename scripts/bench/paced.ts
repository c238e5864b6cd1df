/**
 * Real processes with the defaults that share one total, each held to `pace` steps a second so that all fit on two cores. `timesSooner` is over the time
 * that the total takes at that pace, and `busy` is the machine's load. The side `one` runs at full speed, and gives the return to compare with. It needs
 * MuJoCo; `internet4`, in network namespaces at 40 ms one way and 20 Mbit/s, also needs root. `slow-group` runs at 5 ms a step.
 */
import { LISTEN, type SlowLink, withSlowLinks } from './measures/namespaces.ts'
import { type WallTimeRun, wallTime } from './measures/wall-time.ts'
import type { Study } from './runner/study.ts'

const SLOW = { peers: 4, env: './scripts/bench/tasks/slow_reacher.py', steps: 24_000, evalEvery: 800, threshold: -10 }

export const study: Study<WallTimeRun & { readonly pace?: number; readonly link?: SlowLink }> = {
  setup: { algo: 'ppo', env: 'gym:Reacher-v5', steps: 60_000, evalEvery: 2_000, episodes: 16, threshold: -8, flags: { preset: 'modern' } },
  sides: {
    one: { peers: 1 },
    four: { peers: 4, pace: 280 },
    eight: { peers: 8, pace: 65 },
    internet4: { peers: 4, pace: 200, link: { delayMs: 40, megabits: 20 }, flags: LISTEN },
    'slow-group': SLOW,
  },
  seeds: { first: 1, count: 1 },
  figure: { name: 'finalReturn', better: 'higher' },
  async measure({ pace, link, ...run }) {
    const { steps, peers } = run
    const flags = { 'set.horizonSteps': String(steps), 'set.horizonCounts': 'total', ...run.flags }
    const suffixes = Array.from({ length: peers }, () => ['--set=env.processes=1', ...(pace ? [`--set=maxStepsPerSecond=${pace}`] : [])])
    const each = { ...run, flags, suffixes, steps: steps / peers, evalEvery: run.evalEvery / peers }
    const { figures } = await (link ? withSlowLinks(peers, link, (prefixes) => wallTime({ ...each, prefixes })) : wallTime(each))
    return { figures: { timesSooner: steps / (pace ?? Number.NaN) / figures.allSeconds!, ...figures } }
  },
}
