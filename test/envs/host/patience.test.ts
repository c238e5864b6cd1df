/** How often the supervisor creates an instance again. faults.test.ts has what one fault costs. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { allocateBuffers } from '../../../src/envs/contract/buffers.ts'
import { hasFaultMark } from '../../../src/envs/contract/infos/fault-mark.ts'
import { BROKEN_EPISODES_MAX, ENVIRONMENT_FAULTS_MAX, ENVIRONMENT_RECOVERED_STEPS } from '../../../src/envs/contract/limits.ts'
import type { Environment } from '../../../src/envs/contract/types.ts'
import { makeVectorEnv, registerEnv } from '../../../src/envs/registry.ts'

/** Observes the steps of its episode plus its seed; throws in the steps, resets and makings (counted over all of its kind) that `fails` says. */
function brittle(fails: { readonly step?: number[]; readonly reset?: number[]; readonly make?: number[] }) {
  const log = { steps: 0, resets: 0, makes: 0, closes: 0, seeds: [] as (number | undefined)[] }
  const check = (numbers: number[] | undefined, number: number, what: string): void => {
    if (numbers?.includes(number)) throw new Error(`no ${what}.`)
  }
  const make = (): Environment => {
    check(fails.make, ++log.makes, 'making')
    let at = 0
    // The same array each time, as environments may.
    const observation = new Float32Array(1)
    return {
      observationSpace: { kind: 'box', shape: [1], low: Float32Array.of(0), high: Float32Array.of(100) },
      actionSpace: { kind: 'discrete', n: 2 },
      reset({ seed } = {}) {
        log.seeds.push(seed)
        check(fails.reset, ++log.resets, 'reset')
        observation[0] = at = 0
        return { observation, info: {} }
      },
      step() {
        observation[0] = ++at
        check(fails.step, ++log.steps, 'step')
        return { observation, reward: 1, terminated: at === 4, truncated: false, info: {} }
      },
      close() {
        log.closes++
      },
    }
  }
  return { make, log }
}

/** A vector of `count` of them, its buffers, and what was told. */
function vectorOf(make: () => Environment, count: number) {
  registerEnv('Test/Brittle-v0', { make, masked: false })
  const told: string[] = []
  const vector = makeVectorEnv('Test/Brittle-v0', count, {}, { first: 3, tell: (message) => told.push(message) })
  const out = {
    observations: new Float32Array(count),
    rewards: new Float32Array(count),
    terminated: new Uint8Array(count),
    truncated: new Uint8Array(count),
    finalObservations: new Float32Array(count).fill(-1),
  }
  const actions = new Int32Array(count)
  return { vector, told, out, step: () => vector.step(actions, out) }
}

test('one that throws in reset, or cannot be made again at once, is tried again, and the episode before stays as it ended', () => {
  const { make, log } = brittle({ reset: [2], make: [2, 3] })
  const { vector, told, out, step } = vectorOf(make, 1)
  vector.reset(0, out.observations)
  for (let i = 0; i < 4; i++) step()
  assert.deepEqual([out.terminated[0], out.truncated[0], out.rewards[0]], [1, 0, 1])
  assert.deepEqual([out.finalObservations[0], out.observations[0]], [4, 0])
  assert.deepEqual(told, [
    'Environment 3 of Test/Brittle-v0 threw "no reset"; it was recreated.',
    'Environment 3 of Test/Brittle-v0 threw "no making"; it was recreated.',
    'Environment 3 of Test/Brittle-v0 threw "no making"; it was recreated.',
  ])
  assert.equal(log.makes, 4)
})

test('one that keeps failing is given up in one sentence; good steps in between forgive', () => {
  const every = (n: number): number[] => Array.from({ length: 20 }, (_, i) => (i + 1) * n)
  const hopeless = vectorOf(brittle({ step: every(1) }).make, 1)
  hopeless.vector.reset(0, hopeless.out.observations)
  for (let i = 0; i < ENVIRONMENT_FAULTS_MAX; i++) hopeless.step()
  assert.throws(hopeless.step, {
    code: 'environment_failed',
    message:
      'Environment 3 of Test/Brittle-v0 is given up because it failed 6 times in a row, at last because it threw "no step"; correct it, then try it with `grapevine envs --check`.',
  })
  const rare = vectorOf(brittle({ step: every(ENVIRONMENT_RECOVERED_STEPS + 1) }).make, 1)
  rare.vector.reset(0, rare.out.observations)
  for (let i = 0; i < 20 * (ENVIRONMENT_RECOVERED_STEPS + 1); i++) rare.step()
  assert.equal(rare.told.length, 20)
})

test('a fault always truncates its episode and marks it, and too many broken episodes in a row end the run', () => {
  // The first three episodes are whole; every later one breaks in its second step.
  let episodes = 0
  const make = () => {
    let at = 0
    return {
      observationSpace: { kind: 'box', shape: [1], low: 0, high: 9 },
      actionSpace: { kind: 'discrete', n: 2 },
      reset() {
        episodes++
        at = 0
        return { observation: [at] }
      },
      step() {
        if (++at === 2 && episodes > 3) throw new Error(`cell ${episodes} is taken`)
        return { observation: [at], reward: 1, terminated: at === 4, truncated: false }
      },
    } as const
  }
  registerEnv('Test/Rules-v0', { make, masked: false })
  const told: string[] = []
  const vector = makeVectorEnv('Test/Rules-v0', 1, {}, { first: 0, tell: (message) => told.push(message) })
  const out = allocateBuffers(vector)
  vector.reset(0, out.observations)
  const ends: unknown[][] = []
  const play = () => {
    do vector.step(Int32Array.of(0), out)
    while (out.terminated[0] === 0 && out.truncated[0] === 0)
    ends.push([out.terminated[0], out.rewards[0], hasFaultMark(vector.finalInfo!(0))])
  }
  for (let i = 0; i < 7; i++) play()
  assert.deepEqual(ends, [...Array(3).fill([1, 1, false]), ...Array(4).fill([0, 0, true])])
  assert.equal(told.length, 4)
  assert.throws(
    () => {
      for (;;) play()
    },
    { code: 'environment_failed', message: /^Environment 0 of Test\/Rules-v0 is given up because it failed 101 times in a row/ },
  )
  assert.equal(ends.length, 3 + BROKEN_EPISODES_MAX)
})

test('a number that nobody can learn from costs its episode, and says so', () => {
  let steps = 0
  const bad = [Number.NaN, Number.POSITIVE_INFINITY, 1e30, 1e300]
  registerEnv('Test/Rare-v0', () => ({
    observationSpace: { kind: 'box', shape: [1], low: 0, high: 9 },
    actionSpace: { kind: 'discrete', n: 2 },
    reset: () => ({ observation: [0] }),
    step() {
      steps++
      const wrong = steps % 500 === 0 ? bad.shift() : undefined
      const sane = { observation: [1], reward: 1, terminated: steps % 10 === 0, truncated: false }
      return wrong === undefined ? sane : bad.length % 2 === 0 ? { ...sane, reward: wrong } : { ...sane, observation: [wrong] }
    },
  }))
  const told: string[] = []
  const vector = makeVectorEnv('Test/Rare-v0', 1, {}, { first: 0, tell: (message) => told.push(message) })
  const out = allocateBuffers(vector)
  vector.reset(0, out.observations)
  for (let i = 0; i < 2_500; i++) {
    vector.step(Int32Array.of(0), out)
    assert.ok([0, 1].includes(out.rewards[0]!) && [0, 1].includes(out.observations[0]!) && [0, 1].includes(out.finalObservations[0]!))
  }
  const quoted = told.map(
    (text) => /^Environment 0 of Test\/Rare-v0 failed with "(.*)"; it was recreated and its episode was cut\.$/.exec(text)?.[1],
  )
  assert.deepEqual(quoted, [
    "Element 0 of the environment's observation is NaN, not a finite number",
    'The environment returned the reward Infinity, not a finite number; correct its step()',
    "Element 0 of the environment's observation is 1.0000000150474662e+30, too large to learn from",
    'The environment returned the reward 1e+300, which is too large to learn from; correct its step()',
  ])
})
