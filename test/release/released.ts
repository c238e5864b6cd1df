/**
 * What the releases stored, frozen in `released/COMMIT/stored.tgz`: data folders with their last checkpoint, exported policies, and programs
 * that were written against the release. The figures are the releases' own.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { said } from '../cli/fake.ts'
import { scratchFolder } from '../support/scratch.ts'

const RECORDED_EPISODES = 400
const PLAYED_EPISODES = 200

/** By how much the return after further training may fall short of the release's: other kernels round otherwise. */
export const TOLERANCE = 0.1

export interface StoredRun {
  /** The release's commit. */
  readonly release: string
  readonly name: string
  readonly version: number
  /** Of RECORDED_EPISODES greedy episodes, which a release has played. They are not the episodes that a seed gives today. */
  readonly mean: number
  /** The mean that the release reached at step 30,000, where its run was deterministic. */
  readonly after?: number
  readonly env?: string
  /** The file that the release exported from it. */
  readonly policy?: string
}

export const STORED_RUNS: readonly StoredRun[] = [
  { release: '3afa0c7', name: 'a2c', version: 500, mean: 245.3, after: 500 },
  { release: '3afa0c7', name: 'a3c', version: 498, mean: 82.02, after: 489.5 },
  { release: '3afa0c7', name: 'impala', version: 500, mean: 167, after: 500 },
  { release: '3afa0c7', name: 'ppo', version: 22_726, mean: 220.1, after: 303.3, policy: 'policy.safetensors' },
  { release: '3afa0c7', name: 'apex', version: 9_749, mean: 136.4, after: 500 },
  // Its manifest has options of one machine: env.python, env.processes and env.stepTimeoutMs.
  { release: '3afa0c7', name: 'machine', version: 50, mean: 56.72, env: 'gym:CartPole-v1' },
  { release: '6a90513', name: 'sac', version: 5_501, mean: -152.8, policy: 'sac.safetensors' },
  { release: '6a90513', name: 'gru', version: 19_564, mean: 97.53, policy: 'gru.safetensors' },
  { release: '6a90513', name: 'python', version: 320, mean: 10, env: './tasks/doors.py' },
  { release: '6a90513', name: 'crlf', version: 1_280, mean: 0.97, env: './tasks/crlf.ts' },
  // These modules have `players` and name who moves, of which the release took no notice.
  { release: '6a90513', name: 'turns2', version: 100, mean: 10, env: './tasks/turns2.ts', policy: 'turns2.safetensors' },
  { release: '6a90513', name: 'turns3', version: 100, mean: 10, env: './tasks/turns3.ts', policy: 'turns3.safetensors' },
  // The runs named shared were made with --share-experience.
  { release: '6a90513', name: 'shared', version: 3_740, mean: 75.12 },
  { release: '95b1df5', name: 'sac', version: 3_001, mean: -0.842, env: './tasks/dial.py' },
  { release: '95b1df5', name: 'files', version: 768, mean: -13.88, env: './tasks/dial.py' },
  { release: '95b1df5', name: 'game', version: 196, mean: 0.07 },
  { release: '95b1df5', name: 'search', version: 1_500, mean: 473.6 },
  { release: '95b1df5', name: 'rounds', version: 640, mean: -222.2 },
  { release: '95b1df5', name: 'hosts', version: 150, mean: 191 },
  { release: '19b934f', name: 'goals', version: 3_001, mean: -1.715, env: './tasks/marks.py' },
  { release: '19b934f', name: 'grid', version: 752, mean: 1, env: './tasks/catch.py' },
  { release: '19b934f', name: 'adaptive', version: 632, mean: -531.8 },
  { release: 'c3625b9', name: 'table', version: 752, mean: 821.3, env: './tasks/bids.py' },
  { release: 'c3625b9', name: 'apex', version: 2_501, mean: 779.8, env: './tasks/bids.py' },
  { release: 'c3625b9', name: 'clock', version: 504, mean: 820, env: './tasks/bids.py' },
  { release: 'c3625b9', name: 'shared-a2c', version: 74, mean: 23.56 },
  { release: 'c3625b9', name: 'shared-impala', version: 75, mean: 62.72 },
  { release: '2ef14ae', name: 'table', version: 320, mean: 829, env: './tasks/bids.py' },
  { release: '2ef14ae', name: 'sequence', version: 320, mean: 7.429, env: './tasks/queue_of_jobs.py' },
  { release: '2ef14ae', name: 'rounds', version: 192, mean: 828.4, env: './tasks/bids.py' },
  { release: '4d3a1b9', name: 'orders', version: 640, mean: 97.14, env: './tasks/orders.py', policy: 'orders.safetensors' },
  { release: '4d3a1b9', name: 'columns', version: 640, mean: 64.68, env: './tasks/columns.py' },
  { release: '16cfa6a', name: 'amounts', version: 640, mean: 91.65, env: './tasks/amounts.py' },
  { release: '16cfa6a', name: 'orders', version: 640, mean: 95.47, env: './tasks/orders.py' },
  { release: '16cfa6a', name: 'preset', version: 1_600, mean: -935.5 },
  { release: '5783ea86', name: 'ppo', version: 376, mean: 18.97, env: './tasks/cart.py' },
  { release: '5783ea86', name: 'sac', version: 1_001, mean: 19.16, env: './tasks/cart.py' },
  { release: '5783ea86', name: 'dqn', version: 2_501, mean: 168.7 },
  { release: '90f0eff2', name: 'longer', version: 504, mean: 19.12, env: './tasks/cart.py' },
  { release: '90f0eff2', name: 'sac', version: 1_001, mean: 18.97, env: './tasks/cart.py' },
  { release: '90f0eff2', name: 'dqn', version: 1_251, mean: 166.2 },
  { release: '90f0eff2', name: 'hosts', version: 151, mean: 73.06 },
  { release: '4ce20d5a', name: 'ledger', version: 376, mean: 19.14, env: './tasks/cart.py' },
  { release: '4ce20d5a', name: 'modern1', version: 256, mean: 18.13, env: './tasks/cart.py' },
  { release: '4ce20d5a', name: 'recipe1', version: 256, mean: 17.64, env: './tasks/cart.py' },
  { release: '4ce20d5a', name: 'preset', version: 9_166, mean: 497 },
  { release: '4ce20d5a', name: 'pushsum', version: 200, mean: 231.4 },
  { release: '4ce20d5a', name: 'server', version: 200, mean: 349.2 },
  { release: '4ce20d5a', name: 'nesterov', version: 8_108, mean: 500 },
  // Its replay buffer holds stacked and scaled frames as floats.
  { release: '9866be1c', name: 'replay', version: 87, mean: 10, env: './tasks/camera.py' },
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

interface Evaluated {
  readonly version: number
  readonly mean: number
  readonly deviation: number
  readonly opponent?: string
}

export async function evaluate(run: StoredRun, ...args: readonly string[]): Promise<Evaluated> {
  return JSON.parse(
    await grapevine(run, 'eval', ...args, '--episodes', String(PLAYED_EPISODES), '--deterministic', '--seed', '5', '--json'),
  )
}

/** The means are of different episodes, so they may differ by three standard errors, and by 1 % for rounding. */
export function assertNear({ mean, deviation }: Evaluated, recorded: number): void {
  const bound = 3 * deviation * Math.sqrt(1 / RECORDED_EPISODES + 1 / PLAYED_EPISODES) + 0.01 * Math.abs(recorded)
  assert.ok(Math.abs(mean - recorded) <= bound, `a return of ${mean}, at the release ${recorded}`)
}
