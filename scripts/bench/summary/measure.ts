import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { scratchFolder } from '../../../test/support/scratch.ts'
import { useBuiltPackage } from '../python/package.ts'
import type { Result, Run } from '../runner/study.ts'

export interface SummaryRun extends Run<'env' | 'steps' | 'episodes' | 'python'> {
  /** Of `grapevine.train`. */
  readonly keywords?: Readonly<Record<string, unknown>>
  /** Whether the summary is checked against baselines that the script plays itself. */
  readonly baselines?: true
}

/** Development tasks of the suite, as custom Python environments. */
export const TASKS = {
  HalfCheetah: { env: 'HalfCheetah-v5', steps: 100_000, episodes: 8 },
  InvertedDoublePendulum: { env: 'InvertedDoublePendulum-v5', steps: 80_000, episodes: 24 },
  Reacher: { env: 'Reacher-v5', steps: 80_000, episodes: 100 },
  LunarLanderContinuous: { env: 'LunarLanderContinuous-v3', steps: 200_000, episodes: 24 },
  Pendulum: { env: 'Pendulum-v1', steps: 100_000, episodes: 48 },
  Breakout: { env: 'minatar_breakout:make', steps: 300_000, episodes: 64 },
  Taxi: { env: 'Taxi-v4', steps: 200_000, episodes: 100 },
  CliffWalking: { env: 'CliffWalking-v1', steps: 100_000, episodes: 8 },
  FrozenLake: { env: 'FrozenLake-v1', steps: 60_000, episodes: 400 },
  Dial: { env: 'dial:Dial', steps: 12_000, episodes: 200 },
  Stock: { env: 'stock:Stock', steps: 400_000, episodes: 48 },
  Farm: { env: 'farm:Farm', steps: 400_000, episodes: 48 },
}

export async function measure(run: SummaryRun): Promise<Result> {
  await useBuiltPackage()
  const words = [join(import.meta.dirname, 'run.py'), JSON.stringify(run)]
  const { stdout } = await promisify(execFile)(run.python, words, { cwd: scratchFolder(), maxBuffer: Infinity })
  return { figures: JSON.parse(stdout.trimEnd().split('\n').at(-1)!) }
}
