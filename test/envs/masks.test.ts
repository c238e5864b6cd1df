/** Action masks of modules in every form and from every place. test/python/test_masks.py reads the same vectors. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { allocateBuffers } from '../../src/envs/contract/buffers.ts'
import type { DeclaredSpace, OwnEnvironment } from '../../src/envs/contract/declared.ts'
import { actionForm } from '../../src/envs/javascript/adapting/acting.ts'
import { makeVectorEnv, registerEnv } from '../../src/envs/registry.ts'

interface Vector {
  readonly name: string
  readonly space: DeclaredSpace
  readonly mask: unknown
  readonly flags: string
}

/** Spaces of modules have one dimension; their masks may be nested all the same. */
function flatSpace(key: string, value: { kind?: string; n?: unknown } | null): unknown {
  if (key === 'mask' || !Array.isArray(value?.n)) return value
  const n: number[] = value.n.flat()
  return { ...value, n: value.kind === 'multiBinary' ? n.reduce((product, length) => product * length) : n }
}

const text = readFileSync(new URL('../vectors/masks.json', import.meta.url), 'utf8')
const { gymnasium, other, refused } = JSON.parse(text, flatSpace) as Record<'gymnasium' | 'other' | 'refused', Vector[]>

const PLACES: Readonly<Record<string, (mask: unknown) => { seen?: object; info?: Record<string, unknown>; own?: object }>> = {
  info: (actionMask) => ({ info: { actionMask } }),
  "info, by Gymnasium's name": (mask) => ({ info: { action_mask: mask } }),
  observation: (actionMask) => ({ seen: { actionMask } }),
  method: (mask) => ({ own: { actionMasks: () => mask } }),
}

for (const [place, put] of Object.entries(PLACES)) {
  test(`masks in every form are read from the ${place}, of one agent and of two`, () => {
    for (const { name, space, mask, flags } of [...gymnasium, ...other]) {
      for (const agents of [1, 2]) {
        const each = (value: unknown) => (agents === 1 ? value : [value, value])
        const { seen, info = {}, own } = put(place === 'observation' ? mask : each(mask))
        const shown = { observation: each({ x: [0], ...seen }), info }
        const made: OwnEnvironment = {
          ...{ agents, actionSpace: space, ...own },
          observationSpace: { kind: 'dict', spaces: { x: { kind: 'box', shape: [1], low: 0, high: 1 } } },
          reset: () => shown,
          step: () => ({ ...shown, reward: 0, terminated: false, truncated: false }),
        }
        registerEnv('Test/Masked-v0', () => made)
        const vector = makeVectorEnv('Test/Masked-v0', 1)
        const { actionMasks } = vector
        vector.reset(0, allocateBuffers(vector).observations)
        assert.equal(actionMasks?.observations.join(''), flags.replaceAll(' ', '').repeat(agents), name)
      }
    }
  })
}

test('what is no mask of the space is refused, and the place is named', () => {
  for (const { name, space, mask } of refused) assert.throws(() => actionForm(space).mask(mask, false), { code: 'action_mask' }, name)
  const { space, mask } = refused.find(({ name }) => name === 'a misspelt key')!
  assert.throws(() => actionForm(space).mask(mask, false), {
    message: 'The action mask has the unknown key "c"; the keys of the action space are a, b.',
  })
})
