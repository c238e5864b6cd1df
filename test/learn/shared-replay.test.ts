/** Replay memories that peers fill together: everything is passed on once, and each batch draws from all in proportion. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { PrioritisedReplay, replayBatch } from '../../src/learn/replay/replay.ts'
import { SharedReplay } from '../../src/learn/sharing/shared-replay.ts'
import { seededRandom } from '../../src/util/random.ts'

const FORMAT = { kind: 'transitions', observationSize: 1, actions: 2 } as const
const ROWS = 20

/** A peer that saw the observations `first` and the `count - 1` after it, one after the other. */
function peer(first: number, count: number) {
  const own = new PrioritisedReplay({ capacity: 64, space: { shape: [1] }, alpha: 0 })
  let before = own.push(Float32Array.of(first), 0)
  for (let i = 1; i <= count; i++) {
    const next = own.push(Float32Array.of(first + i), 0)
    own.transition(before, i % 2, 1, 0.9, next, 1)
    before = next
  }
  const batch = replayBatch(ROWS, 1)
  return { batch, replay: new SharedReplay({ own, batch, format: FORMAT, space: { shape: [1] }, nStep: 1, alpha: 0, open: 1 }) }
}

test('every transition reaches the other once, in pieces of any size, and pays as a step', () => {
  const [a, b] = [peer(0, 30), peer(100, 30)]
  const seen: number[] = []
  for (let part = a.replay.offer(7); part !== null; part = a.replay.offer(7)) {
    assert.ok(part.rewards.length <= 7)
    seen.push(...part.observations)
    assert.deepEqual(
      part.nextObservations,
      part.observations.map((value) => value + 1),
    )
    assert.ok(b.replay.take('a', part))
  }
  assert.deepEqual(
    seen.sort((one, other) => one - other),
    Array.from({ length: 30 }, (_, i) => i),
  )
  assert.deepEqual([b.replay.heard(), b.replay.heard()], [30, 0])
  b.replay.sample(seededRandom('draw'), 0)
  const foreign = b.batch.observations.filter((value) => value < 100)
  assert.equal(foreign.length, ROWS / 2)
  assert.equal(b.replay.ownSlots.length, ROWS / 2)
  b.replay.update(new Float32Array(ROWS).fill(2))
})

test('what cannot have been earned is refused, and counts for nothing', () => {
  const [a, b] = [peer(0, 5), peer(100, 5)]
  const offered = a.replay.offer(10)!
  assert.equal(b.replay.take('a', { ...offered, rewards: new Float32Array(5).fill(1e9) }), false)
  assert.equal(b.replay.heard(), 0)
})
