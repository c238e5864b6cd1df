/** Policies take and return the environment's own forms, and flat ones as before. See `fileOf` for how the numbers come about. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { makeVectorEnv, registerEnv } from '../../src/envs/registry.ts'
import { forAgent } from '../../src/policies/agent-policy.ts'
import { ownPolicy } from '../../src/policies/forms/own-policy.ts'
import { loadPolicy } from '../../src/policy.ts'
import { bytesOf, fileOf, fileOfSpaces } from '../support/linear-policy.ts'

const discrete = (n: number, start = 0) => ({ kind: 'discrete', n, start })
const box = (...shape: number[]) => ({ kind: 'box', shape, low: Number.NEGATIVE_INFINITY, high: Number.POSITIVE_INFINITY })
const dict = (spaces: object) => ({ kind: 'dict', spaces })
const tuple = (...spaces: object[]) => ({ kind: 'tuple', spaces })
const sequence = (space: object) => ({ kind: 'sequence', space })
const greedy = { deterministic: true }

const file = (observationSpace: object, actionSpace: object = discrete(2), maxRows?: number) =>
  fileOfSpaces({ observationSpace, actionSpace }, maxRows)
const loaded = (...spaces: Parameters<typeof file>) => loadPolicy(bytesOf(file(...spaces)))

/** A function that returns the warnings so far. */
function warnings(context: TestContext): () => string[] {
  const { mock } = context.mock.method(console, 'warn', () => undefined)
  return () => mock.calls.map((call) => String(call.arguments[0]))
}

test('observations of every space are read alone and in batches', async (context) => {
  const warned = warnings(context)
  const rows = dict({ size: box(1), urgent: discrete(2) })
  // biome-ignore format: a table
  const cases: readonly (readonly [space: object, observation: unknown, flat: number[], value: number, maxRows?: number])[] = [
    [discrete(3, -1), 1, [0, 0, 1], 3],
    [{ kind: 'multiDiscrete', n: [2, 3], start: [1, 0] }, [2, 0], [0, 1, 1, 0, 0], 5],
    [{ kind: 'multiBinary', n: 3 }, [true, false, true], [1, 0, 1], 4],
    [box(2, 2), [[1, 2], [3, 4]], [1, 2, 3, 4], 30],
    [dict({ b: discrete(2), a: box(1) }), { a: 5, b: 1 }, [0, 1, 5], 17],
    [tuple(box(2), box(2)), [[1, 0], [0, 1]], [1, 0, 0, 1], 5],
    [sequence(box(2)), [], [0, 0, 0, 0, 0, 0], 0, 2],
    [sequence(box(2)), [[1, 2]], [1, 2, 1, 0, 0, 0], 8, 2],
    [dict({ jobs: sequence(rows) }), { jobs: [{ urgent: 1, size: 7 }] }, [7, 0, 1, 1, 0, 0, 0, 0], 14, 2],
  ]
  for (const [space, observation, flat, value, maxRows] of cases) {
    const saved = file(space, discrete(2), maxRows)
    for (const policy of [await loadPolicy(bytesOf(saved)), ownPolicy(saved)]) {
      assert.equal(policy.act(observation, greedy), 1)
      assert.deepEqual([policy.value(observation as number), policy.value(Float32Array.from(flat))], [value, value])
      assert.deepEqual([policy.value([observation]), policy.value([flat, flat])], [[value], [value, value]])
    }
  }
  assert.deepEqual(warned(), [])
})

test('actions have the form that step takes', async () => {
  const cases: readonly (readonly [space: object, own: unknown, flat: unknown])[] = [
    [discrete(3, 5), 7, 2],
    [{ kind: 'multiDiscrete', n: [2, 3], start: [-1, 1] }, [0, 3], Float32Array.of(1, 2)],
    [{ kind: 'multiBinary', n: 2 }, [1, 1], Float32Array.of(1, 1)],
    [box(2), Float32Array.of(0.25, 0.5), Float32Array.of(0.25, 0.5)],
    [dict({ push: box(1), gear: tuple(discrete(2, 1)) }), { push: Float32Array.of(0.25), gear: [2] }, Float32Array.of(1, 0.25)],
    [
      { kind: 'composite', choices: [3], low: Float32Array.of(0), high: Float32Array.of(1) },
      Float32Array.of(2, 0.25),
      Float32Array.of(2, 0.25),
    ],
  ]
  for (const [space, own, flat] of cases) {
    const policy = await loaded(discrete(2), space)
    assert.deepEqual([policy.act(1, greedy), policy.act([0, 1], greedy)], [own, flat])
  }
})

test('an array that is both flat and an observation gets a flat action and one warning, unless the forms are chosen', async (context) => {
  const warned = warnings(context)
  const saved = file(box(2), discrete(3, 5))
  const marked = bytesOf({ ...saved, facts: ownPolicy(saved).facts })
  const actOn = async (...source: Parameters<typeof loadPolicy<unknown>>) => (await loadPolicy(...source)).act([0, 0], greedy)
  assert.equal(ownPolicy(saved).act([0, 0], greedy), 7)
  assert.deepEqual([await actOn(marked), await actOn(bytesOf(saved), { forms: 'own' }), await actOn(marked, { forms: 'flat' })], [7, 7, 2])
  assert.equal((await loaded(box(2))).act([0, 0], greedy), 1)
  assert.deepEqual(warned(), [])
  const policy = await loadPolicy(bytesOf(saved))
  assert.deepEqual([policy.act([0, 0], greedy), policy.act([0, 0], greedy)], [2, 2])
  assert.equal(warned().length, 1)
  assert.match(warned()[0]!, /\{ forms: 'own' \}/)
  await assert.rejects(loadPolicy(marked, { forms: 'native' as never }), { code: 'usage' })
})

test('a channels-first image in one array, and a batch of the length of a one-hot row, follow the same rule', async (context) => {
  const warned = warnings(context)
  const image = file({ kind: 'box', shape: [2, 3, 3], low: 0, high: 1, picture: true })
  // The first pixel of the second channel is element 9 channels-first, and element 1 channels-last.
  const pixels = Uint8Array.from({ length: 18 }, (_, i) => Number(i === 9))
  const policy = await loadPolicy(bytesOf(image))
  assert.deepEqual([ownPolicy(image).value(pixels), policy.value([pixels.slice(0, 9), pixels.slice(9)]), warned().length], [2, 2, 0])
  assert.deepEqual([policy.value(pixels), warned().length], [10, 1])
  assert.deepEqual(ownPolicy(file(discrete(2))).value([0, 1]), [1, 2])
  assert.deepEqual([(await loaded(discrete(2))).value([0, 1]), warned().length], [2, 2])
})

test('masks are nested like the actions, flat, or within the observation', async () => {
  const policy = await loaded(dict({ x: box(1) }), dict({ gear: discrete(3, 1), lights: { kind: 'multiBinary', n: 2 } }))
  const actionMask = { gear: [1, 1, 0], lights: [0, 2] }
  const expected = { gear: 2, lights: [0, 1] }
  assert.deepEqual(policy.act({ x: 0 }, { ...greedy, actionMask }), expected)
  assert.deepEqual(policy.act({ x: 0 }, { ...greedy, actionMask: [1, 1, 0, 1, 0, 1, 1] }), expected)
  assert.deepEqual(policy.act({ x: 0, actionMask }, greedy), expected)
  assert.deepEqual(policy.act({ x: 0, actionMask }, { ...greedy, actionMask: null }), { gear: 3, lights: [1, 1] })
  assert.deepEqual(policy.act([0], { ...greedy, actionMask: [[1, 1, 0], [1, 0], null] }), Float32Array.of(1, 0, 1))
  const [masked, free] = policy.probabilities([{ x: 0, action_mask: actionMask }, { x: 0 }])
  assert.deepEqual([masked![2], free![2]! > 0], [0, true])
  assert.throws(() => policy.act({ x: 0 }, { actionMask: { gears: [1, 1, 0] } }), { code: 'action_mask' })
})

test('each agent has its own forms, also where only those differ', async (context) => {
  const warned = warnings(context)
  const team = (observationSpace: object, actionSpace: object) => fileOfSpaces({ agents: 2, observationSpace, actionSpace })
  const padded = await loadPolicy(bytesOf(team([discrete(2), dict({ x: box(1) })], [discrete(2, 1), tuple(discrete(3), box(1))])))
  assert.equal(forAgent(padded, 0).act(1, greedy), 2)
  assert.equal(forAgent(padded, 0).act([0, 1], greedy), 1)
  assert.deepEqual(forAgent(padded, 1).act({ x: 3 }, { ...greedy, actionMask: [[1, 0, 0], null] }), [0, Float32Array.of(0.25)])
  // The agents share the first two inputs, and the last two are the role.
  assert.deepEqual(forAgent(padded, 1).value([{ x: 2 }]), [1 * 2 + 4])
  assert.throws(() => padded.act({ x: 3 }), { code: 'shape', message: /call forAgent/ })
  const shifted = ownPolicy(team(box(1), [discrete(2), discrete(2, 10)]))
  assert.deepEqual([forAgent(shifted, 0).act([0], greedy), forAgent(shifted, 1).act([0], greedy)], [1, 11])
  assert.match(warned().join(), /^Grapevine: This policy returns flat actions: .* call forAgent\.$/)
  const alike = ownPolicy(team(box(1), discrete(2, 10)))
  assert.equal(forAgent(alike, 1), alike)
  assert.equal(alike.act([0], greedy), 11)
})

test('the spaces of a built-in environment, and of one with its own vector form, are stored too', () => {
  assert.equal(ownPolicy(fileOf('CartPole-v1')).value([1, 0, 0, 1]), 5)
  const make = () => ({ observationSpace: box(4), actionSpace: discrete(2, 10), reset() {}, step() {} }) as never
  registerEnv('Vector-v0', { make, makeVector: (count) => makeVectorEnv('CartPole-v1', count) })
  assert.equal(ownPolicy(fileOf('Vector-v0')).act([0, 0, 0, 0], greedy), 11)
})

test('a file without usable spaces stays flat, and says so', async (context) => {
  const warned = warnings(context)
  const saved = file(discrete(2), discrete(2, 5))
  const { declaredSpaces: _, ...facts } = saved.facts
  const old = await loadPolicy(bytesOf({ ...saved, facts }), { forms: 'own' })
  assert.equal(old.act([0, 1], greedy), 1)
  assert.match(warned()[0]!, /flat actions: its file does not describe/)
  assert.throws(() => old.act(1), { code: 'shape', message: /an array of 2 numbers: .* export it again/ })
  for (const observation of [{ kind: 'Discrete', n: 3, start: 0 }, { kind: 'MultiBinary', shape: [1e9] }, { kind: 'Graph' }, null]) {
    const bytes = bytesOf({ ...saved, facts: { ...facts, declaredSpaces: [{ observation, action: null } as never] } })
    assert.equal((await loadPolicy(bytes)).act([0, 1], greedy), 1)
    await assert.rejects(loadPolicy(bytes, { forms: 'own' }), { code: 'bad_policy' })
  }
})

test('an observation that does not fit is named', async () => {
  const policy = await loaded(dict({ side: discrete(2), jobs: sequence(box(1)) }), discrete(2), 1)
  const refuses = (observation: unknown, code: string, message: RegExp) => assert.throws(() => policy.act(observation), { code, message })
  refuses({ side: 2, jobs: [] }, 'observation', /^The policy got 2 as "side", which is none of 0 to 1; give an observation as/)
  refuses({ jobs: [] }, 'observation', /^The policy got an observation without "side"/)
  refuses({ side: 0, jobs: [1, 2] }, 'shape', /^"jobs" has 2 rows, and the dense layers of this policy read at most 1/)
  refuses({ side: 0, jobs: [1, Number.NaN] }, 'observation', /is NaN, not a finite number/)
  refuses([0, 1], 'shape', /or flattened to 4 numbers/)
  refuses(undefined, 'shape', /or flattened to 4 numbers/)
})
