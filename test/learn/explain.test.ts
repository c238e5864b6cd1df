import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createEngine } from '../../src/engines/create.ts'
import type { BoxSpace, Environment } from '../../src/envs/contract/types.ts'
import { registerEnv } from '../../src/envs/registry.ts'
import { MAX_EXPLAINED_PARTS } from '../../src/learn/limits.ts'
import { actorCriticNetwork } from '../../src/learn/networks/networks.ts'
import { Explainer, partsOf } from '../../src/policies/explain.ts'

const STEPS = 200
const PLANE = boxOf([2])

function boxOf(shape: readonly number[], parts?: BoxSpace['parts']): BoxSpace {
  const size = shape.reduce((product, length) => product * length, 1)
  const space = { kind: 'box', shape, low: new Float32Array(size).fill(-1), high: new Float32Array(size).fill(1) } as const
  return parts === undefined ? space : { ...space, parts }
}

/** The first value says which action pays 1, and changes by turns; the second one means nothing. */
registerEnv('Toy/Signal', (): Environment => {
  let step = 0
  const seen = () => Float32Array.of(step % 2 === 0 ? -1 : 1, step % 3 === 0 ? -1 : 1)
  return {
    observationSpace: PLANE,
    actionSpace: { kind: 'discrete', n: 2 },
    reset() {
      step = 0
      return { observation: seen(), info: {} }
    },
    step(action) {
      const reward = action === step % 2 ? 1 : 0
      step++
      return { observation: seen(), reward, terminated: step === STEPS, truncated: false, info: {} }
    },
    close() {},
  }
})

test('a policy looks at what it cannot do without, and at nothing else', async () => {
  const engine = await createEngine('wasm', { deterministic: true })
  const network = actorCriticNetwork({ torso: [], head: [] }, PLANE, { kind: 'discrete', n: 2 })
  const built = engine.build(network, 1)
  const parameters = new Float32Array(built.parameterCount)
  // Rows of the kernel are inputs: action 1 where the first value is positive.
  parameters.set([-1, 1, 0, 0], built.slices.find(({ name }) => name === 'logits/kernel')!.offset)
  const explainer = new Explainer({ environment: { id: 'Toy/Signal', options: {} }, wrappers: [], network }, engine, 4)
  const explaining = explainer.explain({ parameters, normalisers: [] }, { episodes: 4, deterministic: true, seed: 1 })
  let found = explaining.next()
  while (found.done !== true) found = explaining.next()
  explainer.dispose()
  const [first, second] = found.value
  assert.deepEqual(second, { part: 'value 1', mean: STEPS, lost: 0 })
  assert.equal(first?.part, 'value 0')
  // A shuffled signal is right half of the time: 100 of 200, and 800 draws deviate by less than 4 * sqrt(800) / 2 in all.
  assert.ok(Math.abs(first.mean - STEPS / 2) < 15, `${first.mean}`)
  assert.equal(first.lost, STEPS - first.mean)
})

test('a table is split into its columns, without the flags of a Sequence', () => {
  const names = (...given: Parameters<typeof partsOf>) => partsOf(...given).map(({ name, columns }) => [name, columns])
  assert.deepEqual(names({ ...boxOf([6]), axes: [3, 2] }, ['x', 'speed'], [0]), [
    ['x', [0, 2, 4]],
    ['speed', [1, 3, 5]],
  ])
  const parts = [
    { name: 'clock', kind: 'vector', shape: [1] },
    { name: 'servers', kind: 'vector', shape: [4], axes: [2, 2] },
    { name: 'jobs', kind: 'vector', shape: [6], axes: [2, 3], isSequence: true, columns: ['size', 'due'] },
  ] as const
  assert.deepEqual(names(boxOf([11], parts), [], [1]), [
    ['clock', [0]],
    ['servers: column 0', [1, 3]],
    ['servers: column 1', [2, 4]],
    ['jobs: size', [0]],
    ['jobs: due', [1]],
  ])
  const kinds = {
    name: 'jobs',
    kind: 'vector',
    shape: [8],
    axes: [2, 4],
    isSequence: true,
    columns: ['kind[0]', 'kind[1]', 'due'],
  } as const
  assert.deepEqual(names(boxOf([8], [kinds])), [
    ['kind', [0, 1]],
    ['due', [2]],
  ])
})

test('parts are those of the observation, its values, or the channels of a picture', () => {
  const names = (space: BoxSpace, called?: readonly string[]) => partsOf(space, called).map(({ name, columns }) => [name, columns])
  assert.deepEqual(names(boxOf([2]), ['speed']), [
    ['speed', [0]],
    ['value 1', [1]],
  ])
  assert.deepEqual(names(boxOf([1, 2, 2]), ['ball', 'brick']), [
    ['ball', [0, 2]],
    ['brick', [1, 3]],
  ])
  const parts = [
    { name: 'arm', kind: 'vector', shape: [2] },
    { name: 'camera', kind: 'picture', shape: [1, 3, 1] },
  ] as const
  assert.deepEqual(names(boxOf([5], parts)), [
    ['arm', [0, 1]],
    ['camera', [2, 3, 4]],
  ])
  const many = partsOf(boxOf([MAX_EXPLAINED_PARTS + 1]))
  assert.deepEqual([many.length, many[0]?.name, many.at(-1)?.name], [33, 'value 0 to value 1', 'value 64'])
})
