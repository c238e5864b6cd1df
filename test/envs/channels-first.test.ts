import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { BoxSpace, VectorEnvironment } from '../../src/envs/contract/types.ts'
import { wrapFor } from '../../src/envs/wrappers/upgrade-images.ts'

/** Pictures of 2 x 3 with two channels: pixel i has the values 10 i and 10 i + 1. */
function pictures(): VectorEnvironment {
  const shape = [2, 3, 2]
  const look = (out: Float32Array) => out.set(Float32Array.from(out, (_, i) => 10 * (i >> 1) + (i & 1)))
  const observationSpace: BoxSpace = {
    kind: 'box',
    shape,
    low: new Float32Array(12),
    high: new Float32Array(12).fill(255),
    parts: [{ name: '', kind: 'picture', shape }],
  }
  return {
    count: 1,
    observationSpace,
    actionSpace: { kind: 'discrete', n: 2 },
    reset: (_, observations) => look(observations),
    step(_, out) {
      look(out.observations)
      look(out.finalObservations)
      out.terminated[0] = 1
    },
    close() {},
  }
}

test('a network that reads channels first gets them so; every other one gets pictures as they are', () => {
  const first = wrapFor([2, 2, 3], pictures(), [])
  assert.deepEqual([first.observationSpace.shape, first.observationSpace.parts], [[2, 2, 3], undefined])
  const seen = new Float32Array(12)
  first.reset(0, seen)
  const turned = [0, 10, 20, 30, 40, 50, 1, 11, 21, 31, 41, 51]
  assert.deepEqual([...seen], turned)
  const out = {
    observations: new Float32Array(12),
    finalObservations: new Float32Array(12),
    rewards: new Float32Array(1),
    terminated: new Uint8Array(1),
    truncated: new Uint8Array(1),
  }
  first.step(Int32Array.of(0), out)
  assert.deepEqual([[...out.observations], [...out.finalObservations]], [turned, turned])
  for (const input of [[2, 3, 2], [12]]) assert.deepEqual(wrapFor(input, pictures(), []).observationSpace.shape, [2, 3, 2])
})
