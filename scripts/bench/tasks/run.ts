/** Trains a task as a person would, with the command line and its defaults, and plays what was learned. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Expected, Task } from './table.ts'

const FOLDER = import.meta.dirname
const PROGRAM = join(FOLDER, '../../../src/cli/grapevine.cjs')

export interface Outcome {
  readonly seed: number
  /** Mean return of the last 100 training episodes; null: none has ended. */
  readonly training: number | null
  /** Mean returns of the evaluations, with sampled actions and with the likeliest; null: not played. */
  readonly sampled: number | null
  readonly likeliest: number | null
  /** What was said last, where the program did not end as it should. */
  readonly said: string | null
  readonly seconds: number
}

export async function attempt(task: Task, seed: number): Promise<Outcome> {
  const dataDir = await mkdtemp(join(tmpdir(), 'grapevine-task-'))
  const began = performance.now()
  const env = /\.(ts|py)$/.test(task.env) ? `./${task.env}` : task.env
  const options = (task.set ?? []).flatMap((assignment) => ['--set', assignment])
  const outcome = { seed, training: null, sampled: null, likeliest: null, said: null }
  const seconds = () => Math.round((performance.now() - began) / 100) / 10
  try {
    const limits = ['--until', `steps=${task.steps}`, '--seed', String(seed)]
    const started = await run(['start', '--env', env, ...options, ...limits, '--data-dir', dataDir, '--no-http', '--json'])
    const events = started.out
      .split('\n')
      .filter((line) => line.startsWith('{'))
      .map((line) => JSON.parse(line))
    const trouble = events.findLast(({ event }) => event === 'error' || event === 'warning')?.message
    if (started.code !== 0) return { ...outcome, said: String(trouble ?? started.err).trim(), seconds: seconds() }
    const training: number | null = events.findLast(({ event }) => event === 'stats')?.returnMean ?? null
    if (task.expected.kind === 'runs' || task.expected.kind === 'refused') return { ...outcome, training, seconds: seconds() }
    // What is somebody's own is named again, with its options.
    const own = /^\.\/|^gym:.*:/.test(env) ? ['--env', env, ...options] : []
    const play = async (...how: readonly string[]): Promise<number> => {
      const played = await run([
        'eval',
        dataDir,
        ...own,
        '--episodes',
        String(task.episodes ?? 100),
        '--json',
        ...how,
        ...(task.evalFlags ?? []),
      ])
      if (played.code !== 0) throw new Error(played.err)
      return JSON.parse(played.out.trim().split('\n').at(-1)!).mean
    }
    return { ...outcome, training, sampled: await play(), likeliest: await play('--deterministic'), seconds: seconds() }
  } finally {
    await rm(dataDir, { recursive: true, force: true })
  }
}

/** How far the tasks' own returns tell: null where there is no figure to judge. */
export function judge(expected: Expected, outcomes: readonly Outcome[]): { readonly figure: number | null; readonly met: boolean } {
  const failed = outcomes.find(({ said }) => said !== null)
  if (expected.kind === 'refused') return { figure: null, met: failed !== undefined && expected.saying.test(failed.said!) }
  if (failed !== undefined) return { figure: null, met: false }
  if (expected.kind === 'runs') return { figure: median(outcomes.map(({ training }) => training ?? Number.NaN)), met: true }
  const figure = median(outcomes.map(({ sampled }) => sampled!))
  if (expected.kind === 'return') return { figure, met: figure >= expected.atLeast }
  if (expected.kind === 'between') return { figure, met: figure >= expected.low && figure <= expected.high }
  const share = (figure - expected.random) / (expected.best - expected.random)
  return { figure: share, met: share >= expected.atLeast }
}

function median(values: readonly number[]): number {
  return [...values].sort((a, b) => a - b)[values.length >> 1]!
}

async function run(args: readonly string[]): Promise<{ readonly code: number | null; readonly out: string; readonly err: string }> {
  const env = { ...process.env, PYTHONPATH: [FOLDER, process.env.PYTHONPATH].filter(Boolean).join(':'), PYTHONDONTWRITEBYTECODE: '1' }
  const child: ChildProcess = spawn(process.execPath, [PROGRAM, ...args], { cwd: FOLDER, env, stdio: ['ignore', 'pipe', 'pipe'] })
  const said = { out: '', err: '' }
  child.stdout!.setEncoding('utf8').on('data', (text: string) => {
    said.out += text
  })
  child.stderr!.setEncoding('utf8').on('data', (text: string) => {
    said.err += text
  })
  const [code] = await once(child, 'close')
  return { code, ...said }
}
