/** Sequence observations of modules: their flat form, what is refused, the choice of maxRows, demonstrations and memory. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { allocateBuffers } from '../../src/envs/contract/buffers.ts'
import { defaultMaxRows, MAX_ROWS_OPTION } from '../../src/envs/contract/options/max-rows.ts'
import { whyOutside } from '../../src/envs/contract/spaces.ts'
import { actionForm } from '../../src/envs/javascript/adapting/acting.ts'
import { observationForm } from '../../src/envs/javascript/adapting/observing.ts'
import { makeEnv, makeVectorEnv, registerEnv } from '../../src/envs/registry.ts'
import { readEpisodes } from '../../src/learn/demonstrations/read.ts'
import { requireFits } from '../../src/learn/footprint.ts'
import type { NetworkSpec } from '../../src/ports/model.ts'
import { readAssignments } from '../../src/settings/readers.ts'
import { observationsOf } from '../support/demonstrations.ts'
import * as queue from '../support/queue-env.ts'
import { findingsOf } from '../support/rehearsal.ts'

registerEnv('Queue-v0', queue)

const box = (...shape: number[]) => ({ kind: 'box', shape, low: -1, high: 9 })
const sequence = (space: unknown) => ({ kind: 'sequence', space })
const JOBS = {
  kind: 'dict',
  spaces: { jobs: sequence({ kind: 'dict', spaces: { at: box(2), kind: { kind: 'discrete', n: 2 } } }), time: box(1) },
}
const padded = (rows: number) => ({ [MAX_ROWS_OPTION]: rows })

test('each row is followed by a flag, and the rest is zeros', () => {
  const { space, row } = observationForm(JOBS, 2)
  const columns = ['at[0]', 'at[1]', 'kind[0]', 'kind[1]']
  assert.deepEqual(space.parts![0], { name: 'jobs', kind: 'vector', shape: [10], axes: [2, 5], isSequence: true, columns })
  assert.deepEqual([...space.low], [-1, -1, 0, 0, 0, -1, -1, 0, 0, 0, -1])
  assert.deepEqual([...row({ jobs: [{ at: [3, 4], kind: 1 }], time: 7 })], [3, 4, 0, 1, 1, 0, 0, 0, 0, 0, 7])
  assert.deepEqual([...row({ jobs: [], time: 7 })], [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 7])
  const alone = observationForm(sequence(box()), 3)
  assert.deepEqual(alone.space.parts, [{ name: 'observation', kind: 'vector', shape: [6], axes: [3, 2], isSequence: true }])
  assert.deepEqual([...alone.row(Float32Array.of(5, 0))], [5, 1, 0, 1, 0, 0])
})

test('bad rows and spaces are named', () => {
  const { row } = observationForm(JOBS, 2)
  const job = { at: [3, 4], kind: 1 }
  assert.throws(() => row({ jobs: [job, { ...job, at: [1, 2, 3] }], time: 0 }), /row 1 of "jobs", .*"at" of 3 numbers, but its space has 2/)
  assert.throws(() => row({ time: 0 }), /"jobs" that is no array of rows/)
  assert.throws(() => row({ jobs: [job, job, job], time: 0 }), { code: 'too_many_rows', message: /3 rows in "jobs".*--set maxRows=32/ })
  assert.throws(() => observationForm(sequence(sequence(box(1)))), /a sequence within a sequence/)
  assert.throws(() => observationForm(sequence({ kind: 'box', shape: [8, 8], low: 0, high: 255 })), /an image in each row/)
  assert.throws(() => observationForm(sequence(box(9)), 1_000_000), /lower maxRows/)
  assert.throws(() => actionForm(sequence(box(1))), /only observations may be/)
})

test('maxRows is an option of the run that needs a Sequence and an ability', () => {
  assert.deepEqual(readAssignments(['maxRows=5', 'env.maxRows=6']), { value: { [`env.${MAX_ROWS_OPTION}`]: 5, 'env.maxRows': 6 } })
  assert.deepEqual(makeEnv('Queue-v0', padded(5)).observationSpace.shape, [15])
  assert.deepEqual(readAssignments(['maxRows=1k', 'horizonSteps=1.5M', 'env.size=1k']), {
    value: { [`env.${MAX_ROWS_OPTION}`]: 1_000, horizonSteps: 1_500_000, 'env.size': '1k' },
  })
  assert.ok('fault' in readAssignments(['maxRows=many']))
  assert.throws(() => makeEnv('Queue-v0', padded(0.5)), /maxRows \(--set\) must be a whole number/)
  assert.throws(() => makeEnv('CartPole-v1', padded(5)), /those of CartPole-v1 have none/)
})

test('too many rows are no fault that an environment recovers from', () => {
  const vector = makeVectorEnv('Queue-v0', 1, padded(1), { first: 0, tell: assert.fail })
  const out = allocateBuffers(vector)
  vector.reset(0, out.observations)
  vector.step(Int32Array.of(0), out)
  assert.throws(() => vector.step(Int32Array.of(0), out), { code: 'too_many_rows' })
})

test('the default has room above a whole episode, and a row for each action', () => {
  const surveyed = (options: Record<string, unknown>) => findingsOf('Queue-v0', options)
  // The 33rd row comes in step 297 of 300.
  const late = surveyed({ most: 99, every: 9 })
  assert.deepEqual([late.maxRows, late.outside], [256, null])
  assert.equal(surveyed(padded(20)).maxRows, undefined)
  const { observationSpace } = makeEnv('Queue-v0')
  const none = new Float32Array()
  assert.equal(defaultMaxRows(2, { observationSpace, actionSpace: { kind: 'discrete', n: 3 } }), 32)
  assert.equal(defaultMaxRows(2, { observationSpace, actionSpace: { kind: 'discrete', n: 50 } }), 50)
  assert.equal(
    defaultMaxRows(2, { observationSpace, actionSpace: { kind: 'composite', choices: Array(40).fill(2), low: none, high: none } }),
    40,
  )
})

test('padding need not lie within the bounds of a row', () => {
  const { observationSpace } = makeEnv('Queue-v0', padded(2))
  assert.equal(whyOutside(observationSpace, Float32Array.of(4, 5, 1, 0, 0, 0)), null)
  assert.match(whyOutside(observationSpace, Float32Array.of(4, 0, 1, 0, 0, 0))!, /^element 1 is 0/)
})

test('demonstrations may be padded to any number of rows', () => {
  const arrays = {
    observations: { shape: [2, 2, 3], data: Float32Array.of(4, 5, 1, 0, 0, 0, 4, 5, 1, 6, 7, 1) },
    actions: { shape: [1], data: Float32Array.of(2) },
    terminations: { shape: [1], data: Float32Array.of(1) },
  }
  const read = (rows: number) => {
    const { observationSpace, actionSpace } = makeEnv('Queue-v0', padded(rows))
    const file = new Map(Object.entries(arrays).map(([name, array]) => [name, () => array]))
    return [...observationsOf(readEpisodes(file, { observationSpace, actionSpace, masked: false }, 12 * rows)[0]!, 3 * rows)]
  }
  assert.deepEqual(read(3), [4, 5, 1, 0, 0, 0, 0, 0, 0, 4, 5, 1, 6, 7, 1, 0, 0, 0])
  assert.throws(() => read(1), /step 1.*more than 1 rows; give --set maxRows=32/)
})

test('a table that is too large for memory is refused with what to change', () => {
  const holder = { engine: 'wasm', actors: 0, memoryLimitBytes: 2 ** 30, until: { kind: 'forever' } } as const
  const fits = (table: { units: number; isSequence?: true }) => () => {
    const parts = [{ name: 'observation', shape: [500_000, 2], layers: [], table }]
    const network: NetworkSpec = {
      input: [1_000_000],
      parts,
      torso: [],
      heads: [{ name: 'value', layers: [], size: 1, gain: 1 }],
      vectors: [],
    }
    requireFits({ network, algorithm: { id: 'ppo', hyperparameters: { environments: 1, rolloutLength: 4, batchSize: 4 } } }, holder)
  }
  assert.throws(fits({ units: 32, isSequence: true }), { code: 'too_much_memory', message: /table of 500,000 rows.*lower maxRows/ })
  assert.throws(fits({ units: 32 }), /fewer rows, or read it with dense layers \(--set observationLayout=flat\)/)
})
