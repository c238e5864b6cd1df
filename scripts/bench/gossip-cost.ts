/**
 * What gossip costs at full speed: eight real peers on a fast environment, beside eight separate runs with the same sizes, which each make
 * an eighth of the steps. CPU time counts all threads, from the first step until all processes together have made `--steps`. `steady` is the
 * rate in the second half, when V8 has compiled most of the code. `learner`, `main` and `others` are the cores that those threads
 * take. The task `Pair` has two peers, and the side `default` lets them form a group where that pays. The final return is greedy. Needs Linux and `npm run build`.
 */
import { readdirSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { readText } from '../../src/platform/node/cgroups.ts'
import { askDaemon } from '../../src/platform/node/control.ts'
import { BUILT, grapevine, inCheckout } from './measures/command.ts'
import { CpuWatch } from './measures/cpu.ts'
import { type Daemon, type DaemonRun, withDaemons } from './measures/daemons.ts'
import type { Result, Run, Study } from './runner/study.ts'

const LOOK_MS = 1_000

interface Reading {
  readonly made: number
  readonly seconds: number
  readonly atMs: number
  readonly threads: Record<'learner' | 'main' | 'others', number>
}

type CostRun = DaemonRun & Run<'steps'> & { readonly isSeparate?: true }

export const study: Study<CostRun> = {
  setup: { peers: 8, steps: 4_000_000, flags: { cooperation: 'gossip' } },
  tasks: {
    Arm: { env: inCheckout('scripts/bench/tasks/arm.ts') },
    Pair: { env: inCheckout('scripts/bench/tasks/arm.ts'), peers: 2 },
    // Four paced peers, whose return confirms the simulator's.
    Advertising: {
      env: inCheckout('scripts/bench/tasks/advertising.ts'),
      peers: 4,
      steps: 120_000,
      flags: { 'set.maxStepsPerSecond': '600' },
    },
  },
  defaultTasks: ['Arm'],
  sides: { separate: { isSeparate: true }, gossip: {}, default: { flags: { cooperation: 'auto' } }, one: { peers: 1 } },
  defaultSides: ['separate', 'gossip', 'one'],
  seeds: { first: 1, count: 3 },
  figure: { name: 'stepsPerCpuSecond', better: 'higher' },
  measure(run) {
    const flags = { ...run.flags, 'set.horizonSteps': String(run.steps), 'set.horizonCounts': 'total' }
    const programs = { launcher: inCheckout(BUILT), joiner: inCheckout(BUILT) }
    const daemons = { ...run, ...programs, flags, suffixes: Array(run.peers).fill(['--cores=1', '--eval-every=0']) }
    if (!run.isSeparate) return withDaemons(daemons, (all) => watch(all, run))
    // Each run pauses until all have started, as the peers of a swarm wait for each other.
    const withRest = (started: readonly Daemon[]): Promise<Result> =>
      started.length === run.peers
        ? watch(started, run)
        : withDaemons({ ...daemons, peers: 1 }, async ([daemon]) => {
            await askDaemon(daemon.dataDir, 'pause')
            return withRest([...started, daemon])
          })
    return withRest([])
  },
}

async function watch(all: readonly Daemon[], { steps, env }: CostRun): Promise<Result> {
  const [both, own] = [new CpuWatch(all.map(({ pid }) => pid)), new CpuWatch()]
  const reach = async (wanted: number): Promise<Reading> => {
    for (; ; await sleep(LOOK_MS)) {
      const made = (await Promise.all(all.map((daemon) => daemon.status()))).reduce((sum, status) => sum + status.steps, 0)
      if (made >= wanted) return { made, seconds: both.seconds - own.seconds, atMs: performance.now(), threads: threadSeconds(all) }
    }
  }
  const tell = (command: 'pause' | 'resume'): Promise<unknown> => Promise.all(all.map(({ dataDir }) => askDaemon(dataDir, command)))
  await tell('resume')
  const [first, half, end] = [await reach(0), await reach(steps / 2), await reach(steps)]
  await tell('pause')
  const since = ({ made, seconds }: typeof first): number => (end.made - made) / (end.seconds - seconds)
  const { counters, steps: ownSteps } = await all[0]!.status()
  await askDaemon(all[0]!.dataDir, 'checkpoint')
  const [{ mean }] = grapevine('eval', all[0]!.dataDir, '--env', env, '--of', 'self', '--deterministic', '--episodes', 100, '--seed', 1)
  const wall = (end.atMs - first.atMs) / 1_000
  const cores = (name: keyof Reading['threads']) => (end.threads[name] - first.threads[name]) / wall
  return {
    figures: {
      ...{ stepsPerCpuSecond: since(first), steady: since(half), stepsPerSecond: (end.made - first.made) / wall },
      ...{ learner: cores('learner'), main: cores('main'), others: cores('others') },
      ...{ finalReturn: mean, stepsPerRound: ownSteps / counters.published! },
    },
  }
}

/** The CPU time of the daemons' learners, of their main threads, and of the others, which are mostly V8's compiler and collector. */
function threadSeconds(all: readonly Daemon[]): Reading['threads'] {
  const seconds = { learner: 0, main: 0, others: 0 }
  for (const { pid } of all) {
    for (const thread of readdirSync(`/proc/${pid}/task`)) {
      const read = (name: string) => readText(`/proc/${pid}/task/${thread}/${name}`) ?? '0'
      const kind = thread === String(pid) ? 'main' : read('comm').startsWith('learner') ? 'learner' : 'others'
      seconds[kind] += Number.parseInt(read('schedstat'), 10) / 1e9
    }
  }
  return seconds
}
