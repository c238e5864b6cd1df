/** Vector forms of people's own: what their faults cost, and how they are compared with the single form. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { allocateBuffers } from '../../src/envs/contract/buffers.ts'
import type { ActionMasks, BoxSpace, Environment, VectorEnvironment } from '../../src/envs/contract/types.ts'
import { makeEnv, makeVectorEnv, registerEnv } from '../../src/envs/registry.ts'
import { whyFormsDiffer } from '../../src/envs/rehearsal/check/forms.ts'
import { seededRandom } from '../../src/util/random.ts'

const observationSpace: BoxSpace = { kind: 'box', shape: [1], low: Float32Array.of(0), high: Float32Array.of(9) }
const actionSpace = { kind: 'discrete', n: 3 } as const
const LENGTH = 4

/** Step n allows all actions but n modulo 3. */
const allowed = (n: number) => Uint8Array.from([0, 1, 2], (action) => (action === n % 3 ? 0 : 1))

function single(): Environment {
  let n = 0
  const look = () => ({ observation: Float32Array.of(n), info: { actionMask: allowed(n) } })
  return {
    observationSpace,
    actionSpace,
    reset() {
      n = 0
      return look()
    },
    step(action) {
      if (action === n % 3) throw new Error(`${action} is forbidden`)
      n++
      return { ...look(), reward: 1, terminated: n === LENGTH, truncated: false }
    },
    close() {},
  }
}

/** The same as rows; `spoil` may change what a step wrote, or throw, by its number over all vectors of this kind. */
function vectorForm(spoil: (step: number, rewards: Float32Array) => unknown, masked = true) {
  const log = { steps: 0, made: 0, closed: 0 }
  const make = (count: number): VectorEnvironment => {
    log.made++
    const at = new Int32Array(count)
    const actionMasks: ActionMasks = { observations: new Uint8Array(3 * count), finalObservations: new Uint8Array(3 * count) }
    const look = (row: number, observations: Float32Array): void => {
      observations[row] = at[row]!
      actionMasks.observations.set(allowed(at[row]!), 3 * row)
    }
    return {
      count,
      observationSpace,
      actionSpace,
      ...(masked ? { actionMasks } : {}),
      reset(_, observations) {
        at.fill(0)
        for (let row = 0; row < count; row++) look(row, observations)
      },
      step(_, out) {
        for (let row = 0; row < count; row++) {
          const over = ++at[row]! === LENGTH
          out.rewards[row] = 1
          out.terminated[row] = over ? 1 : 0
          out.truncated[row] = 0
          if (over) {
            out.finalObservations[row] = LENGTH
            at[row] = 0
          }
          look(row, out.observations)
        }
        return spoil(++log.steps, out.rewards) as undefined
      },
      close() {
        log.closed++
      },
    }
  }
  return { make, log }
}

function watched(makeVector: (count: number) => VectorEnvironment, count: number) {
  registerEnv('Test/Rows-v0', { make: single, makeVector })
  const told: string[] = []
  const vector = makeVectorEnv('Test/Rows-v0', count, {}, { first: 0, tell: (message) => told.push(message) })
  const out = allocateBuffers(vector)
  vector.reset(1, out.observations)
  return { vector, out, told, step: () => vector.step(new Int32Array(count), out) }
}

test('a vector form that throws, or gives what nobody can learn from, costs its rows their episodes and is made anew', () => {
  const faults: readonly [spoil: (step: number, rewards: Float32Array) => unknown, reason: RegExp][] = [
    [
      (step) => assert.notEqual(step, 3, 'the third is stuck'),
      /^The vector environment Test\/Rows-v0 threw "the third is stuck"; it was recreated and all its episodes were cut\.$/,
    ],
    [(step, rewards) => step === 3 && rewards.fill(Number.NaN, 1), /gives the reward NaN, which nobody can learn from/],
    [(step) => (step === 3 ? Promise.resolve() : undefined), /step\(\) returned a promise, and nobody waits for it/],
  ]
  for (const [spoil, reason] of faults) {
    const { make, log } = vectorForm(spoil)
    const { vector, out, told, step } = watched(make, 2)
    step()
    step()
    assert.deepEqual([...out.observations], [2, 2])
    step()
    assert.deepEqual(
      [[...out.rewards], [...out.terminated], [...out.truncated]],
      [
        [0, 0],
        [0, 0],
        [1, 1],
      ],
    )
    assert.deepEqual(
      [[...out.finalObservations], [...out.observations]],
      [
        [2, 2],
        [0, 0],
      ],
    )
    assert.deepEqual([...vector.actionMasks!.finalObservations], [...allowed(2), ...allowed(2)])
    assert.deepEqual([...vector.actionMasks!.observations], [...allowed(0), ...allowed(0)])
    assert.equal(told.length, 1)
    assert.match(told[0]!, reason)
    assert.deepEqual([log.made, log.closed], [2, 1])
    step()
    assert.deepEqual(
      [[...out.rewards], [...out.observations]],
      [
        [1, 1],
        [1, 1],
      ],
    )
  }
})

test('a vector form that can begin single rows again still can, as the wrapper timeLimit needs it to', () => {
  const { make } = vectorForm(() => undefined)
  const restarting = (count: number): VectorEnvironment => {
    const form = make(count)
    const restart: VectorEnvironment['restart'] = (flags, observations) => {
      for (const [row, flag] of flags.entries()) if (flag === 1) observations[row] = 9
    }
    return { ...form, restart }
  }
  const { vector, out } = watched(restarting, 2)
  vector.restart!(Uint8Array.of(0, 1), out.observations)
  assert.deepEqual([...out.observations], [0, 9])
  assert.equal(watched(make, 2).vector.restart, undefined)
})

test('a vector form that does nothing but throw is given up', () => {
  const { make } = vectorForm(() => assert.fail('always'))
  const { told, step } = watched(make, 1)
  for (let fault = 0; fault < 5; fault++) step()
  assert.throws(step, {
    code: 'environment_failed',
    message: /^The vector environment Test\/Rows-v0 is given up because it failed 6 times in a row/,
  })
  assert.equal(told.length, 5)
})

test('both forms are compared with actions that the masks allow', () => {
  const why = (masked: boolean) => {
    registerEnv('Test/Rows-v0', { make: single, makeVector: vectorForm(() => undefined, masked).make })
    return whyFormsDiffer(makeVectorEnv('Test/Rows-v0', 1), makeEnv('Test/Rows-v0'), 7, seededRandom(7, 'forms'))
  }
  assert.equal(why(true), null)
  assert.equal(why(false), 'it has no actionMasks')
})
