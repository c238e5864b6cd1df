import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MAX_REPLAY_BYTES } from '../../src/learn/limits.ts'
import { importanceWeights, priorityOf } from '../../src/learn/replay/priorities.ts'
import { PrioritisedReplay, type ReplayOptions, replayBatch } from '../../src/learn/replay/replay.ts'
import { replayBytes } from '../../src/learn/replay/size.ts'
import { restoreFields, saveFields } from '../../src/learn/state.ts'
import { seededRandom } from '../../src/util/random.ts'
import { assertClose } from './helpers.ts'

function replayOf(changes: Partial<ReplayOptions> = {}): PrioritisedReplay {
  return new PrioritisedReplay({ capacity: 8, space: { shape: [2] }, alpha: 1, ...changes })
}

/** Stores [value, -value] and returns its slot. */
const push = (replay: PrioritisedReplay, value: number) => replay.push(Float32Array.of(9, 9, value, -value), 1)

/** How often each slot is drawn in 1,000 draws. */
function shares(replay: PrioritisedReplay, capacity = 8): number[] {
  const batch = replayBatch(1_000, 2)
  replay.sample(seededRandom('shares'), 0.4, batch)
  const counts = new Array<number>(capacity).fill(0)
  for (const slot of batch.slots) counts[slot]!++
  return counts
}

test('importance weights of the reference', () => {
  const weights = new Float32Array(4)
  importanceWeights(Float64Array.of(0.5, 1, 0.5, 0.5), 0.4, weights)
  assertClose(weights, [1, 0.75785828, 1, 1])

  const priorities = Float64Array.from([2, -1, 0.5, -0.1], (tdError) => priorityOf(tdError, 0.6))
  const total = priorities.reduce((sum, priority) => sum + priority)
  assertClose(
    priorities.map((priority) => priority / total),
    [0.44233041, 0.29182932, 0.19253567, 0.07330461],
    1e-7,
    0,
  )
  importanceWeights(priorities, 0.4, weights)
  assertClose(weights, [0.48725218, 0.57544118, 0.67959165, 1])
})

test('alpha 0 draws uniformly, beta 0 weighs uniformly', () => {
  assert.equal(priorityOf(0, 0), 1)
  assert.equal(priorityOf(1e9, 0), 1)
  const weights = new Float32Array(2)
  importanceWeights(Float64Array.of(1, 7), 0, weights)
  assert.deepEqual(weights, Float32Array.of(1, 1))
})

test('a transition comes back with both observations, drawn by its error', () => {
  const replay = replayOf()
  const slots = [1, 2, 3].map((value) => push(replay, value))
  assert.equal(replay.ready, false)
  replay.transition(slots[0]!, 5, 1.5, 0.81, slots[2]!, -3)
  replay.transition(slots[1]!, 6, 2.5, 0, slots[1]!, 1)
  assert.equal(replay.ready, true)
  assert.deepEqual(shares(replay), [750, 250, 0, 0, 0, 0, 0, 0])

  const batch = replayBatch(4, 2)
  replay.sample(seededRandom('draw'), 1, batch)
  assert.deepEqual(batch.slots, Int32Array.of(0, 0, 0, 1))
  assert.deepEqual(batch.actions, Int32Array.of(5, 5, 5, 6))
  assert.deepEqual(batch.rewards, Float32Array.of(1.5, 1.5, 1.5, 2.5))
  assert.deepEqual(batch.discounts, Float32Array.of(0.81, 0.81, 0.81, 0))
  assert.deepEqual(batch.observations, Float32Array.of(1, -1, 1, -1, 1, -1, 2, -2))
  assert.deepEqual(batch.nextObservations, Float32Array.of(3, -3, 3, -3, 3, -3, 2, -2))
  assertClose(batch.weights, [1 / 3, 1 / 3, 1 / 3, 1])
  // Three observations in all: slot 0 is two pushes old, slot 1 one.
  assert.equal(replay.meanAge(batch.slots), (2 + 2 + 2 + 1) / 4)
})

test('new errors replace the priorities', () => {
  const replay = replayOf()
  for (let i = 0; i < 2; i++) replay.transition(push(replay, i), 0, 0, 0, i, 1)
  replay.update(Int32Array.of(1, 0), Float32Array.of(-4, 1))
  assert.deepEqual(shares(replay).slice(0, 2), [200, 800])
})

test('the oldest observation is overwritten, and its transition with it', () => {
  const replay = replayOf({ capacity: 3 })
  for (let i = 0; i < 3; i++) replay.transition(push(replay, i), i, 0, 0, i, 1)
  assert.equal(replay.size, 3)
  const slot = push(replay, 7)
  assert.equal(slot, 0)
  assert.equal(replay.size, 3)
  assert.deepEqual(shares(replay, 3), [0, 500, 500])
  replay.transition(slot, 9, 0, 0, slot, 2)
  assert.deepEqual(shares(replay, 3), [500, 250, 250])
})

test('a reward that is not finite, in float32 either, is left out and counted; an error that is not is as large as the largest', () => {
  const replay = replayOf()
  const [a, b, c, d] = [1, 2, 3, 4].map((value) => push(replay, value)) as [number, number, number, number]
  replay.transition(a, 0, Number.POSITIVE_INFINITY, 0, a, 1)
  replay.transition(b, 0, 1e300, 0, b, 1)
  assert.deepEqual([replay.refused, replay.ready], [2, false])
  replay.transition(c, 0, 0, 0, c, 3)
  replay.transition(d, 0, 0, 0, d, Number.NaN)
  assert.deepEqual(shares(replay).slice(2, 4), [500, 500])
})

test('an absurd reward takes over no batch: a priority is at most a hundred times the mean, when it is stored and when it was drawn', () => {
  const replay = replayOf({ capacity: 4_096, alpha: 0.6 })
  const fill = () => {
    for (let i = 0; i < 2_000; i++) replay.transition(push(replay, i), 0, 0, 0, 0, 1)
  }
  fill()
  const absurd = push(replay, 0)
  replay.transition(absurd, 0, 1e30, 0, absurd, 1e30)
  fill()
  const batch = replayBatch(2_000, 2)
  for (let round = 0; round < 5; round++) {
    replay.sample(seededRandom(round), 0.4, batch)
    const share = batch.slots.filter((slot) => slot === absurd).length / 2_000
    assert.ok(share > 0.02 && share < 0.03, `${share} where 100 of 4,100 are due`)
    const errors = Float32Array.from(batch.slots, (slot) => (slot === absurd ? 1e30 : 1))
    replay.update(batch.slots, errors)
  }
})

test('the memory is known beforehand, and too much of it refused before it is taken', () => {
  assert.equal(replayBytes({ capacity: 1_000, observationBytes: 16 }), 1_000 * (16 + 16) + 2 * 1024 * 8)
  const options = { capacity: 100_000_000, space: { shape: [1_000_000] }, observationBytes: 4_000_000 }
  assert.ok(replayBytes(options) > MAX_REPLAY_BYTES)
  assert.throws(() => replayOf(options), { code: 'replay_memory', message: /over the bound of 2048 MiB; lower replayCapacity/ })
})

test('the memory takes what is said beforehand, in shared buffers, and no more however much passes through it', () => {
  const plain = globalThis.SharedArrayBuffer
  let taken = 0
  globalThis.SharedArrayBuffer = class extends plain {
    constructor(bytes: number) {
      super(bytes)
      taken += bytes
    }
  } as typeof SharedArrayBuffer
  try {
    for (const size of [2, 40]) {
      taken = 0
      const options = { capacity: 100, space: { shape: [size] }, observationBytes: 4 * size, alpha: 0.6 }
      const replay = new PrioritisedReplay(options)
      for (let i = 0; i < 1_000; i++) {
        const slot = replay.push(new Float32Array(size).fill(i), 0)
        replay.transition(slot, 0, 1, 0, slot, i)
      }
      const batch = replayBatch(50, size)
      replay.sample(seededRandom('bound'), 0.4, batch)
      replay.update(batch.slots, new Float32Array(50).fill(3))
      assert.equal(replay.size, 100)
      assert.equal(taken, replayBytes(options))
    }
  } finally {
    globalThis.SharedArrayBuffer = plain
  }
})

/** Five slots of eight filled, of which 1 and 4 hold no transition. */
function uniformReplay(alpha = 0): PrioritisedReplay {
  const replay = replayOf({ alpha })
  for (const value of [0, 1, 2, 3, 4]) push(replay, value)
  for (const slot of [0, 2, 3]) replay.transition(slot, 0, 1, 0.9, slot + 1, 1 - 1e-6)
  return replay
}

test('with alpha 0 every transition is equally likely, and a slot without one is never drawn', () => {
  const replay = uniformReplay()
  assertClose(shares(replay), [333, 0, 333, 333, 0, 0, 0, 0], 30, 0)
  assert.deepEqual(shares(replay).map(Math.sign), [1, 0, 1, 1, 0, 0, 0, 0])
  for (const value of [5, 6, 7, 8, 9, 10]) push(replay, value)
  assert.deepEqual(shares(replay), [0, 0, 0, 1_000, 0, 0, 0, 0])
  push(replay, 11)
  assert.equal(replay.ready, false)
  assert.throws(() => shares(replay), { code: 'replay_empty' })
})

test('with alpha 0 the saved state is that of a sum tree of equal priorities, as in earlier checkpoints', () => {
  const saved = (replay: PrioritisedReplay) => saveFields((fields) => replay.state(fields))
  const ofTree = saved(uniformReplay(1))
  assert.deepEqual(saved(uniformReplay()), ofTree)
  const restored = replayOf({ alpha: 0 })
  restoreFields(ofTree, (fields) => restored.state(fields))
  assert.deepEqual(shares(restored), shares(uniformReplay()))
})

for (const alpha of [0, 0.6]) {
  test(`with alpha ${alpha}, only the filled slots are saved, and a state with the whole buffer still opens`, () => {
    const create = () => new PrioritisedReplay({ capacity: 4_096, space: { shape: [60] }, actionWidth: 2, alpha })
    const replay = create()
    for (let i = 0; i < 10; i++) replay.transition(replay.push(new Float32Array(60).fill(i), 0), 0, i, 0, i, i)
    const saved = saveFields((fields) => replay.state(fields))
    assert.ok(Object.values(saved).reduce((bytes, array) => bytes + array.byteLength, 0) < 5_000)
    const whole = Object.entries(saved).map(([name, array]) => {
      if (['counters', 'largest', 'largestReward'].includes(name)) return [name, array]
      const padded = new (array.constructor as Float32ArrayConstructor)((array.length / 10) * 4_096)
      padded.set(array)
      return [name, padded]
    })
    for (const state of [saved, Object.fromEntries(whole)]) {
      const restored = create()
      restoreFields(state, (fields) => restored.state(fields))
      assert.deepEqual(
        saveFields((fields) => restored.state(fields)),
        saved,
      )
    }
  })
}
