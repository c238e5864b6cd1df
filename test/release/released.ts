/**
 * What the releases stored, frozen in `released/COMMIT/stored.tgz`: data folders with their last checkpoint, exported policies, and programs
 * that were written against the release. The figures are the releases' own.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { said } from '../cli/fake.ts'
import { scratchFolder } from '../support/scratch.ts'

/** By how much a mean return may differ from the release's: other kernels round otherwise. */
export const TOLERANCE = 0.1

export interface StoredRun {
  /** The release's commit. */
  readonly release: string
  readonly name: string
  readonly version: number
  /** Of 20 greedy episodes with seed 5, or of more `episodes` where that seed gives other episodes today; 0.9.0 played those of 2,000. */
  readonly mean: number
  readonly episodes?: number
  /** The mean that the release reached at step 30,000, where its run was deterministic. */
  readonly after?: number
  readonly env?: string
  /** The file that the release exported from it. */
  readonly policy?: string
}

export const STORED_RUNS: readonly StoredRun[] = [
  { release: '3afa0c7', name: 'a2c', version: 500, mean: 255.15, after: 500 },
  { release: '3afa0c7', name: 'a3c', version: 498, mean: 95.9, after: 489.5 },
  { release: '3afa0c7', name: 'impala', version: 500, mean: 173.6, after: 500 },
  { release: '3afa0c7', name: 'ppo', version: 22_726, mean: 230.5, after: 303.3, policy: 'policy.safetensors' },
  { release: '3afa0c7', name: 'apex', version: 9_749, mean: 132.6, after: 500 },
  // Its manifest has options of one machine: env.python, env.processes and env.stepTimeoutMs.
  { release: '3afa0c7', name: 'machine', version: 50, mean: 57.345, episodes: 200, env: 'gym:CartPole-v1' },
  { release: '6a90513', name: 'sac', version: 5_501, mean: -141.8, policy: 'sac.safetensors' },
  { release: '6a90513', name: 'gru', version: 19_564, mean: 85.9, policy: 'gru.safetensors' },
  { release: '6a90513', name: 'python', version: 320, mean: 10, env: './tasks/doors.py' },
  { release: '6a90513', name: 'crlf', version: 1_280, mean: 0.97, env: './tasks/crlf.ts' },
  // These modules have `players` and name who moves, of which the release took no notice.
  { release: '6a90513', name: 'turns2', version: 100, mean: 10, env: './tasks/turns2.ts', policy: 'turns2.safetensors' },
  { release: '6a90513', name: 'turns3', version: 100, mean: 10, env: './tasks/turns3.ts', policy: 'turns3.safetensors' },
  // The runs named shared were made with --share-experience.
  { release: '6a90513', name: 'shared', version: 3_740, mean: 74.85 },
  { release: '95b1df5', name: 'sac', version: 3_001, mean: -0.844, episodes: 2_000, env: './tasks/dial.py' },
  { release: '95b1df5', name: 'files', version: 768, mean: -14.02, env: './tasks/dial.py' },
  { release: '95b1df5', name: 'game', version: 196, mean: 0.55 },
  { release: '95b1df5', name: 'search', version: 1_500, mean: 479.8 },
  { release: '95b1df5', name: 'rounds', version: 640, mean: -216.1 },
  { release: '95b1df5', name: 'hosts', version: 150, mean: 205.55 },
  { release: '19b934f', name: 'goals', version: 3_001, mean: -1.59, episodes: 2_000, env: './tasks/marks.py' },
  { release: '19b934f', name: 'grid', version: 752, mean: 1, env: './tasks/catch.py' },
  { release: '19b934f', name: 'adaptive', version: 632, mean: -580.5 },
  { release: 'c3625b9', name: 'table', version: 752, mean: 812, env: './tasks/bids.py' },
  { release: 'c3625b9', name: 'apex', version: 2_501, mean: 758, env: './tasks/bids.py' },
  { release: 'c3625b9', name: 'clock', version: 504, mean: 810, env: './tasks/bids.py' },
  { release: 'c3625b9', name: 'shared-a2c', version: 74, mean: 22.65 },
  { release: 'c3625b9', name: 'shared-impala', version: 75, mean: 69.55 },
  { release: '2ef14ae', name: 'table', version: 320, mean: 821, env: './tasks/bids.py' },
  { release: '2ef14ae', name: 'sequence', version: 320, mean: 7.45, env: './tasks/queue_of_jobs.py' },
  { release: '2ef14ae', name: 'rounds', version: 192, mean: 820, env: './tasks/bids.py' },
  { release: '4d3a1b9', name: 'orders', version: 640, mean: 97.1, env: './tasks/orders.py', policy: 'orders.safetensors' },
  { release: '4d3a1b9', name: 'columns', version: 640, mean: 64.5, env: './tasks/columns.py' },
  { release: '16cfa6a', name: 'amounts', version: 640, mean: 91.6, env: './tasks/amounts.py' },
  { release: '16cfa6a', name: 'orders', version: 640, mean: 95.5, env: './tasks/orders.py' },
  { release: '16cfa6a', name: 'preset', version: 1_600, mean: -908.7 },
  { release: '5783ea86', name: 'ppo', version: 376, mean: 18.99, env: './tasks/cart.py' },
  { release: '5783ea86', name: 'sac', version: 1_001, mean: 19.09, env: './tasks/cart.py' },
  { release: '5783ea86', name: 'dqn', version: 2_501, mean: 167.15 },
  { release: '90f0eff2', name: 'longer', version: 504, mean: 19.16, env: './tasks/cart.py' },
  { release: '90f0eff2', name: 'sac', version: 1_001, mean: 18.9, env: './tasks/cart.py' },
  { release: '90f0eff2', name: 'dqn', version: 1_251, mean: 182.55 },
  { release: '90f0eff2', name: 'hosts', version: 151, mean: 83 },
  { release: '4ce20d5a', name: 'ledger', version: 376, mean: 19.17, env: './tasks/cart.py' },
  { release: '4ce20d5a', name: 'modern1', version: 256, mean: 18.43, env: './tasks/cart.py' },
  { release: '4ce20d5a', name: 'recipe1', version: 256, mean: 17.79, env: './tasks/cart.py' },
  { release: '4ce20d5a', name: 'preset', version: 9_166, mean: 500 },
  { release: '4ce20d5a', name: 'pushsum', version: 200, mean: 232.05 },
  { release: '4ce20d5a', name: 'server', version: 200, mean: 372.55 },
  { release: '4ce20d5a', name: 'nesterov', version: 8_108, mean: 500 },
]

/** A folder with what the release stored, which goes with its test. */
export function unpacked(release: string): string {
  const folder = scratchFolder()
  execFileSync('tar', ['-xzf', join(import.meta.dirname, 'released', release, 'stored.tgz'), '-C', folder])
  return folder
}

/** Runs a command on the environment of a stored run, in this process, and returns what it printed. */
export async function grapevine({ env }: Pick<StoredRun, 'env'>, ...args: readonly string[]): Promise<string> {
  const { code, out, err } = await said([...args, ...(env === undefined ? [] : ['--env', env])])
  assert.equal(code, 0, err)
  return out
}

/** Plays the episodes to which the releases' figures belong. */
export async function evaluate(run: StoredRun, ...args: readonly string[]): Promise<{ version: number; mean: number; opponent?: string }> {
  return JSON.parse(
    await grapevine(run, 'eval', ...args, '--episodes', String(run.episodes ?? 20), '--deterministic', '--seed', '5', '--json'),
  )
}
