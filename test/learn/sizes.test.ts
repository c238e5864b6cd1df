import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createLearner } from '../../src/learn/learner.ts'
import { Balance } from '../../src/learn/shards/balance.ts'
import { expectedSteps } from '../../src/learn/sizes/sizes.ts'
import { settingsOfFlags } from '../support/machine.ts'

const learnerOf = (until?: string, ...set: string[]) =>
  createLearner(settingsOfFlags({ env: 'CartPole-v1', preset: 'modern', ...(until && { until }), set: ['layers=8', 'epochs=1', ...set] }))

/** The steps and updates of the iteration that begins after `steps` steps and `seconds` seconds. */
async function iterationAt(steps: number, seconds: number, ...run: Parameters<typeof learnerOf>) {
  const learner = await learnerOf(...run)
  learner.restoreState({ ...learner.saveState({ replay: false }), 'episodes/counters': Float64Array.of(steps, 0, 0, -1, 0) })
  learner.setRunTime(1_000 * seconds)
  learner.update()
  return [learner.steps - steps, learner.updates]
}

test('the rollout grows into the steps that the run will make', async () => {
  assert.deepEqual(await iterationAt(0, 0), [128, 2])
  assert.deepEqual(await iterationAt(100_000, 0), [512, 2])
  assert.deepEqual(await iterationAt(0, 0, 'total=1M'), [512, 2])
  assert.deepEqual(await iterationAt(250_000, 0, 'total=1M'), [2_048, 2])
  // 14,000 steps a second make 400M in eight hours.
  assert.deepEqual(await iterationAt(140e6, 9_999, 'minutes=480'), [32_768, 2])
  assert.equal(expectedSteps({ horizonSteps: 10e6, horizonCounts: 'peer' }, 8_000, 1_000), 80e6)
})

test("a joiner that does not know the run's time takes adopted steps for no sign of speed", async () => {
  const learner = await learnerOf('minutes=480')
  learner.place(0, 100_000)
  learner.update()
  assert.equal(learner.steps, 512)
})

test('a size that the user gave stays as the run grows', async () => {
  assert.deepEqual(await iterationAt(1e6, 0, undefined, 'rolloutLength=32'), [256, 2])
  assert.deepEqual(await iterationAt(1e6, 0, undefined, 'batchSize=256'), [2_048, 8])
})

for (const set of ['policyLag=0', 'policyLag=1', 'memory=4']) {
  test(`a growing run resumes exactly, before and after its rollout doubles: ${set}`, async () => {
    const whole = await learnerOf(undefined, set)
    whole.place(0, 12_600)
    for (const steps of [128, 256, 512, 768]) {
      const resumed = await learnerOf(undefined, set)
      resumed.restoreState(whole.saveState({ replay: false }))
      for (const learner of [whole, resumed]) learner.update()
      assert.equal(whole.steps, steps)
      assert.deepEqual(resumed.saveState({ replay: false }), whole.saveState({ replay: false }))
    }
  })
}

test('a slow shard makes shorter fragments, within a limit, and neither noise nor one stall changes them', () => {
  const after = (stepMs: (iteration: number) => number[]) => {
    const balance = new Balance()
    for (let i = 0; i < 60; i++) balance.observe(stepMs(i))
    return balance.fragments(128, 2) as [number, number]
  }
  const [fast, slow] = after(() => [1, 1.5])
  assert.equal(fast + slow, 256)
  // Equal times would be 153.6 each, and equal fragments take 192.
  assert.ok(Math.max(fast, 1.5 * slow) < 1.1 * 153.6, `${fast} and ${slow}`)
  assert.ok(after(() => [1, 100])[1] >= 80)
  assert.deepEqual([after((i) => [1, i % 2 ? 0.8 : 1.2]), after((i) => [1, i === 59 ? 50 : 1])].flat(), [128, 128, 128, 128])
})
