/**
 * Virtual seconds of simulated swarms on a fast and a slow link, where one peer's iteration takes a second: for all steps of a task of the suite, and
 * until the mean of three greedy evaluations in a row first reaches `threshold`. The peers choose how to cooperate.
 *
 * Simulated messages take no CPU time, so the fast link's 0.5 ms has added to it what an exchange costs real processes.
 */
import { mean } from './runner/statistics.ts'
import type { Study } from './runner/study.ts'
import { measure, type SuiteRun } from './suite/measure.ts'
import { DEVELOPMENT } from './suite/tasks.ts'

/** `two`: the wall time that two-cores.ts loses on HalfCheetah. `further`: the main thread's CPU time for each member beyond two, from a group of four. */
const EXCHANGE_MS = { two: 3.3, further: 1.2 }

const latencyMs = (peers: number) => 0.5 + EXCHANGE_MS.two + EXCHANGE_MS.further * (peers - 2)
const fast = (peers: number) => ({ peers, flags: { latency: `${latencyMs(peers).toFixed(1)}ms`, bandwidth: '1000Mbit/s' } })
const slow = (peers: number) => ({ peers, flags: { latency: '40ms', bandwidth: '20Mbit/s' } })

export const study: Study<SuiteRun & { readonly threshold: number }> = {
  setup: { evaluations: 25, flags: { mode: 'free', 'update-time': '1s' } },
  tasks: { HalfCheetah: { ...DEVELOPMENT.HalfCheetah, episodes: 4, threshold: 2_800 } },
  sides: { one: { peers: 1 }, fast4: fast(4), fast8: fast(8), slow2: slow(2), slow8: slow(8) },
  seeds: { first: 1, count: 3 },
  figure: { name: 'allSeconds', better: 'lower' },
  async measure(run) {
    const { figures, curve = [] } = await measure(run)
    const reached = curve.find((_, i) => i >= 2 && mean(curve.slice(i - 2, i + 1).map(([, value]) => value)) >= run.threshold)
    return { figures: { ...figures, seconds: reached?.[2] ?? Infinity, allSeconds: curve.at(-1)![2]! }, curve }
  },
}
