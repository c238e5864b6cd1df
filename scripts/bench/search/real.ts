/** Four real peers of `bench -- search` on this machine, started as a user starts them. */
import { execFile } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { Outcome } from './simulated.ts'

const LAUNCHER = join(import.meta.dirname, '../../../src/cli/grapevine.cjs')

/** Seconds that a run lasts at least. Four peers on fewer cores then keep one pace, as four machines would. */
const RUN_SECONDS = 40

export interface RealRun {
  readonly env: string
  readonly seed: number
  readonly learningRate: number
  readonly steps: number
  readonly episodes: number
}

export async function searchForReal({ env, seed, learningRate, steps, episodes }: RealRun): Promise<Outcome> {
  const folder = await mkdtemp(join(tmpdir(), 'grapevine-search-'))
  const data = join(folder, 'run')
  try {
    const events = await grapevine([
      ...['start', '--search', '--env', env, '--seed', seed, '--until', `steps=${steps}`, '--data-dir', data, '--no-http'],
      ...['--set', `learningRate=${learningRate}`, '--set', `maxStepsPerSecond=${Math.ceil(steps / RUN_SECONDS)}`],
      ...['--hosts', 'localhost:3', '--wait-for-peers', 3],
    ])
    const result = events.find(({ event }) => event === 'search_result')
    if (result === undefined) throw new Error(`The search on ${env} ended without a result: ${JSON.stringify(events.slice(-2))}`)
    const [played] = await grapevine(['eval', result.policy, '--episodes', episodes, '--seed', 1_000_000 + seed])
    return { choosing: result.mean, mean: played.mean, values: result.values }
  } finally {
    await grapevine(['stop', '--all', '--data-dir', data]).catch(() => undefined)
    await rm(folder, { recursive: true, force: true })
  }
}

async function grapevine(words: readonly (string | number)[]) {
  const { stdout } = await promisify(execFile)(process.execPath, [LAUNCHER, ...words.map(String), '--json'], {
    maxBuffer: Number.POSITIVE_INFINITY,
  })
  return stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
}
