/**
 * `grapevine` for ../cooperation: a daemon that keeps each replica it is to evaluate in its data folder instead. Evaluations take longer
 * than the few steps between them where peers are fast and share a processor; the measurement would then lag by thousands of steps.
 * With the variable BENCH_FORCES_GROUP, the daemon joins any group and stays in it.
 */
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { deserialize, serialize } from 'node:v8'
import type { ActingReplica } from '../../../src/learn/evaluate/episode-runner.ts'

export interface RecordedReplica extends ActingReplica {
  /** Milliseconds since 1970. */
  readonly atMs: number
}

/** The replicas in the order of their evaluations, without the newest, which may be half written. */
export async function recordedReplicas(dataDir: string): Promise<RecordedReplica[]> {
  const length = (await readdir(dataDir)).filter((name) => name.startsWith('replica-')).length - 1
  return Promise.all(Array.from({ length }, async (_, index) => deserialize(await readFile(fileOf(dataDir, index)))))
}

const fileOf = (dataDir: string, index: number) => join(dataDir, `replica-${index}.bin`)

if (import.meta.main) {
  // Whoever only reads what was kept needs no daemon.
  const { main } = await import('../../../src/cli/main.ts')
  const { ThreadEvaluator } = await import('../../../src/platform/node/threads/evaluator-thread.ts')
  const { GroupChoice } = await import('../../../src/peer/gradients/choice.ts')
  if (process.env.BENCH_FORCES_GROUP)
    GroupChoice.prototype.against = (group) => (Number.isFinite(group?.link.latencyMs) ? null : 'none_ready')
  const words = process.argv.slice(2)
  const dataDir = words[words.indexOf('--data-dir') + 1]!
  let made = 0
  ThreadEvaluator.prototype.describe = async () => ({ samples: false, choices: [], continuous: 0, isMasked: false })
  ThreadEvaluator.prototype.evaluate = async (replica, _, plan) => {
    const { parameters, normalisers } = replica
    // Comparisons play one kind of actions, and have no event.
    if (plan?.alsoSamples)
      await writeFile(fileOf(dataDir, made++), serialize({ parameters, normalisers, atMs: Date.now() } satisfies RecordedReplica))
    return { deterministic: 0, stochastic: 0, episodes: 0, outcomes: [] }
  }
  process.exitCode = await main(words, () => {})
}
