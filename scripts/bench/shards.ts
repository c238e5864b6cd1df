/**
 * A bound on the speed-up of 16 cores, which fewer cores can measure: all CPU time per step with `--cores 1`, over that of the busiest
 * thread with `--cores 16`. Warm-up and measurement each last `--limit` seconds, rounded up to whole iterations. It needs Linux and MuJoCo.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { PeerStatus } from '../../src/observe/events.ts'
import { descendants, processSeconds, threadSeconds } from './measures/cpu.ts'
import { type DaemonRun, withDaemons } from './measures/daemons.ts'
import { useBuiltPackage } from './python/package.ts'
import type { Result, Run, Study } from './runner/study.ts'

/** Milliseconds between two requests for the status, each of which costs the daemon's main thread CPU time. */
const LOOK_MS = 250
const MEBIBYTE = 2 ** 20

const task = (file: string, values: number, flags = {}) => ({ env: `./scripts/bench/tasks/${file}`, observationBytes: 4 * values, flags })

export const study: Study<DaemonRun & Run<'steps' | 'limit'> & { readonly observationBytes: number }> = {
  setup: { peers: 1, steps: 30_000_000, limit: 5, flags: { algo: 'ppo' } },
  tasks: {
    cheetah: task('cheetah.py', 17),
    stock: task('stock.py', 13),
    module: task('stock.ts', 13),
    breakout: task('breakout.ts', 10 * 10 * 4),
    camera: task('side.ts', 84 * 84 * 3, { 'set.env.side': '84', 'set.env.colours': '3' }),
    gru: task('stock.py', 13, { 'set.memory': '64' }),
  },
  sides: { 'cores-1': { flags: { cores: '1' } }, 'cores-16': { flags: { cores: '16' } } },
  seeds: { first: 1, count: 1 },
  figure: { name: 'threadUs', better: 'lower' },
  async measure(run) {
    const flags = { until: `total=${run.steps}`, ...run.flags }
    return withDaemons({ ...run, flags, launcher: await useBuiltPackage() }, async ([daemon]) => {
      const read = async () => {
        await sleep(1_000 * run.limit)
        const status = await nextRollout(() => daemon.status())
        const workers = new Map(descendants(daemon.pid).map((pid) => [pid, processSeconds(pid)]))
        return { status, workers, threads: threadSeconds(daemon.pid) }
      }
      while ((await daemon.status()).updates === 0) await sleep(LOOK_MS)
      const [from, to] = [await read(), await read()]
      const { shards, workers, rollout } = to.status.machine!
      const iterations = rolloutsOf(to.status) - rolloutsOf(from.status)
      const perStep = (kind: 'threads' | 'workers', id: number) =>
        (1e6 * (to[kind].get(id)! - (from[kind].get(id) ?? 0))) / (iterations * rollout)
      const all = (kind: 'threads' | 'workers') => [...to[kind].keys()].map((id) => perStep(kind, id))
      const figures = {
        ...{ shards, workers, rollout, iterations },
        totalUs: [...all('threads'), ...all('workers')].reduce((sum, each) => sum + each),
        threadUs: Math.max(...all('threads')),
        mainThreadUs: perStep('threads', daemon.pid),
        workerUs: Math.max(0, ...all('workers')),
        daemonMiB: to.status.counters.memoryBytes! / MEBIBYTE,
        observationsMiB: (rollout * run.observationBytes) / MEBIBYTE,
      }
      return { figures }
    })
  },
  derive: ([one, ...others]) => [
    one!,
    ...others.map((row) => ({ ...row, results: row.results.map((own, i) => compared(own, one!.results[i]!)) })),
  ],
}

const rolloutsOf = ({ steps, machine }: PeerStatus) => Math.floor(steps / machine!.rollout)

/** The first status after another rollout is complete, so that all readings fall on the same phase of an iteration. */
async function nextRollout(status: () => Promise<PeerStatus>): Promise<PeerStatus> {
  const before = rolloutsOf(await status())
  for (;;) {
    await sleep(LOOK_MS)
    const now = await status()
    if (rolloutsOf(now) > before) return now
  }
}

function compared({ figures: many }: Result, { figures: one }: Result): Result {
  const figures = {
    ...many,
    threadBound: one.totalUs! / many.threadUs!,
    ...(many.workerUs! > 0 && { workerBound: one.totalUs! / many.workerUs! }),
    ...(many.shards! > one.shards! && { shardMiB: (many.daemonMiB! - one.daemonMiB!) / (many.shards! - one.shards!) }),
  }
  return { figures }
}
