/** The gossip of changes converges: as pure equations on a faulty network, and among whole peers on virtual time. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { addRepair, pay, pieceGap, pieceOf, pieceStart, weightOf } from '../../src/average/changes.ts'
import { squaredDistance } from '../../src/average/distance.ts'
import { arrayMaths } from '../../src/engines/wasm/kernels/arrays.ts'
import { Blocks } from '../../src/peer/gossip/changes/blocks.ts'
import { seededRandom } from '../../src/util/random.ts'
import type { Rounded } from '../../src/wire/change.ts'
import { VirtualSwarm } from '../support/virtual-swarm.ts'

const SIZE = 100
const blocks = new Blocks({ slices: [{ name: 'a', offset: 0, length: SIZE, shape: [SIZE] }] })
const apart = (a: Float32Array, b: Float32Array) => Math.sqrt(squaredDistance(a, b) / a.length)

test('replicas reach the optimum and each other although messages are lost, repeated and reordered', () => {
  const percent = fc.integer({ min: 0, max: 30 })
  const swarms = fc.record({
    seed: fc.nat(),
    count: fc.integer({ min: 2, max: 5 }),
    bits: fc.constantFrom(1, 2),
    lost: percent,
    repeated: percent,
  })
  const converges = fc.property(swarms, ({ seed, count, bits, lost, repeated }) => {
    const random = seededRandom(seed)
    const optimum = new Float32Array(SIZE).map(() => 2 * random.uniform() - 1)
    const peers = Array.from({ length: count }, () => ({ replica: new Float32Array(SIZE), owed: new Float32Array(SIZE) }))
    const arriving = Array.from({ length: 404 }, (): { to: Float32Array; rounded: Rounded; start: number; piece: Float32Array }[] => [])
    for (let round = 0; round < 400; round++) {
      for (const [i, { replica, owed }] of peers.entries()) {
        // Each peer sees only its own values of the optimum, so none can reach it alone. The learning rate is annealed, as PPO's is.
        const rate = 0.1 * Math.max(0, 1 - round / 300)
        const change = replica.map((value, at) => (at % count === i ? rate * (optimum[at]! - value) : 0))
        for (const [i, value] of change.entries()) owed[i]! += weightOf(count) * value
        const { rounded, sent } = pay(owed, blocks, { bits, first: 0, count: blocks.count })
        arrayMaths().axpy(replica, 1, sent)
        const start = pieceStart(String(i), round, SIZE)
        const piece = pieceOf(replica, start, Math.ceil(SIZE / 4 / count))
        for (const { replica: to } of peers.toSpliced(i, 1))
          for (const chance of [100 - lost, repeated])
            if (random.below(100) < chance) arriving[round + random.below(4)]!.push({ to, rounded, start, piece })
      }
      for (const { to, rounded, start, piece } of arriving[round]!) {
        const step = blocks.add(new Float32Array(SIZE), rounded)
        addRepair(step, start, pieceGap(to, step, start, piece, false), Number.POSITIVE_INFINITY)
        arrayMaths().axpy(to, 1, step)
      }
    }
    for (const { replica } of peers) {
      const [error, gap] = [apart(replica, optimum), apart(replica, peers[0]!.replica)]
      assert.ok(error < 0.01 && gap < 1e-4, `${error} from the optimum, and ${gap} from the first peer`)
    }
  })
  fc.assert(converges, { seed: 1, numRuns: 20 })
})

async function pair() {
  const [swarm, pace] = [new VirtualSwarm(), { updateMs: 1_000, sliceUpdates: 1 }]
  const flags = {
    env: 'CartPole-v1',
    algo: 'ppo',
    preset: 'modern',
    cooperation: 'gossip',
    set: ['layers=8', 'wrappers=normaliseObservations'],
  }
  const first = await swarm.add({ ...pace, flags })
  const peers = [first, await swarm.add({ ...pace, join: first.network.addresses() })]
  await swarm.clock.run(5_000)
  const weights = async (i: number) => (await swarm.during(peers[i]!.peer.run.learner.snapshot())).parameters.slice()
  const pause = (i: number) => swarm.during(peers[i]!.peer.training.pause())
  return { swarm, peers, weights, pause }
}

test("a paused peer adds the other peer's changes as they arrive", async () => {
  const { swarm, peers, weights, pause } = await pair()
  await pause(1)
  await swarm.clock.run(5_000)
  const before = await weights(1)
  await swarm.clock.run(1_000)
  // The piece of this one iteration covers at most half of the weights.
  const moved = (await weights(1)).filter((value, i) => Math.abs(value - before[i]!) > 1e-5).length
  assert.ok(moved > 0.9 * before.length, `${moved} of ${before.length} weights moved`)
  for (const peer of peers) await peer.leave()
})

test('pieces make replicas equal that no change accounts for', async () => {
  const { swarm, peers, weights, pause } = await pair()
  for (const i of [0, 1]) await pause(i)
  await swarm.clock.run(2_000)
  await swarm.during(peers[1]!.peer.run.learner.mix((await weights(1)).fill(0.5)))
  assert.ok(apart(await weights(0), await weights(1)) > 0.4)
  await swarm.clock.run(30_000)
  assert.ok(apart(await weights(0), await weights(1)) < 1e-4)
  for (const peer of peers) await peer.leave()
})
