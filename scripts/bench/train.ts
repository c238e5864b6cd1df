/**
 * How soon does a Python script have a good policy? `grapevine.train` and Stable-Baselines3's PPO, both with their defaults, on the same Gymnasium
 * environment: seconds from the start of the process until the mean of the last 100 training episodes has reached the threshold and the call has returned.
 *
 *   npm run bench -- train [--only cartpole,lander,courier] [--sides grapevine,sb3] [--seeds 3] [--limit 600] [--python python3] [--file train.jsonl]
 *
 * A run ends after --limit seconds, and is then printed as "over N s". Runs that --file holds are not made again, unless they met a lower limit.
 * It needs idle cores, and a Python with Stable-Baselines3 and Box2D. train/README.md has the method.
 */
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import type { PeerStatus } from '../../src/observe/events.ts'
import { askDaemon } from '../../src/platform/node/control.ts'
import { chosen, numberOf } from '../usage.ts'
import { Kept } from './kept.ts'
import { median } from './learn/statistics.ts'
import { printTable } from './markdown.ts'
import { startPython } from './python/program.ts'

const ROOT = join(import.meta.dirname, '../..')

const TASKS: Readonly<Record<string, { readonly env: string; readonly threshold: number }>> = {
  cartpole: { env: 'CartPole-v1', threshold: 475 },
  lander: { env: 'LunarLander-v3', threshold: 200 },
  courier: { env: join(ROOT, 'test/support/courier/courier.py'), threshold: 0.9 },
}

const SIDES = ['grapevine', 'sb3']

/** Milliseconds between two questions to a daemon that has made no step yet. */
const LOOK_MS = 20

interface Cell {
  readonly task: string
  readonly side: string
  readonly seed: number
  /** Seconds after which it ends. */
  readonly limit: number
}

interface Run extends Cell {
  /** From the start of the process, as the next; null: not within the limit. */
  readonly seconds: number | null
  readonly firstStepSeconds: number
  readonly steps: number
  /** Mean of fresh episodes with greedy actions. */
  readonly finalReturn: number
}

export async function main(args: string[]): Promise<void> {
  const { values } = parseArgs({
    args,
    options: {
      only: { type: 'string', default: Object.keys(TASKS).join() },
      sides: { type: 'string', default: SIDES.join() },
      seeds: { type: 'string', default: '3' },
      limit: { type: 'string', default: '600' },
      python: { type: 'string', default: 'python3' },
      file: { type: 'string', default: 'train.jsonl' },
    },
  })
  const tasks = values.only.split(',').map((task) => chosen('only', 'task', task, Object.keys(TASKS)))
  const sides = values.sides.split(',').map((side) => chosen('sides', 'side', side, SIDES))
  const seeds = Array.from({ length: numberOf(values, 'seeds') }, (_, i) => i + 1)
  const limit = numberOf(values, 'limit')
  const kept = new Kept<Run>(values.file)
  const runOf = (task: string, side: string, seed: number) =>
    kept.all.findLast((run) => run.task === task && run.side === side && run.seed === seed && (run.seconds !== null || run.limit >= limit))
  const cells = seeds.flatMap((seed) => tasks.flatMap((task) => sides.map((side) => ({ task, side, seed, limit }))))
  const folder = mkdtempSync(join(tmpdir(), 'grapevine-bench-'))
  try {
    if (sides.includes('grapevine')) useBuiltPackage(join(folder, 'package'))
    for (const cell of cells) {
      if (!runOf(cell.task, cell.side, cell.seed)) kept.add(await measure(cell, values.python, mkdtempSync(join(folder, 'run-'))))
    }
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
  const rows = tasks.flatMap((task) => {
    const [ours = [], theirs = []] = SIDES.map((side) => seeds.flatMap((seed) => runOf(task, side, seed) ?? []))
    return [rowOf(ours, timesSooner(ours, theirs)), rowOf(theirs, '')].filter((row) => row !== null)
  })
  printTable(['task', 'side', 'median', 'times sooner', 'each seed (final return)', 'steps', 'first step'], rows)
}

/** The daemon as the wheel has it, and this tree's Python package. */
function useBuiltPackage(folder: string): void {
  execFileSync(process.execPath, [join(ROOT, 'scripts/build.ts'), folder, '--no-types', '--no-prebuild'], {
    stdio: ['ignore', 'ignore', 'inherit'],
  })
  process.env.GRAPEVINE = `"${process.execPath}" "${join(folder, 'lib/cli/grapevine.cjs')}"`
  process.env.PYTHONPATH = [join(ROOT, 'src/python'), process.env.PYTHONPATH ?? []].flat().join(delimiter)
}

async function measure(cell: Cell, python: string, dataDir: string): Promise<Run> {
  const { task, side, seed, limit } = cell
  const { env, threshold } = TASKS[task]!
  const words = [side, env, threshold, seed, limit, dataDir].map(String)
  const script = join(import.meta.dirname, 'train/run.py')
  const failure = new Error(`Python ended without a result; to see why, run: ${python} ${script} ${words.join(' ')}`)
  const beganMs = performance.now()
  const elapsed = () => (performance.now() - beganMs) / 1_000
  const program = await startPython(python, script, words)
  if (program === null) throw failure
  const closed = once(program.child, 'close')
  const next = async () => {
    const { value, done } = await program.lines.next()
    if (done === true) throw failure
    return JSON.parse(value)
  }
  const trained = next().then((answer: { reached: boolean; steps: number }) => ({ ...answer, seconds: elapsed() }))
  // Stable-Baselines3's first line comes just before its first step.
  if (side === 'grapevine') await firstSteps(dataDir, trained)
  const firstStepSeconds = elapsed()
  const { reached, steps, seconds } = await trained
  const { finalReturn } = await next()
  await closed
  return { ...cell, seconds: reached ? seconds : null, firstStepSeconds, steps, finalReturn }
}

/** Resolves when the daemon reports steps, or training is over. */
async function firstSteps(dataDir: string, trained: Promise<unknown>): Promise<void> {
  while ((await Promise.race([trained, sleep(LOOK_MS, null)])) === null) {
    const status = (await askDaemon(dataDir, 'status').catch(() => null)) as PeerStatus | null
    if (status !== null && status.steps > 0) return
  }
}

/** A run that met its limit counts with that; `isBound`: the median would be higher had such runs gone on. */
function medianSeconds(runs: readonly Run[]): { readonly seconds: number; readonly isBound: boolean } {
  const seconds = median(runs.map((run) => run.seconds ?? run.limit))
  return { seconds, isBound: median(runs.map((run) => run.seconds ?? 2 * run.limit)) > seconds }
}

function timesSooner(ours: readonly Run[], theirs: readonly Run[]): string {
  if (ours.length === 0 || theirs.length === 0) return ''
  const [own, other] = [medianSeconds(ours), medianSeconds(theirs)]
  return own.isBound ? 'unknown' : `${other.isBound ? 'over ' : ''}${(other.seconds / own.seconds).toFixed(1)}`
}

function rowOf(runs: readonly Run[], sooner: string): string[] | null {
  const [first] = runs
  if (first === undefined) return null
  const time = (seconds: number, isBound = false) => (isBound ? `over ${Math.round(seconds)} s` : `${seconds.toFixed(1)} s`)
  const each = runs.map((run) => `${time(run.seconds ?? run.limit, run.seconds === null)} (${run.finalReturn.toPrecision(3)})`)
  const { seconds, isBound } = medianSeconds(runs)
  const steps = median(runs.map((run) => run.steps)).toLocaleString('en-US')
  return [
    first.task,
    first.side,
    time(seconds, isBound),
    sooner,
    each.join(', '),
    steps,
    time(median(runs.map((run) => run.firstStepSeconds))),
  ]
}
