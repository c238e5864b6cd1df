import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createLearner } from '../../../src/learn/learner.ts'
import { isOfSnapshot, savedSnapshot } from '../../../src/learn/state.ts'
import { readSharedState, type SharedState, SharedStateWriter } from '../../../src/platform/node/learner/shared-state.ts'
import type { LearnerState, StateArray } from '../../../src/ports/replica.ts'
import { presetSettings } from '../../support/preset-settings.ts'

/** Writes field by field; `read` sees what was told by now, `told` counts it. */
function setup() {
  let shared: SharedState | null = null
  const seen = { told: 0 }
  const read = (wanted?: (name: string) => boolean) => readSharedState(() => shared, wanted)
  let whenTold = () => {}
  const writer = new SharedStateWriter((state) => {
    shared = state
    seen.told++
    whenTold()
  })
  const write = (state: LearnerState) =>
    writer.write((room) => {
      for (const [name, array] of Object.entries(state)) room(name, array, array.length).set(array)
    })
  const onTold = (call: () => void) => {
    whenTold = call
  }
  return { seen, read, write, writer, onTold }
}

test('what was written last is read, field by field, also where one grows or is gone', () => {
  const { seen, read, write } = setup()
  assert.equal(read(), null)
  const states: readonly (readonly [told: number, LearnerState])[] = [
    [1, { parameters: Float32Array.of(1, 2), environments: Uint8Array.of(1) }],
    [2, { parameters: Float32Array.of(3, 4), environments: Uint8Array.of(2) }],
    // Both places are made; the next ones are told where a field outgrew its memory.
    [2, { parameters: Float32Array.of(5, 6), environments: Uint8Array.of(3) }],
    [3, { parameters: Float32Array.of(5, 6), environments: Uint8Array.of(1, 2, 3) }],
    [3, { parameters: Float32Array.of(7, 8) }],
    [3, { parameters: Float32Array.of(7, 8), environments: Uint8Array.of(1, 2, 3, 4, 5) }],
  ]
  for (const [told, state] of states) {
    write(state)
    assert.deepEqual([read(), seen.told], [state, told])
  }
  assert.deepEqual(
    read((name) => name === 'parameters'),
    { parameters: Float32Array.of(7, 8) },
  )
})

test('a state that is being written is not read, and its memory is told before it counts: the one before is read', () => {
  const { read, write, writer, onTold } = setup()
  const state = (...values: number[]) => ({ parameters: Float32Array.from(values) })
  write(state(1))
  onTold(() => assert.deepEqual(read(), state(1)))
  write(state(2, 2))
  assert.deepEqual(read(), state(2, 2))
  assert.throws(() =>
    writer.write((room) => {
      room('parameters', Float32Array.of(), 1)[0] = 3
      throw new Error('it crashed here')
    }),
  )
  assert.deepEqual(read(), state(2, 2))
})

for (const [algorithm, environment] of [
  ['a2c', 'CartPole-v1'],
  ['ppo', 'Pendulum-v1'],
  ['apex', 'CartPole-v1'],
] as const) {
  test(`a saved learner holds its snapshot: ${algorithm}`, async () => {
    const core = await createLearner(presetSettings(algorithm, environment, { moments: 'averaged' }))
    const { parameterCount, moments: kinds = [] } = core.description
    core.update()
    const others = core.normalisers().own.map(({ mean, m2 }) => ({ count: 100, mean: mean.map(() => 1), m2: m2.map(() => 50) }))
    core.mergeNormalisers([others])
    core.adopt({
      parameters: new Float32Array(parameterCount).fill(0.01),
      target: null,
      version: 7,
      steps: 1_000,
      normalisers: others,
    })
    core.update()
    const into = {
      parameters: new Float32Array(parameterCount),
      target: core.hasTarget ? new Float32Array(parameterCount) : null,
      moments: new Float32Array(kinds.length * parameterCount),
    }
    core.snapshot(into)
    const { own, all } = core.normalisers()
    const saved = Object.fromEntries(Object.entries(core.saveState({ replay: false })).filter(([name]) => isOfSnapshot(name)))
    assert.deepEqual(savedSnapshot(saved as Record<string, StateArray>, core.description), {
      parameters: into.parameters,
      target: into.target,
      version: core.version,
      steps: core.scheduleSteps,
      normalisers: all,
      ownNormalisers: own,
      moments: { steps: core.optimiserSteps, values: into.moments },
    })
    core.dispose()
  })
}
