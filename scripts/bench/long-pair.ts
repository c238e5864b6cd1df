/**
 * Two real peers with the defaults and `minutes=60`, each on a core of its own, beside two separate runs. `stepsPerSecond` is the sum of
 * both over `limit` seconds after the first minute, and the training return is that at their end. It needs taskset, MuJoCo, minatar and
 * idle cores.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { inCheckout } from './measures/command.ts'
import { type Daemon, withDaemons } from './measures/daemons.ts'
import { mean } from './runner/statistics.ts'
import type { Result, Run, Study } from './runner/study.ts'

const FIRST_MINUTE_MS = 60_000

export const study: Study<Run<'env' | 'flags' | 'limit' | 'peers'> & { readonly before?: string }> = {
  setup: { flags: { algo: 'ppo', until: 'minutes=60' }, limit: 45 },
  tasks: {
    HalfCheetah: { env: inCheckout('scripts/bench/tasks/cheetah.py') },
    Breakout: { env: inCheckout('scripts/bench/tasks/minatar_breakout.py') },
  },
  sides: { separate: { peers: 1 }, two: { peers: 2 }, before: { peers: 2, before: '' } },
  seeds: { first: 1, count: 2 },
  figure: { name: 'stepsPerSecond', better: 'higher' },
  measure({ limit, before, ...run }) {
    const prefixes = [0, 1].map((core) => ['taskset', '-c', String(core)])
    const each = { ...run, launcher: inCheckout('src/cli/grapevine.cjs', before) }
    return withDaemons({ ...each, prefixes }, (all) =>
      all.length === 2
        ? timed(all, limit)
        : withDaemons({ ...each, prefixes: prefixes.slice(1) }, (other) => timed([...all, ...other], limit)),
    )
  },
}

async function timed(all: readonly Daemon[], seconds: number): Promise<Result> {
  await sleep(FIRST_MINUTE_MS)
  const [first, beganMs] = [await Promise.all(all.map((daemon) => daemon.status())), performance.now()]
  await sleep(1_000 * seconds)
  const last = await Promise.all(all.map((daemon) => daemon.status()))
  const [steps, updates] = [last.reduce((sum, status, i) => sum + status.steps - first[i]!.steps, 0), last[0]!.updates - first[0]!.updates]
  const { group } = last[0]!
  const figures = {
    stepsPerSecond: (1_000 * steps) / (performance.now() - beganMs),
    trainingReturn: mean(last.map(({ returnMean }) => returnMean ?? Number.NaN)),
    ...{ updates, members: group?.peers ?? 1, waiting: group?.times?.waiting ?? Number.NaN },
    shownSpeedup: group?.speedup?.factor ?? Number.NaN,
  }
  return { figures }
}
