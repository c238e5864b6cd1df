/**
 * `npm run bench -- average --python PYTHON`: milliseconds until processes on this machine, which start from independent vectors at the same moment and
 * do not learn, are within 1 % of their initial distance. A task is PEERSxFLOATS. Grapevine makes pairwise rounds, and hivemind (which PYTHON must
 * have) one all-reduce. A run's figures are medians of 20 repetitions; CPU time is per peer, memory is the largest process's peak.
 */

import { type AveragingProcess, type Look, meet, type Report, startAveraging } from '../../test/support/averaging.ts'
import { processTree } from '../../test/support/process-tree.ts'
import { peakMegabytes } from './measures/memory.ts'
import { ask, requirePython } from './python/program.ts'
import { median } from './runner/statistics.ts'
import type { Result, Run, Study } from './runner/study.ts'

const REPETITIONS = 20
/** Of the initial squared distance from the mean: 1 % of the distance. */
const NEAR_SQUARED = 1e-4
/** Rounds after which a run has failed. */
const MOST_ROUNDS = 60
/** Time for the order to start to reach every process. */
const NOTICE_MS = 100
/** After this a round of hivemind hangs: its own limit is 60 s. */
const HANGING_MS = 90_000

type Averaging = Run<'python' | 'flags'> & { readonly count: number; readonly floats: number; readonly hivemind: boolean }

export const study: Study<Averaging> = {
  setup: { python: 'python3', hivemind: false, flags: { strategy: 'pairwise', partner: 'exponential', codec: 'f32' } },
  tasks: {
    '2x5k': { count: 2, floats: 5_000 },
    '2x1M': { count: 2, floats: 1_000_000 },
    '2x10M': { count: 2, floats: 10_000_000 },
    '8x5k': { count: 8, floats: 5_000 },
    '8x1M': { count: 8, floats: 1_000_000 },
  },
  defaultTasks: ['8x1M', '2x10M'],
  sides: {
    hivemind: { hivemind: true },
    grapevine: {},
    f16: { flags: { codec: 'f16' } },
    int8: { flags: { codec: 'int8' } },
    matching: { flags: { partner: 'matching' } },
    random: { flags: { partner: 'random' } },
  },
  defaultSides: ['hivemind', 'grapevine'],
  seeds: { first: 1, count: 2 },
  figure: { name: 'milliseconds', better: 'lower' },
  measure: (run) => (run.hivemind ? hivemind(run) : grapevine(run)),
}

/** Rounds in which it did not bring all peers into one group are counted as `split`, and left out. */
async function hivemind({ python, count, floats }: Averaging): Promise<Result> {
  const program = await requirePython(python, 'average/hivemind_round.py', [count, floats], { detached: true })
  const root = program.child.pid!
  process.once('exit', () => process.kill(-root, 'SIGKILL'))
  process.once('SIGINT', () => process.exit(1))
  const hanging = setTimeout(() => {
    throw new Error(`A round of hivemind did not end within ${HANGING_MS / 1_000} s; run hivemind_round.py by hand to see why.`)
  }, HANGING_MS)
  const times: number[] = []
  for (let i = 0; i < REPETITIONS; i++) {
    const { milliseconds, together } = (await ask(program, {})) as { milliseconds: number; together: boolean }
    if (together) times.push(milliseconds)
    hanging.refresh()
  }
  const megabytes = Math.max(...processTree(root).map(({ pid }) => peakMegabytes(pid)))
  return { figures: { milliseconds: median(times), megabytes, split: REPETITIONS - times.length } }
}

async function grapevine({ count, floats, flags, seed }: Averaging): Promise<Result> {
  const processes = await Promise.all(Array.from({ length: count }, (_, index) => startAveraging({ index, dimension: floats, flags })))
  await meet(processes)
  // So many give the exact mean; a peer that began another would take CPU time from those that have not finished.
  const rounds = flags.partner === 'exponential' ? Math.log2(count) : MOST_ROUNDS
  const all: Result['figures'][] = []
  for (let i = 0; i < REPETITIONS; i++) all.push(await converge(processes, seed, rounds))
  const megabytes = Math.max(...processes.map(({ child }) => peakMegabytes(child.pid!)))
  await Promise.all(processes.map((process) => process.stop()))
  const medians = Object.keys(all[0]!).map((name) => [name, median(all.map((figures) => figures[name]!))])
  return { figures: { ...Object.fromEntries(medians), megabytes } }
}

/** `atMost`: rounds that a peer makes before it waits to hear whether more are needed. */
async function converge(processes: readonly AveragingProcess[], seed: number, atMost: number): Promise<Result['figures']> {
  const reports = await Promise.all(processes.map((process) => process.tell<Report>({ do: 'report' })))
  const rounds = Math.max(...reports.map(({ counters }) => counters.rounds ?? 0))
  for (const process of processes) await process.tell({ do: 'catchUp', rounds })
  const starts = await Promise.all(processes.map((process) => process.tell<string>({ do: 'start', seed })))
  await Promise.all(processes.map((process) => process.tell({ do: 'aim', starts })))
  const reached = near(processes, NEAR_SQUARED)
  const startMs = performance.timeOrigin + performance.now() + NOTICE_MS
  const figures = { cpuMs: 0, rounds: 0 }
  for (let made = 0; made < MOST_ROUNDS; made += atMost) {
    const order = { do: 'rounds', startMs, atMost } as const
    const tracked = await Promise.all(processes.map((process) => process.tell<{ track: readonly Look[] }>(order)))
    const tracks = tracked.map(({ track }) => track.filter((look, i) => i === 0 || !(look.atMs > reached())))
    figures.cpuMs += tracks.reduce((sum, track) => sum + track.at(-1)!.cpuMs, 0) / tracks.length
    figures.rounds += Math.max(...tracks.map((track) => track.length - 1))
    if (!Number.isNaN(reached())) return { milliseconds: reached() - startMs, ...figures }
  }
  throw new Error(`The peers are not near each other after ${MOST_ROUNDS} rounds.`)
}

/** Tells `processes` that it is enough when the sum of squares is `share` of what it was, by each one's latest look; answers when that was, NaN: never. */
function near(processes: readonly AveragingProcess[], share: number): () => number {
  const [first, latest] = [new Map<number, number>(), new Map<number, number>()]
  let reachedMs = Number.NaN
  const total = (of: ReadonlyMap<number, number>) => [...of.values()].reduce((sum, squared) => sum + squared, 0)
  for (const process of processes) {
    process.onLook = ({ atMs, squared }) => {
      if (!first.has(process.index)) first.set(process.index, squared)
      latest.set(process.index, squared)
      if (!Number.isNaN(reachedMs) || first.size < processes.length || total(latest) > share * total(first)) return
      reachedMs = atMs
      for (const each of processes) void each.tell({ do: 'enough' })
    }
  }
  return () => reachedMs
}
