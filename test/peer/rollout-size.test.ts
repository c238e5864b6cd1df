import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Scaler } from '../../src/peer/averaging/scaler.ts'
import type { ScaledManifest } from '../../src/peer/averaging/scaling.ts'

const averaging = { strategy: 'broadcast', period: 1, codec: 'f32', partner: 'all', robust: 'clip' }

/** Advantages reach back 1 / (1 - 1 * 0.875) = 8 steps. */
const ppo = (changes: object = {}): ScaledManifest => ({
  averaging: { ...averaging, rate: { rule: 'sqrt', from: 1, cap: 2 } },
  algorithm: { id: 'ppo', horizonSteps: 1, hyperparameters: { rolloutLength: 128, batchSize: 64, gamma: 1, lambda: 0.875, ...changes } },
})

function fixture(manifest: ScaledManifest) {
  const learner = { sizes: [1, 1] as unknown[], rate: 1 }
  const scaler = new Scaler({
    manifest,
    learner: {
      async setShrink(...sizes) {
        learner.sizes = sizes
      },
      async setRateFactor(rate) {
        learner.rate = rate
      },
    },
    rounds: () => 0,
    present: () => 8,
    isThere: () => true,
    measure: () => ({ replicasAgree: true, collectsAlone: false, period: 1 }),
  })
  /** How many times shorter rollouts are after rounds of so many peers. */
  const after = async (counts: readonly number[]) => {
    const shrinks = []
    for (const peers of counts) {
      await scaler.stepped(peers, 1)
      shrinks.push(learner.sizes[0])
    }
    return shrinks
  }
  return { learner, scaler, after }
}

test('rollouts are divided among the peers by powers of two, to a quarter at most', async () => {
  assert.deepEqual(await fixture(ppo()).after([2, 3, 4, 16, 2]), [2, 2, 4, 4, 2])
})

test('a rollout keeps the steps over which advantages reach back, and the cap of the manifest', async () => {
  assert.deepEqual(await fixture(ppo({ rolloutLength: 16 })).after([4, 8]), [2, 2])
  assert.deepEqual(await fixture(ppo({ lambda: 1 })).after([4, 8]), [1, 1])
  assert.deepEqual(await fixture({ ...ppo(), averaging: { ...averaging, shrink: 2 } }).after([4, 8]), [2, 2])
})

test('only large minibatches shrink with the rollouts', async () => {
  for (const [batchSize, times] of [
    [64, 1],
    [256, 2],
    [2_048, 4],
  ]) {
    const { learner, after } = fixture(ppo({ batchSize }))
    await after([4])
    assert.deepEqual(learner.sizes, [4, times])
  }
})

test('a slow peer shortens its rollout further; a long round lengthens it, and then has several', async () => {
  const { learner, scaler, after } = fixture(ppo())
  await after([4])
  const of = async (work: number) => [await scaler.stepped(null, work), learner.sizes[0]]
  assert.deepEqual(await of(0.5), [1, 8])
  assert.deepEqual(await of(2), [1, 2])
  // Six quarters are two rollouts of three quarters.
  assert.deepEqual(await of(6), [2, 4 / 3])
})

test('the rate factor follows the peers of the step, mixes change nothing meanwhile, and all is as before when the rounds end', async () => {
  const { learner, scaler, after } = fixture(ppo())
  await after(Array(16).fill(2))
  await scaler.mixed([])
  assert.deepEqual(learner, { sizes: [2, 1], rate: Math.SQRT2 })
  await scaler.left()
  assert.deepEqual(learner, { sizes: [1, 1], rate: 1 })
})
