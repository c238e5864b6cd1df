/** Which episodes an evaluation plays, also where the environment keeps its seed, as sumo-rl does, or is a test set. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createEngine } from '../../src/engines/create.ts'
import { instanceSeed, seedsFrom } from '../../src/envs/contract/seeds.ts'
import type { BoxSpace, Environment, Space } from '../../src/envs/contract/types.ts'
import { makeEnv, registerEnv } from '../../src/envs/registry.ts'
import { Evaluator } from '../../src/learn/evaluate/evaluate.ts'
import { evaluatedInstances } from '../../src/learn/evaluate/instances.ts'
import { type Played, playedVector } from '../../src/learn/evaluate/match.ts'
import type { EvaluationOptions } from '../../src/learn/evaluate/options.ts'
import { actorCriticNetwork } from '../../src/learn/networks/networks.ts'

const LINE: BoxSpace = { kind: 'box', shape: [1], low: Float32Array.of(-1), high: Float32Array.of(1) }
const SPACES: Readonly<Record<string, Space>> = { discrete: { kind: 'discrete', n: 2 }, continuous: LINE }
const engine = await createEngine('wasm', { deterministic: true })
let steps = 0

/** Every episode begins alike and lasts one to three steps. Its return is the number that `next` gave it, plus a tenth of its actions. */
function register(id: string, actionSpace: Space, next: (seed: number | undefined, before: number, resets: number) => number): string {
  registerEnv(id, (): Environment => {
    let [number, left, resets] = [0, 0, 0]
    const observation = Float32Array.of(0)
    return {
      observationSpace: LINE,
      actionSpace,
      reset({ seed } = {}) {
        assert.ok((seed ?? 0) < 2 ** 31)
        number = next(seed, number, resets++)
        left = 1 + (number % 3)
        return { observation, info: {} }
      },
      step(action) {
        steps++
        const terminated = --left === 0
        const reward = (terminated ? number : 0) + (typeof action === 'number' ? action : action[0]!) / 10
        return { observation, reward, terminated, truncated: false, info: {} }
      },
      close() {},
    }
  })
  return id
}

function returnsOf(id: string, copies: number, options: Partial<EvaluationOptions>, instances = 8): number[] {
  const network = actorCriticNetwork({ torso: [], head: [] }, LINE, makeEnv(id).actionSpace)
  const played = { environment: { id, options: {} } as Played['environment'], wrappers: [], network, instances }
  const evaluator = Evaluator.growing(played, () => playedVector(played, evaluatedInstances({ id }, {}, { copies })), engine)
  const replica = { parameters: new Float32Array(engine.build(network, 1).parameterCount), normalisers: [] }
  steps = 0
  const { returns } = evaluator.evaluate(replica, { episodes: 20, deterministic: true, seed: 100, ...options })
  evaluator.dispose()
  return [...returns]
}

const from = (first: number) => Array.from({ length: 20 }, (_, k) => first + k)

/** The numbers that an environment which keeps its seed gives to the first episodes of the seed 100. */
const numbersOf = (episodes: number) => Array.from({ length: episodes }, (_, k) => instanceSeed(seedsFrom(100) + k) % 1_000)

for (const [kind, space] of Object.entries(SPACES)) {
  const id = register(`Toy/KeptSeed-${kind}`, space, (seed, before) => (seed === undefined ? before : seed % 1_000))
  for (const [actions, options] of Object.entries({
    greedy: {},
    sampled: { deterministic: false },
    random: { baseline: 'random' },
  } as const))
    test(`episode k has its own seed and the same ${actions} ${kind} actions, whatever the number of copies`, () => {
      const alone = returnsOf(id, 1, options)
      assert.deepEqual(alone.map(Math.round), numbersOf(20))
      assert.equal(new Set(alone.map((value) => (value % 1).toFixed(2))).size > 1, actions !== 'greedy')
      for (const copies of [3, 8]) assert.deepEqual(returnsOf(id, copies, options), alone)
      assert.deepEqual(returnsOf(id, 1, { ...options, inOrder: true }), alone, 'in order, every episode would be the first')
    })
}

test('the seeds of later episodes stay below 2^31', () => {
  assert.equal(new Set(returnsOf('Toy/KeptSeed-discrete', 4, { seed: 2 ** 31 - 5 })).size, 20)
})

test('one instance plays a test set in order, also if its first entries are equal or a seed rewinds it', () => {
  const set = register('Toy/EqualFirst', SPACES.discrete!, (_, __, resets) => Math.max(10, resets))
  const rewound = register('Toy/Rewound', SPACES.discrete!, (seed, before) => (seed === undefined ? before + 1 : 0))
  for (const deterministic of [true, false]) {
    const expected = from(0).map((k) => Math.max(10, k))
    assert.deepEqual(returnsOf(set, 1, { deterministic }).map(Math.round), expected)
    for (const copies of [1, 8]) assert.deepEqual(returnsOf(rewound, copies, { deterministic }).map(Math.round), from(0))
  }
})

test('no further step is made unless all episodes are alike, and in a possible real system not because they begin alike', () => {
  returnsOf('Toy/KeptSeed-discrete', 8, { episodes: 24 })
  const lengths = numbersOf(24).reduce((sum, number) => sum + 1 + (number % 3), 0)
  assert.equal(steps, lengths, 'a copy whose episode has ended makes no step either')
  const id = register('Toy/Fixed', SPACES.discrete!, () => 0)
  returnsOf(id, 1, { deterministic: false }, 1)
  assert.equal(steps, 20)
  returnsOf(id, 10, {})
  assert.equal(steps, 20 + 4 + 9, 'four episodes in order, beside the first episode of the other copies')
})
