/**
 * The share of time that workers are `busy` in an environment that sleeps, which stands for a machine with many cores. `pause` is the share of each
 * iteration's longest gap between steps: without lag that is the update, which `--set epochs=N` brings to a third. It needs taskset and idle cores.
 */
import { Misuse } from '../usage.ts'
import { type PinnedRun, pinned, WARM_UP } from './measures/pinned.ts'
import { mean } from './runner/statistics.ts'
import type { Run, Study } from './runner/study.ts'

export const study: Study<PinnedRun & Run<'flags'>> = {
  setup: {
    ...{ script: 'cores/run.py', python: 'python3', cores: ['0,1'], steps: 6_144 },
    flags: { 'set.environments': '8', 'set.rolloutLength': '32', 'set.layers': '[256,256]', 'set.batchSize': '64', 'set.epochs': '20' },
  },
  tasks: { waiting: { env: 'cores/environments.py:Waiting' } },
  sides: { before: { before: '' }, 'no-lag': { flags: { 'set.policyLag': '0' } }, now: { flags: { 'set.policyLag': '1' } } },
  seeds: { first: 1, count: 1 },
  figure: { name: 'busy', better: 'higher' },
  async measure(run) {
    const { figures, log } = await pinned(run)
    return { figures: { ...workerShares(log, Number(run.flags['set.rolloutLength'])), ...figures } }
  },
}

/** Means over the workers, in whole iterations after the warm-up. `log` has a row for each step: its end, duration, process and instance. */
export function workerShares(log: readonly (readonly number[])[], rolloutLength: number) {
  const all = log.map(([end = 0, seconds = 0, pid, instance]) => ({ end, seconds, pid, instance }))
  const shares = [...Map.groupBy(all.slice(WARM_UP * all.length), ({ pid }) => pid).values()].map((steps) => {
    const perIteration = rolloutLength * new Set(steps.map(({ instance }) => instance)).size
    const iterations = Math.floor((steps.length - 1) / perIteration)
    if (iterations === 0) throw new Misuse('A worker made no whole iteration; give more --steps')
    const gaps = steps.slice(1, 1 + iterations * perIteration).map(({ end, seconds }, i) => end - seconds - steps[i]!.end)
    const longest = Array.from({ length: iterations }, (_, i) => Math.max(...gaps.slice(i * perIteration, (i + 1) * perIteration)))
    const iterationSeconds = (steps[gaps.length]!.end - steps[0]!.end) / iterations
    return { busy: 1 - (mean(gaps) * perIteration) / iterationSeconds, pause: mean(longest) / iterationSeconds }
  })
  return { workers: shares.length, busy: mean(shares.map(({ busy }) => busy)), pause: mean(shares.map(({ pause }) => pause)) }
}
