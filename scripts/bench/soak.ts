/**
 * `npm run bench -- soak`: the resident memory of paced peers over two hours (--limit), of which the last is killed and restarted after
 * each of twelve periods. A figure is the mean of a period's last tenth. The curve has the minutes, the MiB of all, those of each, and the creator's published snapshots.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { LAUNCHER } from './measures/command.ts'
import { type Daemon, type DaemonRun, withDaemons } from './measures/daemons.ts'
import { residentMegabytes } from './measures/memory.ts'
import type { Run, Study } from './runner/study.ts'

const PERIODS = 12
const SAMPLES = 20

async function meanMemory(all: readonly Daemon[], overMs: number): Promise<number[]> {
  const means = all.map(() => 0)
  for (let sample = 0; sample < SAMPLES; sample++) {
    await sleep(overMs / SAMPLES)
    for (const [index, { pid }] of all.entries()) means[index]! += residentMegabytes(pid) / SAMPLES
  }
  return means.map(Math.round)
}

export const study: Study<DaemonRun & Run<'limit'>> = {
  setup: { env: `${import.meta.dirname}/tasks/arm.ts`, peers: 4, limit: 7_200, flags: { 'set.maxStepsPerSecond': '50' } },
  sides: { gossip: { flags: { cooperation: 'gossip' } }, group: {} },
  defaultSides: ['gossip'],
  seeds: { first: 1, count: 1 },
  figure: { name: 'growth', better: 'lower' },
  measure(run) {
    const suffixes = Array.from({ length: run.peers }, () => [`--until=minutes=${Math.ceil(run.limit / 60) + 10}`])
    return withDaemons({ ...run, suffixes, joiner: LAUNCHER, waits: false }, async (all) => {
      const periodMs = (1_000 * run.limit) / PERIODS
      const curve: [number, number, ...number[]][] = []
      for (let period = 1; period <= PERIODS; period++) {
        if (period > 1) all.push(await all.pop()!.restarted())
        await sleep(0.9 * periodMs)
        const each = await meanMemory(all, 0.1 * periodMs)
        curve.push([
          (period * periodMs) / 60_000,
          each.reduce((sum, one) => sum + one),
          ...each,
          (await all[0].status()).counters.published!,
        ])
        console.error(curve.at(-1)!.join(' '))
      }
      const [firstMiB, lastMiB] = [curve[0]![1], curve.at(-1)![1]]
      return { figures: { firstMiB, lastMiB, growth: lastMiB / firstMiB }, curve }
    })
  },
}
