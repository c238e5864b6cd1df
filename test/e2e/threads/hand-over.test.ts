/** Real peers whose environment waits publish once an iteration. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { startLearnerThread } from '../../../src/platform/node/learner/learner-thread.ts'
import { TestDaemon } from '../../support/daemon.ts'
import { inShards, settingsOfFlags } from '../../support/machine.ts'

const DEADLINE_MS = 90_000
const ROUNDS = 20
const LOCAL = ['--env', join(import.meta.dirname, '../../release/slow-env.ts'), '--no-http', '--actors', '0', '--wait-for-peers', '1']

for (const [name, algo, flags, stepsPerIteration] of [
  ['PPO that gossips changes', 'ppo', '--set horizonSteps=5000 --set horizonCounts=total', 64],
  ['PPO with plain averaging', 'ppo', '--set rolloutLength=8 --set batchSize=32 --set rateRule=none', 64],
  ['A2C in pairs', 'a2c', '--set environments=8 --set rolloutLength=8 --period 1 --strategy pairwise', 64],
] as const)
  test(`${name} has a round in each iteration`, async (context) => {
    const run = ['--algo', algo, '--cooperation', 'gossip', '--set', 'env.ms=6', '--set', 'layers=8', ...flags.split(' ')]
    const creator = TestDaemon.spawn(context, ['start', ...LOCAL, ...run])
    const joiner = TestDaemon.spawn(context, ['join', (await creator.event('listening', DEADLINE_MS)).addresses[0]!, ...LOCAL])
    const first = await creator.status(DEADLINE_MS, ({ counters }) => counters.rounds! >= 4)
    const last = await creator.status(DEADLINE_MS, ({ counters }) => counters.rounds! >= first.counters.rounds! + ROUNDS)
    const rounds = last.counters.rounds! - first.counters.rounds!
    const iterations = (last.steps - first.steps) / stepsPerIteration
    // A status falls within an iteration, and a busy machine may keep the main thread waiting for one.
    assert.ok(Math.abs(iterations - rounds) <= 3, `${rounds} rounds in ${iterations} iterations`)
    assert.ok(last.peers[0]!.mixes - first.peers[0]!.mixes >= ROUNDS / 2)
    if (algo === 'ppo') assert.ok(last.counters.published! - first.counters.published! >= rounds - 1)
    await Promise.all([creator.terminate(), joiner.terminate()])
  })

for (const shards of [1, 2])
  test(`a learner's thread with ${shards} shards learns on from a change that arrives during its rollout`, async (context) => {
    const set = ['layers=8', 'environments=2', 'horizonSteps=100000', 'maxStepsPerSecond=25']
    const settings = settingsOfFlags({ env: 'Pendulum-v1', algo: 'ppo', preset: 'modern', set })
    const learner = await startLearnerThread(inShards({ ...settings, untilSteps: 1 }, shards))
    context.after(() => learner.stop())
    const { parameterCount, slices } = learner.describe()
    const { offset } = slices.find(({ name }) => name === 'logStd')!
    await learner.setDivision({ peers: 8, leastSteps: 0 })
    const isCollecting = new Promise((resolve) => learner.onProgress(({ steps }) => steps > 0 && resolve(true)))
    await learner.run()
    await isCollecting
    await learner.mix(new Float32Array(parameterCount).with(offset, 1))
    const { statistics } = await learner.reach(Number.MAX_SAFE_INTEGER)
    // The log standard deviation starts at -0.22, where the entropy is 1.2. The updates see an entropy of 2.2 only after the change.
    assert.ok(Math.abs(statistics['train/entropy_loss']! + 2.2) < 0.05, String(statistics['train/entropy_loss']))
    assert.ok(Math.abs((await learner.snapshot()).parameters[offset]! - 0.78) < 0.05)
  })
