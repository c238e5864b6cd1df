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
  const learner = { sizes: [1, 1] as unknown[], rate: [1, false] as unknown[] }
  const scaler = new Scaler({
    manifest,
    learner: {
      async setShrink(...sizes) {
        learner.sizes = sizes
      },
      async setRateFactor(...rate) {
        learner.rate = rate
      },
    },
    rounds: () => 0,
    present: () => 8,
    isThere: () => true,
    measure: () => ({ replicasAgree: true, collectsAlone: false, period: 1 }),
  })
  /** How many times shorter rollouts are after each step. */
  const after = async (rs: readonly number[], peers = 8) => {
    const shrinks = []
    for (const r of rs) {
      await scaler.stepped({ peers, r }, 1)
      shrinks.push(learner.sizes[0])
    }
    return shrinks
  }
  return { learner, scaler, after }
}

test('rollouts are halved where the changes agree, to a quarter at most', async () => {
  // (8 / 6.5 - 1) / 7 = 0.033, and with (8 / 6 - 1) / 7 = 0.048 the mean is 0.040.
  assert.deepEqual(await fixture(ppo()).after([6.5, 6, 7, 4, 1]), [1, 2, 2, 4, 4])
})

test('two peers take eight rounds to tell', async () => {
  // 2 / 1.9 - 1 = 0.053, and 2 / 1.95 - 1 = 0.026.
  assert.deepEqual(await fixture(ppo()).after(Array(16).fill(1.9), 2), [...Array(7).fill(1), ...Array(8).fill(2), 4])
  assert.equal((await fixture(ppo()).after(Array(40).fill(1.95), 2)).at(-1), 1)
})

test('they are doubled after 16 rounds in which the changes differ', async () => {
  const { after } = fixture(ppo())
  await after([1, 1])
  assert.deepEqual(await after(Array(33).fill(7.9)), [...Array(15).fill(4), ...Array(16).fill(2), 1, 1])
})

test('a rollout keeps the steps over which advantages reach back, and the cap of the manifest', async () => {
  assert.deepEqual(await fixture(ppo({ rolloutLength: 16 })).after([1, 1]), [2, 2])
  assert.deepEqual(await fixture(ppo({ lambda: 1 })).after([1, 1]), [1, 1])
  assert.deepEqual(await fixture({ ...ppo(), averaging: { ...averaging, shrink: 2 } }).after([1, 1]), [2, 2])
})

test('only large minibatches shrink with the rollouts', async () => {
  for (const [batchSize, times] of [
    [64, 1],
    [256, 2],
    [2_048, 4],
  ]) {
    const { learner, after } = fixture(ppo({ batchSize }))
    await after([1, 1])
    assert.deepEqual(learner.sizes, [4, times])
  }
})

test('a slow peer shortens its rollout further; a long round lengthens it, and then has several', async () => {
  const { learner, scaler, after } = fixture(ppo())
  await after([1, 1])
  const of = async (work: number) => [await scaler.stepped(null, work), learner.sizes[0]]
  assert.deepEqual(await of(0.5), [1, 8])
  assert.deepEqual(await of(2), [1, 2])
  // Six quarters are two rollouts of three quarters.
  assert.deepEqual(await of(6), [2, 4 / 3])
})

test('the rate factor follows the peers of the step, mixes change nothing meanwhile, and all is as before when the rounds end', async () => {
  const { learner, scaler, after } = fixture(ppo())
  await after(Array(16).fill(1), 2)
  await scaler.mixed([])
  assert.deepEqual(learner, { sizes: [4, 1], rate: [2, true] })
  await scaler.left()
  assert.deepEqual(learner, { sizes: [1, 1], rate: [1, false] })
})
