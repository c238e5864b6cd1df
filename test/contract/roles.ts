/** What agents with different spaces must look like to a learner, by hand: those of test/support/crew.ts, in whatever language. */
import assert from 'node:assert/strict'
import { allocateBuffers } from '../../src/envs/contract/buffers.ts'
import type { VectorEnvironment } from '../../src/envs/contract/types.ts'

/** `vector`: one crew. It is closed. */
export function assertCrew(vector: VectorEnvironment): void {
  const out = allocateBuffers(vector)
  const rows = (values: ArrayLike<number>) => {
    const width = values.length / vector.count
    return Array.from({ length: vector.count }, (_, i) =>
      Array.from(values)
        .slice(i * width, (i + 1) * width)
        .join(' '),
    )
  }
  try {
    assert.deepEqual(vector.observationSpace, {
      kind: 'box',
      shape: [8],
      low: Float32Array.of(-5, -5, -5, 0, 0, 0, 0, 0),
      high: Float32Array.of(9, 5, 5, 1, 1, 1, 1, 1),
      parts: [
        { name: 'observation', kind: 'vector', shape: [3] },
        { name: 'fuel', kind: 'vector', shape: [2] },
        { name: 'role', kind: 'vector', shape: [3] },
      ],
      roles: [
        { agents: ['0', '1'], inputs: [{ from: 0, size: 2 }], choices: [2], numbers: [] },
        {
          agents: ['2'],
          inputs: [
            { from: 3, size: 2 },
            { from: 0, size: 3 },
          ],
          choices: [3, 2],
          numbers: [0],
        },
        { agents: ['3'], inputs: [{ from: 0, size: 1 }], choices: [], numbers: [1, 0] },
      ],
    })
    assert.deepEqual(vector.actionSpace, { kind: 'composite', choices: [3, 2], low: Float32Array.of(0, -1), high: Float32Array.of(1, 1) })
    vector.reset(0, out.observations)
    assert.deepEqual(rows(out.observations), ['1 2 0 0 0 1 0 0', '2 1 0 0 0 1 0 0', '-3 4 5 0 1 0 1 0', '9 0 0 0 0 0 0 1'])
    assert.deepEqual(rows(vector.actionMasks!.observations), ['1 1 0 1 0', '1 1 0 1 0', '0 1 1 1 1', '1 0 0 1 0'])
    vector.step(Float32Array.from([1, 0, 1, 1, 0, 0, 1, 1, 2, 1, 0.5, 1, 0, 0, 0.25, -1]), out)
    assert.deepEqual([...out.rewards], [11, 10, 210.5, -9.75])
    assert.deepEqual(rows(out.finalObservations), rows(out.observations))
  } finally {
    vector.close()
  }
}
