/** Wrappers around environments that forbid some of their choices. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { boxSpace } from '../../src/envs/contract/spaces.ts'
import type { VectorBuffers, VectorEnvironment } from '../../src/envs/contract/types.ts'
import { wrapVector } from '../../src/envs/wrappers/wrap.ts'

/** Two rows of two choices, of which none may be taken twice in a row; both are allowed at the beginning. */
function alternating(): VectorEnvironment {
  const actionMasks = { observations: new Uint8Array(4).fill(1), finalObservations: new Uint8Array(4) }
  return {
    ...{ count: 2, observationSpace: boxSpace([1], 0, 1), actionSpace: { kind: 'discrete', n: 2 }, actionMasks },
    reset(_, observations) {
      observations.fill(0)
      actionMasks.observations.fill(1)
    },
    step(actions, { truncated, terminated }) {
      truncated.fill(0)
      terminated.fill(0)
      for (const row of [0, 1]) {
        assert.equal(actionMasks.observations[2 * row + actions[row]!], 1, 'a forbidden action was taken')
        actionMasks.observations.set(actions[row] === 0 ? [0, 1] : [1, 0], 2 * row)
      }
    },
    restart(flags) {
      for (const row of [0, 1]) if (flags[row] === 1) actionMasks.observations.fill(1, 2 * row, 2 * row + 2)
    },
    close() {},
  }
}

const buffers = (): VectorBuffers => ({
  ...{ observations: new Float32Array(2), finalObservations: new Float32Array(2), rewards: new Float32Array(2) },
  ...{ terminated: new Uint8Array(2), truncated: new Uint8Array(2) },
})

test('timeLimit keeps what was allowed where it cut an episode off', () => {
  const environment = wrapVector(alternating(), [{ id: 'timeLimit', options: { steps: 2 } }])
  const out = buffers()
  environment.reset(0, out.observations)
  environment.step(Int32Array.of(0, 1), out)
  environment.step(Int32Array.of(1, 0), out)
  assert.deepEqual([...out.truncated], [1, 1])
  assert.deepEqual([...environment.actionMasks!.finalObservations], [1, 0, 0, 1])
  assert.deepEqual([...environment.actionMasks!.observations], [1, 1, 1, 1])
})

test('stickyActions repeats nothing that is forbidden by now', () => {
  const environment = wrapVector(alternating(), [{ id: 'stickyActions', options: { probability: 1 } }])
  const out = buffers()
  environment.reset(0, out.observations)
  for (let i = 0; i < 4; i++) environment.step(Int32Array.of(i % 2, (i + 1) % 2), out)
  assert.deepEqual([...environment.actionMasks!.observations], [1, 0, 0, 1])
})
