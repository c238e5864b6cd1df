import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createEngine } from '../../../src/engines/create.ts'
import { Thinker } from '../../../src/platform/node/threads/thinker.ts'
import { toySettings } from '../../learn/toy.ts'

const engine = await createEngine('wasm', { deterministic: true })

function thinkerFor(id: string): Thinker {
  const settings = toySettings(id)
  const thinker = new Thinker(settings, engine)
  const { parameterCount } = engine.build(settings.network, 1)
  thinker.replica = { parameters: new Float32Array(parameterCount), normalisers: [] }
  return thinker
}

test('what a policy looks at is found out between its steps', () => {
  const thinker = thinkerFor('Toy/Choice')
  while (thinker.found.looksAt === undefined) thinker.think(0)
  // Nothing of the observation decides.
  assert.deepEqual(
    thinker.found.looksAt.map(({ part, lost }) => [part, lost]),
    [
      ['value 0', 0],
      ['value 1', 0],
    ],
  )
})

test('an environment that fails meanwhile ends nothing but that', () => {
  const thinker = thinkerFor('Toy/Throws')
  for (let i = 0; i < 3; i++) thinker.think(0)
  assert.deepEqual(thinker.found, {})
})
