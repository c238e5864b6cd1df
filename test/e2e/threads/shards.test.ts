/** Shards in real threads. test/gradients/oracle.test.ts shows that the same shards in one thread make one learner's update. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import type { Worker } from 'node:worker_threads'
import { sumOf } from '../../../src/learn/algorithms/reducing.ts'
import { createLearner } from '../../../src/learn/learner.ts'
import { startLearnerThread } from '../../../src/platform/node/learner/learner-thread.ts'
import type { Part } from '../../../src/ports/group.ts'
import type { Learner } from '../../../src/ports/learner.ts'
import type { LearnerSettings } from '../../../src/ports/learner-settings.ts'
import { faultySettings } from '../../support/faulty.ts'
import { inlineShards, inShards, SMALL_PPO, SMALL_RUNS, settingsOfFlags } from '../../support/machine.ts'

const threads: Worker[] = []
process.on('worker', (worker) => threads.push(worker))

/** With the deterministic kernels, which give the same bits in every thread. */
const exact = (flags: Record<string, unknown>, steps: number) => ({ ...settingsOfFlags(flags), deterministic: true, untilSteps: steps })
const ADAPTIVE = SMALL_RUNS['the adaptive PPO']
const GROWING = { env: 'CartPole-v1', algo: 'ppo', preset: 'modern', set: ['layers=8'] }

async function started(context: TestContext, settings: LearnerSettings, hangMs?: number) {
  const learner = await startLearnerThread(settings, undefined, undefined, hangMs)
  context.after(() => learner.stop())
  return learner
}

async function finished(learner: Learner) {
  await learner.run()
  return learner.reach(Number.MAX_SAFE_INTEGER)
}

const RUNS = { ...SMALL_RUNS, 'PPO with a GRU': { env: 'CartPole-v1', algo: 'ppo', set: [...SMALL_PPO, 'memory=8'] } }
for (const [name, flags] of Object.entries(RUNS)) {
  for (const shards of flags === ADAPTIVE ? [2, 3, 8] : [3]) {
    test(`${shards} shards compute the same bits through shared memory as in one thread: ${name}`, async (context) => {
      const settings = inShards(exact(flags, 1), shards)
      const [learner, { cores, iterate }] = await Promise.all([started(context, settings), inlineShards(settings)])
      iterate()
      const { steps, updates } = await finished(learner)
      assert.deepEqual([steps, updates], [learner.describe().group!.steps, cores[0]!.updates])
      const { parameters, normalisers } = await learner.snapshot()
      assert.deepEqual([...parameters], [...cores[0]!.saveState({ replay: false }).parameters!])
      assert.deepEqual(normalisers, cores[0]!.normalisers().all)
    })
  }
}

test("shards count every episode once, and do not pass other peers' statistics off as their own", async (context) => {
  const learner = await started(context, inShards(exact(ADAPTIVE, 16 * 400), 3))
  const { ownNormalisers: first } = await learner.snapshot()
  await learner.mergeNormalisers([first.map((moments) => ({ ...moments, count: 1e6 }))])
  const { steps, episodes, lengthMean, signs } = await finished(learner)
  assert.deepEqual([steps, episodes, lengthMean, signs!.episodes, signs!.window.count], [6_400, 32, 200, 32, 32])
  const { ownNormalisers, normalisers } = await learner.snapshot()
  const own = first.at(-1)!.count + 6_400
  assert.deepEqual([ownNormalisers.at(-1)!.count, normalisers.at(-1)!.count], [own, own + 1e6])
})

test('after a change of the environment, no shard reports an episode that began before it', async (context) => {
  const learner = await started(context, inShards(exact(ADAPTIVE, 16 * 400), 2))
  await learner.restartEpisodeWindow()
  const { episodes, signs } = await finished(learner)
  assert.deepEqual([episodes, signs!.window.count], [32, 16])
})

test('a checkpoint of 8 shards resumes on 1, and the reverse', async (context) => {
  let state = null
  for (const [life, shards] of [8, 1, 8].entries()) {
    const learner = await started(context, inShards(exact(ADAPTIVE, 512 * (life + 1)), shards))
    if (state !== null) {
      await learner.restoreState(state)
      assert.deepEqual([...(await learner.snapshot()).parameters], [...state.parameters!])
    }
    const { steps, updates } = await finished(learner)
    assert.deepEqual([steps, updates], [512 * (life + 1), 8 * (life + 1)])
    state = await learner.saveState({ replay: false })
  }
})

test('on as many shards, a checkpoint continues the episodes of all', async (context) => {
  const [first, second, whole] = await Promise.all([768, 1_536, 1_536].map((n) => started(context, inShards(exact(SMALL_RUNS.A2C, n), 2))))
  await Promise.all([finished(first!), finished(whole!)])
  await second!.restoreState(await first!.saveState({ replay: false }))
  await finished(second!)
  assert.deepEqual(await second!.saveState({ replay: false }), await whole!.saveState({ replay: false }))
})

test('without a budget, a shard sleeps until the rollout has grown enough for its environments', async (context) => {
  const stepsAt = async (steps: number) => {
    // The limit of one step ends training after one iteration.
    const learner = await started(context, inShards(exact(GROWING, 1), 2, 16))
    await learner.adopt({ ...(await learner.snapshot()), steps })
    await finished(learner)
    return [learner.progress().steps, 'shard/1/algorithm/random' in (await learner.saveState({ replay: false }))]
  }
  assert.deepEqual(await stepsAt(0), [8 * 16, false])
  assert.deepEqual(await stepsAt(300_000), [16 * 128, true])
})

test("in a group, a peer's shards make one contribution, and members with other hardware agree on the sizes", async (context) => {
  const settings = exact({ ...GROWING, until: 'total=300k' }, 1e9)
  const [learner, { member }] = await Promise.all([started(context, inShards(settings, 2, 16)), createLearner(settings)])
  await Promise.all([learner.run(), learner.inGroup!({ kind: 'waitForGroup' })])
  const saved = member!.answer({ kind: 'save' })
  assert.ok(saved && 'state' in saved)
  await learner.inGroup!({ kind: 'load', state: saved.state })
  // A run of 300k steps starts with the sizes of 100k: 8 environments with 64 steps, and 12 once the members know each other's hardware.
  for (const rollout of [512, 768]) {
    let theirs = member!.answer({ kind: 'begin', rank: 1, share: 0.25, scheduleAt: 0 })!
    const ours = await learner.inGroup!({ kind: 'begin', rank: 0, share: 0.75, scheduleAt: 0 }, async (own) => {
      const total = sumOf([own, (theirs as { part: Part }).part], own)
      theirs = member!.answer({ kind: 'continue', total })!
      return total
    })
    assert.ok(ours && 'stateDigest' in ours && 'stateDigest' in theirs)
    assert.deepEqual([ours.stateDigest.digest, ours.stateDigest.ownSteps], [theirs.stateDigest.digest, 0.75 * rollout])
  }
})

test('all shards skip updates that are not finite, and the run ends as one learner does', async (context) => {
  const learner = await started(context, inShards(exact(SMALL_RUNS.A2C, 1e9), 2))
  await learner.mix(new Float32Array(learner.describe().parameterCount).fill(1e30))
  await learner.run()
  await assert.rejects(learner.failed, { code: 'diverged' })
  assert.equal(learner.progress().updates, 0)
})

const faulty = (times: number, hangs: boolean) =>
  inShards(faultySettings('a2c', { faults: new Int32Array(new SharedArrayBuffer(4)).fill(times), hangs }), 2, 8)

test('the crashes of every shard are counted', async (context) => {
  const { actors } = await finished(await started(context, { ...faulty(8, false), untilSteps: 2_000 }))
  assert.equal(actors!.restarts, 8)
  assert.match(actors!.lastFault!, /the door is stuck/)
})

test('if one shard hangs, all start again from the last update, and a stop leaves no thread', async (context) => {
  const before = threads.length
  const learner = await started(context, faulty(1, true), 1_000)
  await learner.run()
  const { actors } = await learner.reach(50)
  assert.match(actors!.lastFault!, /did not come back from a step for 1 s/)
  await learner.stop()
  assert.deepEqual(
    threads.slice(before).map(({ threadId }) => threadId),
    [-1, -1, -1, -1],
  )
})

for (const shards of [1, 3]) {
  test(`a group's call ends the paced rollout of ${shards} shards, which then train on`, async (context) => {
    // A whole rollout would take 100 s.
    const settings = settingsOfFlags({
      env: 'CartPole-v1',
      algo: 'ppo',
      set: ['environments=6', 'rolloutLength=1000', 'layers=8', 'epochs=1'],
    })
    const learner = await started(context, { ...inShards(settings, shards), maxStepsPerSecond: 60 })
    const reported = new Promise((resolve) => learner.onProgress(resolve))
    await learner.run()
    await reported
    await learner.inGroup!({ kind: 'waitForGroup' })
    const { steps, updates } = learner.progress()
    assert.ok(steps > 0 && steps < 6_000 && updates === 0, `${steps} steps, ${updates} updates`)
    await learner.inGroup!({ kind: 'begin', rank: 0, share: 0.005, scheduleAt: 0 }, async (own) => own)
    assert.equal(learner.progress().steps, steps + 30)
    assert.ok(learner.progress().updates > 0)
  })
}
