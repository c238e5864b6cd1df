/**
 * Real peers train default PPO without a budget, for 5M steps in all. After a fifth of them, one episode diverges. The creator's last
 * policy is compared with its best one, and its training return in the last twentieth with that of the best twentieth. Memory and disk are
 * those of all peers: their growth is from the twentieth after half of the steps to the last one.
 */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { inCheckout, LAUNCHER } from './measures/command.ts'
import { type Daemon, type DaemonRun, withDaemons } from './measures/daemons.ts'
import { proportionalMegabytes } from './measures/memory.ts'
import { meanWithError } from './runner/statistics.ts'
import type { Result, Run, Study } from './runner/study.ts'

const PARTS = 20
const SAMPLE_MS = 500
const EPISODES = 200

type Sample = [steps: number, returnMean: number, memoryMiB: number, diskMiB: number]

export const study: Study<DaemonRun & Run<'steps'>> = {
  setup: { env: inCheckout('scripts/bench/tasks/diverging.ts'), steps: 5_000_000 },
  tasks: Object.fromEntries(['CartPole-v1', 'Acrobot-v1', 'Pendulum-v1'].map((name) => [name, { flags: { 'set.env.name': name } }])),
  sides: { alone: { peers: 1 }, gossip: { peers: 4, flags: { cooperation: 'gossip' } } },
  seeds: { first: 1_030, count: 1 },
  figure: { name: 'last', better: 'higher' },
  async measure(run) {
    const folder = mkdtempSync(join(tmpdir(), 'grapevine-bench-'))
    const trigger = join(folder, 'diverge')
    const flags = { ...run.flags, 'set.env.role': '{role}', 'set.env.trigger': trigger }
    // A limit beside a goal is no budget, and ends the peers if the benchmark is killed.
    const suffixes = Array.from({ length: run.peers }, () => ['--until=solved,minutes=60', '--threshold=1e9'])
    try {
      return await withDaemons({ ...run, flags, suffixes, joiner: LAUNCHER }, (all) => watch(all, run, trigger))
    } finally {
      rmSync(folder, { recursive: true })
    }
  },
}

async function watch(all: readonly [Daemon, ...Daemon[]], { env, steps }: Run<'env' | 'steps'>, trigger: string): Promise<Result> {
  const curve: Sample[] = []
  for (let made = 0; made < steps; await sleep(SAMPLE_MS)) {
    const statuses = await Promise.all(all.map((daemon) => daemon.status()))
    const now = statuses.reduce((sum, status) => sum + status.steps, 0)
    if (made < steps / 5 && now >= steps / 5) writeFileSync(trigger, '')
    made = now
    const disk = all.reduce((sum, { dataDir }) => sum + megabytesIn(dataDir), 0)
    curve.push([made, statuses[0]!.returnMean ?? Number.NaN, proportionalMegabytes(all.map(({ pid }) => pid)), disk])
  }
  const inPart = (part: number, column: number): number =>
    meanWithError(curve.flatMap((each) => (Math.floor((PARTS * each[0]) / steps) === part ? each[column]! : []))).mean
  const returns = Array.from({ length: PARTS }, (_, part) => inPart(part, 1))
  const [best, last] = [evaluated(all[0], env, 'best'), evaluated(all[0], env, 'self')]
  const figures = {
    ...{ best: best.mean, last: last.mean, error: last.std / Math.sqrt(EPISODES) },
    ...{ trainingPeak: Math.max(...returns.filter(Number.isFinite)), trainingLast: returns.at(-1)! },
    ...{ memoryMiB: inPart(PARTS - 1, 2), memoryGrowth: inPart(PARTS - 1, 2) / inPart(PARTS / 2, 2) },
    ...{ diskMiB: inPart(PARTS - 1, 3), diskGrowth: inPart(PARTS - 1, 3) / inPart(PARTS / 2, 3) },
    diverged: Number(!existsSync(trigger)),
  }
  return { figures, curve }
}

function evaluated({ dataDir }: Daemon, env: string, replica: string): { readonly mean: number; readonly std: number } {
  const words = ['eval', dataDir, '--env', env, '--of', replica, '--deterministic', '--episodes', String(EPISODES), '--json']
  return JSON.parse(execFileSync(process.execPath, [LAUNCHER, ...words], { encoding: 'utf8' }))
}

/** A file may be replaced while the folder is read. */
function megabytesIn(folder: string): number {
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' })
  return names.reduce((sum, name) => sum + (statSync(join(folder, name), { throwIfNoEntry: false })?.size ?? 0), 0) / 2 ** 20
}
