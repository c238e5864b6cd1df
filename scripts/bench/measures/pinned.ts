/** Python programs that step or train on given cores, alone or side by side: their steady rate, return and memory. It needs Linux and taskset. */
import { execFile } from 'node:child_process'
import { join, resolve } from 'node:path'
import { promisify } from 'node:util'
import { scratchFolder } from '../../../test/support/scratch.ts'
import { Misuse } from '../../usage.ts'
import { useBuiltPackage } from '../python/package.ts'
import { mean } from '../runner/statistics.ts'
import type { Run } from '../runner/study.ts'
import { descendants } from './cpu.ts'
import { proportionalMegabytes } from './memory.ts'

/** Milliseconds between two readings of the memory, each of which walks the processes' page tables. */
const LOOK_MS = 1_000

/** The share of a run's steps that is not timed, because workers start and V8 compiles. */
const WARM_UP = 0.2

/** The distance between the seeds of programs side by side: more than any study has seeds. */
const SEED_STRIDE = 1_000

/** Where Python caches compiled modules, so that runs start quickly and write nothing into the checkout. */
const BYTECODE = join(import.meta.dirname, '../../../node_modules/.cache/bench-bytecode')

export interface PinnedRun extends Run<'env' | 'steps' | 'python'> {
  /** Relative to scripts/bench. It gets the run as JSON, and prints a Report as its last line. */
  readonly script: string
  /** One program runs for each entry, all at once, on those cores as taskset lists them. */
  readonly cores: readonly string[]
}

/** Seconds are those of the machine's monotonic clock, which all processes share. */
type Progress = readonly (readonly [seconds: number, steps: number])[]

interface Report {
  readonly progress: Progress
  readonly figures: Readonly<Record<string, number>>
}

const nowSeconds = () => Number(process.hrtime.bigint()) / 1e9

/** The rate and memory are sums over the programs, and their own figures are means. */
export async function pinned(run: PinnedRun) {
  await useBuiltPackage()
  const readings: (readonly [seconds: number, megabytes: number])[] = []
  const watch = setInterval(() => readings.push([nowSeconds(), proportionalMegabytes(descendants())]), LOOK_MS)
  const running = run.cores.map((cores, i) => reportOf({ ...run, seed: run.seed + i * SEED_STRIDE }, cores))
  await Promise.allSettled(running)
  clearInterval(watch)
  const reports = await Promise.all(running)
  const stepsPerSecond = steadyRate(reports.map(({ progress }) => progress))
  const ended = Math.min(...reports.map(({ progress }) => progress.at(-1)![0]))
  const megabytes = Math.max(...readings.flatMap(([at, value]) => (at <= ended ? value : [])))
  const { figures } = reports[0]!
  const own = Object.keys(figures).map((name) => [name, mean(reports.map((report) => report.figures[name]!))] as const)
  return { figures: { stepsPerSecond, megabytes, ...Object.fromEntries(own) }, reports }
}

async function reportOf(run: PinnedRun, cores: string): Promise<Report> {
  const python = run.python.includes('/') ? resolve(run.python) : run.python
  const words = ['-c', cores, python, join(import.meta.dirname, '..', run.script), JSON.stringify(run)]
  const env = { ...process.env, MUJOCO_GL: 'disable', PYTHONPYCACHEPREFIX: BYTECODE, PYTHONDONTWRITEBYTECODE: '' }
  const { stdout } = await promisify(execFile)('taskset', words, { cwd: scratchFolder(), env, maxBuffer: Infinity })
  return JSON.parse(stdout.trimEnd().split('\n').at(-1)!)
}

/** Steps a second of all programs together, while all are warm and none has made its last report, which may include saving. */
export function steadyRate(all: readonly Progress[]): number {
  const from = Math.max(...all.map((progress) => progress.find(([, steps]) => steps >= WARM_UP * progress.at(-1)![1])?.[0] ?? Infinity))
  const to = Math.min(...all.map((progress) => progress.at(-1)?.[0] ?? 0))
  return all.reduce((sum, progress) => sum + slope(progress.filter(([at]) => at >= from && at < to)), 0)
}

/** By least squares, because steps are reported late and a rollout at a time. */
function slope(progress: Progress): number {
  if (progress.length < 2) throw new Misuse('The run was too short to time; give more --steps')
  const centre = mean(progress.map(([at]) => at))
  return mean(progress.map(([at, steps]) => (at - centre) * steps)) / mean(progress.map(([at]) => (at - centre) ** 2))
}
