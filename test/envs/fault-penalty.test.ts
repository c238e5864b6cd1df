/** The penalty for frequent faults costs a policy only the faults that its actions cause. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { allocateBuffers } from '../../src/envs/contract/buffers.ts'
import { makeVectorEnv, registerEnv } from '../../src/envs/registry.ts'
import { type WrappedVector, wrapVector } from '../../src/envs/wrappers/wrap.ts'
import { inheritMemory } from '../../src/learn/collect/environments.ts'
import { seededRandom } from '../../src/util/random.ts'

const ROWS = 8
const SCREENED = [{ id: 'screenOutliers', options: {} }]

let fails: (action: number) => boolean
let observed: (step: number) => number = () => 0

/** Each step costs 1. An episode has 20 steps, or 2 with action 1. */
registerEnv('Test/Crashing-v0', () => {
  let step = 0
  return {
    observationSpace: { kind: 'box', shape: [1], low: -Infinity, high: Infinity },
    actionSpace: { kind: 'discrete', n: 3 },
    reset() {
      step = 0
      return { observation: [0] }
    },
    step(action: number) {
      if (fails(action)) throw new Error('crashed')
      return { observation: [observed(++step)], reward: -1, terminated: step === (action === 1 ? 2 : 20), truncated: false }
    },
  }
})

function crashing(count = ROWS, warn: (message: string) => void = () => undefined): WrappedVector {
  const vector = wrapVector(makeVectorEnv('Test/Crashing-v0', count, {}, { first: 0, tell() {} }), SCREENED, [], { warn })
  vector.reset(0, allocateBuffers(vector).observations)
  return vector
}

/** Each row takes the action `actionOf(row)`. Returns what the penalty added to each row's reward, as a mean over the steps. */
function addedIn(vector: WrappedVector, steps: number, actionOf: (row: number) => number = () => 0): number[] {
  const out = allocateBuffers(vector)
  const actions = Int32Array.from(out.rewards, (_, row) => actionOf(row))
  const added = Array<number>(vector.count).fill(0)
  for (let step = 0; step < steps; step++) {
    vector.step(actions, out)
    for (const [row, raw] of vector.rawRewards!.entries()) {
      if (out.truncated[row] === 0) assert.equal(raw, -1)
      if (out.truncated[row] === 1) assert.deepEqual([out.terminated[row], vector.finalInfo!(row)], [0, undefined])
      added[row]! += (out.rewards[row]! - (out.truncated[row] === 1 ? 0 : -1)) / steps
    }
  }
  return added
}

test('frequent faults that strike whatever the action cost nothing, in short and in long episodes', () => {
  const random = seededRandom(1)
  fails = () => random.uniform() < 0.05
  // Without the refund, each step would cost 0.05 * 20 more.
  for (const added of addedIn(crashing(), 5_000, (row) => row % 2)) assert.ok(Math.abs(added) < 0.2, String(added))
})

test('an action that causes faults costs more than it saves, and rewards are exact again after the last fault', () => {
  const random = seededRandom(1)
  fails = (action) => action === 2 && random.uniform() < 0.1
  const vector = crashing()
  const [careful, careless] = addedIn(vector, 2_000, (row) => 2 * (row % 2))
  // A tenth of the careless steps cost 20, and each of them saves 1.
  assert.ok(Math.abs(careful! - careless! - 2) < 0.4, `${careful} and ${careless}`)
  addedIn(vector, 500)
  assert.deepEqual(addedIn(vector, 20), Array(ROWS).fill(0))
})

for (const count of [1, ROWS])
  test(`an outage of all ${count} instances is not charged`, () => {
    const vector = crashing(count)
    for (const [isAway, steps] of [
      [false, 50],
      [true, 5],
      [false, 50],
    ] as const) {
      fails = () => isAway
      assert.deepEqual(addedIn(vector, steps), Array(count).fill(0))
    }
  })

test('a policy that keeps crashing is reported with the lowest complete return, also in an evaluation', () => {
  fails = () => false
  const vector = wrapVector(makeVectorEnv('Test/Crashing-v0', 1, {}, { first: 0, tell() {} }), SCREENED)
  vector.reset(0, allocateBuffers(vector).observations)
  addedIn(vector, 20)
  let steps = 0
  fails = () => ++steps % 3 === 0
  addedIn(vector, 9)
  assert.equal(vector.rawRewards![0], -18)
})

test('a fault truncates a trial of several episodes, and is penalised there too', () => {
  let steps = 0
  fails = () => ++steps % 4 === 0
  const trials = makeVectorEnv('Test/Crashing-v0', 1, { trialEpisodes: 3 }, { first: 0, tell() {} })
  const vector = wrapVector(trials, [], [], { warn() {} })
  const out = allocateBuffers(vector)
  vector.reset(0, out.observations)
  steps = 0
  for (let step = 0; step < 12; step++) vector.step(Int32Array.of(1), out)
  assert.deepEqual([out.terminated[0], out.truncated[0], out.rewards[0]], [0, 1, -3])
})

test('environments of a new size inherit the ranges, and catch an episode that runs away in their first steps', () => {
  fails = () => false
  observed = (step) => step % 2
  const warnings: string[] = []
  const [earlier, resized] = [crashing(2), crashing(4, (message) => warnings.push(message))]
  addedIn(earlier, 200)
  inheritMemory(resized, earlier)
  assert.deepEqual(resized.faultAccount!.totals, earlier.faultAccount!.totals)
  observed = (step) => 3 ** step
  addedIn(resized, 15)
  assert.match(warnings[0]!, /values of earlier episodes lay between 0 and 1/)
})
