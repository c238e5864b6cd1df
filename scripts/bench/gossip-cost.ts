/**
 * What sharing a run costs at full speed: real peers beside as many separate runs with the same sizes, and the same steps in all. CPU time
 * counts all threads and processes, from the first step until all together have made `--steps`. `steady` is the rate in the second half, when
 * V8 has compiled most of the code. `python`, `learner`, `main` and `others` are the microseconds of CPU time that a step takes in each.
 * The side `default` lets the peers form a group where that pays. The final return is greedy. Needs Linux, and Gymnasium with MuJoCo.
 */
import { existsSync, readdirSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { readText } from '../../src/platform/node/cgroups.ts'
import { askDaemon } from '../../src/platform/node/control.ts'
import { grapevine, inCheckout } from './measures/command.ts'
import { descendants } from './measures/cpu.ts'
import { type Daemon, type DaemonRun, withDaemons } from './measures/daemons.ts'
import { useBuiltPackage } from './python/package.ts'
import type { Result, Run, Study } from './runner/study.ts'

const LOOK_MS = 1_000

interface Reading {
  readonly made: number
  readonly atMs: number
  readonly seconds: Record<'python' | 'learner' | 'main' | 'others', number>
}

interface CostRun extends DaemonRun, Run<'steps'> {
  readonly isSeparate?: true
  /** Each of two peers has a core to itself, and default settings. Otherwise each plans for one core, and makes no evaluations. */
  readonly isPinned?: true
}

const SWIMMERS = { env: 'gym:Swimmer-v5', peers: 2, steps: 120_000, isPinned: true } as const

export const study: Study<CostRun> = {
  setup: { peers: 8, steps: 4_000_000, flags: { cooperation: 'gossip' } },
  tasks: {
    Id: SWIMMERS,
    Stock: { ...SWIMMERS, env: inCheckout('scripts/bench/tasks/stock.py'), steps: 400_000 },
    File: { ...SWIMMERS, env: inCheckout('scripts/bench/tasks/swimmer.py') },
    Lambda: { ...SWIMMERS, interpreter: 'python3', launcher: inCheckout('scripts/bench/python/peer.py') },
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
  defaultTasks: ['Id', 'File', 'Lambda'],
  sides: { separate: { isSeparate: true }, gossip: {}, default: { flags: { cooperation: 'auto' } }, one: { peers: 1 } },
  defaultSides: ['separate', 'default'],
  applies: (task, side) => task !== 'Lambda' || side !== 'gossip',
  seeds: { first: 1, count: 3 },
  figure: { name: 'stepsPerCpuSecond', better: 'higher' },
  async measure(run) {
    const built = await useBuiltPackage()
    const flags = { ...run.flags, 'set.horizonSteps': String(run.steps), 'set.horizonCounts': 'total' }
    const programs = run.launcher ? {} : { launcher: built, joiner: built }
    const prefixes = run.isPinned ? ['0', '1'].map((core) => ['taskset', '-c', core]) : []
    const suffixes = run.isPinned ? [] : Array(run.peers).fill(['--cores=1', '--eval-every=0'])
    const daemons = { ...run, ...programs, flags, prefixes, suffixes }
    if (!run.isSeparate) return withDaemons(daemons, (all) => watch(all, run))
    // Each run pauses until all have started, as the peers of a swarm wait for each other.
    const withRest = (started: readonly Daemon[]): Promise<Result> =>
      started.length === run.peers
        ? watch(started, run)
        : withDaemons({ ...daemons, peers: 1, prefixes: prefixes.slice(started.length) }, async ([daemon]) => {
            await askDaemon(daemon.dataDir, 'pause')
            return withRest([...started, daemon])
          })
    return withRest([])
  },
}

async function watch(all: readonly Daemon[], { steps, env }: CostRun): Promise<Result> {
  const reach = async (wanted: number): Promise<Reading> => {
    for (; ; await sleep(LOOK_MS)) {
      const made = (await Promise.all(all.map((daemon) => daemon.status()))).reduce((sum, status) => sum + status.steps, 0)
      if (made >= wanted) return { made, atMs: performance.now(), seconds: cpuSeconds(all) }
    }
  }
  const tell = (command: 'pause' | 'resume'): Promise<unknown> => Promise.all(all.map(({ dataDir }) => askDaemon(dataDir, command)))
  await tell('resume')
  const [first, half, end] = [await reach(0), await reach(steps / 2), await reach(steps)]
  await tell('pause')
  const sum = (seconds: Reading['seconds']): number => Object.values(seconds).reduce((a, b) => a + b)
  const since = ({ made, seconds }: typeof first): number => (end.made - made) / (sum(end.seconds) - sum(seconds))
  const { counters, steps: ownSteps } = await all[0]!.status()
  await askDaemon(all[0]!.dataDir, 'checkpoint')
  const [{ mean }] = grapevine('eval', all[0]!.dataDir, '--env', env, '--of', 'self', '--deterministic', '--episodes', 20, '--seed', 1)
  const wall = (end.atMs - first.atMs) / 1_000
  const micros = (name: keyof Reading['seconds']) => (1e6 * (end.seconds[name] - first.seconds[name])) / (end.made - first.made)
  return {
    figures: {
      ...{ stepsPerCpuSecond: since(first), steady: since(half), stepsPerSecond: (end.made - first.made) / wall },
      ...{ python: micros('python'), learner: micros('learner'), main: micros('main'), others: micros('others') },
      ...{ finalReturn: mean, stepsPerRound: ownSteps / counters.published! },
    },
  }
}

/** The CPU time of Python, of the daemons' learners and main threads, and of their others, which are mostly V8's compiler and collector. */
function cpuSeconds(all: readonly Daemon[]): Reading['seconds'] {
  const seconds = { python: 0, learner: 0, main: 0, others: 0 }
  for (const pid of all.flatMap((daemon) => [daemon.pid, ...descendants(daemon.pid)]).filter((one) => existsSync(`/proc/${one}`))) {
    const isPython = /^[^\0]*python/.test(readText(`/proc/${pid}/cmdline`) ?? '')
    for (const thread of readdirSync(`/proc/${pid}/task`)) {
      const read = (name: string) => readText(`/proc/${pid}/task/${thread}/${name}`) ?? '0'
      const kind = isPython ? 'python' : thread === String(pid) ? 'main' : read('comm').startsWith('learner') ? 'learner' : 'others'
      seconds[kind] += Number.parseInt(read('schedstat'), 10) / 1e9
    }
  }
  return seconds
}
