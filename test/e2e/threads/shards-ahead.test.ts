/** The threads of a run's shards load before the learner is built. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Worker } from 'node:worker_threads'
import { startLearnerThread } from '../../../src/platform/node/learner/learner-thread.ts'
import { raiseShardsAhead } from '../../../src/session/shards-ahead.ts'
import { resolveSettings } from '../../../src/settings/settings.ts'
import { inShards, SMALL_PPO, settingsOfFlags } from '../../support/machine.ts'

const threads: Worker[] = []
process.on('worker', (worker) => threads.push(worker))

/** The updates of this network take so long that every core gets a shard, whatever time a step is measured to take. */
const LARGE = { env: 'CartPole-v1', algo: 'ppo', preset: 'modern', set: ['layers=512,512'], until: 'steps=100M', cores: 3 }

async function raised(flags: Record<string, unknown>): Promise<number> {
  await raiseShardsAhead(resolveSettings({ command: 'start', addresses: [], flags, file: null, randomSeed: 1 }))
  await nextTurn()
  return threads.length
}

test('the expected shards get threads early, the learner takes those, and the spare one ends', async (context) => {
  assert.equal(await raised({ ...LARGE, deterministic: true }), 1)
  assert.equal(await raised({ ...LARGE, cores: 64, 'max-memory': '700MiB' }), 1)
  assert.equal(await raised(LARGE), 3)
  const spareEnded = once(threads[2]!, 'exit')
  const learner = await startLearnerThread(inShards(settingsOfFlags({ env: 'CartPole-v1', algo: 'ppo', set: SMALL_PPO }), 2))
  context.after(() => learner.stop())
  await spareEnded
  await learner.run()
  await learner.reach(1)
  assert.equal(threads.length, 3)
})
