/** Wrappers around observations with several parts: [speed 1, camera 2 x 2 x 1, goal 2], and around actions of choices and numbers. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { BoxSpace, VectorBuffers, VectorEnvironment } from '../../src/envs/contract/types.ts'
import { wrapVector } from '../../src/envs/wrappers/wrap.ts'

const space: BoxSpace = {
  kind: 'box',
  shape: [7],
  low: Float32Array.of(-100, 0, 0, 0, 0, -1, -1),
  high: Float32Array.of(100, 255, 255, 255, 255, 1, 1),
  parts: [
    { name: 'speed', kind: 'vector', shape: [1] },
    { name: 'camera', kind: 'picture', shape: [2, 2, 1] },
    { name: 'goal', kind: 'vector', shape: [2] },
  ],
}

/** One row whose observations are `seen`, one after the other; the third step ends the episode. */
function shows(observationSpace: BoxSpace, seen: readonly (readonly number[])[]): VectorEnvironment & { readonly acted: number[][] } {
  let at = 0
  const acted: number[][] = []
  return {
    acted,
    count: 1,
    observationSpace,
    actionSpace: { kind: 'composite', choices: [3], low: Float32Array.of(100, Number.NEGATIVE_INFINITY), high: Float32Array.of(200, 5) },
    reset(_seed, observations) {
      at = 0
      observations.set(seen[0]!)
    },
    step(actions, out) {
      acted.push([...actions])
      const ended = ++at === 3
      out.terminated[0] = ended ? 1 : 0
      out.truncated[0] = 0
      out.rewards[0] = 0
      if (ended) out.finalObservations.set(seen[at]!)
      out.observations.set(seen[ended ? 0 : at]!)
    },
    close() {},
  }
}

function buffersOf({ count, observationSpace }: VectorEnvironment): VectorBuffers {
  const length = count * observationSpace.low.length
  return {
    observations: new Float32Array(length),
    rewards: new Float32Array(count),
    terminated: new Uint8Array(count),
    truncated: new Uint8Array(count),
    finalObservations: new Float32Array(length),
  }
}

const SEEN = [
  [10, 0, 51, 102, 255, 1, 0],
  [20, 255, 255, 0, 0, 1, 0],
  [40, 51, 51, 51, 51, 0, 1],
  [80, 0, 0, 0, 255, 0, 1],
]
const rounded = (values: Float32Array) => [...values].map((value) => Number(value.toFixed(3)))

test('scalePictures makes numbers from 0 to 1 of a camera, and leaves what stands beside it', () => {
  const env = wrapVector(shows(space, SEEN), [{ id: 'scalePictures', options: {} }])
  const out = buffersOf(env)
  env.reset(0, out.observations)
  assert.deepEqual(rounded(out.observations), [10, 0, 0.2, 0.4, 1, 1, 0])
  for (let i = 0; i < 3; i++) env.step(Float32Array.of(0, 0, 0), out)
  assert.deepEqual(rounded(out.finalObservations), [80, 0, 0, 0, 1, 0, 1])
  assert.deepEqual([...env.observationSpace.high], [100, 1, 1, 1, 1, 1, 1])
  const vector = shows({ ...space, parts: [{ name: 'all', kind: 'vector', shape: [7] }] }, SEEN)
  assert.throws(() => wrapVector(vector, [{ id: 'scalePictures', options: {} }]), { code: 'wrapper' })
})

test('normaliseObservations keeps statistics of the vectors beside a picture alone', () => {
  const env = wrapVector(shows(space, SEEN), [{ id: 'normaliseObservations', options: { epsilon: 1e-14 } }])
  const out = buffersOf(env)
  env.reset(0, out.observations)
  env.step(Float32Array.of(0, 0, 0), out)
  assert.deepEqual(
    env.moments.map(({ size }) => size),
    [3],
  )
  // Speeds 10 and 20: mean 15, deviation 5. The goal has not moved.
  assert.deepEqual(rounded(out.observations), [1, 255, 255, 0, 0, 0, 0])
})

test('normaliseObservations leaves choices among several parts alone, and normalises a single part whatever it is', () => {
  const choice = { ...space, low: Float32Array.of(-100, 0, 0, 0, 0, 0, 0) }
  const sizes = (of: BoxSpace) =>
    wrapVector(shows(of, SEEN), [{ id: 'normaliseObservations', options: {} }]).moments.map(({ size }) => size)
  assert.deepEqual(sizes(choice), [1])
  assert.deepEqual(sizes({ ...choice, parts: [{ name: 'all', kind: 'picture', shape: [7, 1, 1] }] }), [7])
})

test('frameStack shows the last pictures at once, and of the vectors the last', () => {
  const env = wrapVector(shows(space, SEEN), [{ id: 'frameStack', options: { frames: 2 } }])
  const out = buffersOf(env)
  assert.deepEqual(
    env.observationSpace.parts!.map(({ shape }) => shape),
    [[1], [2, 2, 2], [2]],
  )
  assert.deepEqual(env.observationSpace.shape, [11])
  env.reset(0, out.observations)
  assert.deepEqual(rounded(out.observations), [10, 0, 0, 51, 51, 102, 102, 255, 255, 1, 0])
  env.step(Float32Array.of(0, 0, 0), out)
  assert.deepEqual(rounded(out.observations), [20, 0, 255, 51, 255, 102, 0, 255, 0, 1, 0])
  env.step(Float32Array.of(0, 0, 0), out)
  env.step(Float32Array.of(0, 0, 0), out)
  assert.deepEqual(rounded(out.finalObservations), [80, 51, 0, 51, 0, 51, 0, 51, 255, 0, 1])
  assert.deepEqual(rounded(out.observations), [10, 0, 0, 51, 51, 102, 102, 255, 255, 1, 0])
})

test('rescaleAction moves the numbers that have bounds, and neither choices nor numbers without', () => {
  const inner = shows(space, SEEN)
  const env = wrapVector(inner, [{ id: 'rescaleAction', options: {} }])
  env.reset(0, buffersOf(env).observations)
  env.step(Float32Array.of(2, 0.5, 7), buffersOf(env))
  assert.deepEqual(inner.acted, [[2, 175, 7]])
  assert.deepEqual(env.actionSpace, {
    ...inner.actionSpace,
    low: Float32Array.of(-1, Number.NEGATIVE_INFINITY),
    high: Float32Array.of(1, 5),
  })
})

test('networks see a matrix as a vector', () => {
  const matrix: BoxSpace = { kind: 'box', shape: [2, 3], low: new Float32Array(6), high: new Float32Array(6).fill(1) }
  assert.deepEqual(wrapVector(shows(matrix, []), []).observationSpace.shape, [6])
})
