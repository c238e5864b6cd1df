import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createEngine } from '../../../src/engines/create.ts'
import { FeatureImportance } from '../../../src/platform/node/threads/feature-importance.ts'
import { toySettings } from '../../learn/toy.ts'

const engine = await createEngine('wasm', { deterministic: true })

function thinkerFor(id: string): FeatureImportance {
  const settings = toySettings(id)
  const featureImportance = new FeatureImportance(settings, engine)
  const { parameterCount } = engine.build(settings.network, 1)
  featureImportance.replica = { parameters: new Float32Array(parameterCount), normalisers: [] }
  return featureImportance
}

test('what a policy looks at is found out between its steps', () => {
  const featureImportance = thinkerFor('Toy/Choice')
  while (featureImportance.found.looksAt === undefined) featureImportance.think(0)
  // Nothing of the observation decides.
  assert.deepEqual(
    featureImportance.found.looksAt.map(({ part, lost }) => [part, lost]),
    [
      ['value 0', 0],
      ['value 1', 0],
    ],
  )
})

test('an environment that fails meanwhile ends nothing but that', () => {
  const featureImportance = thinkerFor('Toy/Throws')
  for (let i = 0; i < 3; i++) featureImportance.think(0)
  assert.deepEqual(featureImportance.found, {})
})
