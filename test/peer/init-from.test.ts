import assert from 'node:assert/strict'
import { test } from 'node:test'
import { initialiseFrom } from '../../src/peer/joining/create.ts'
import type { Run } from '../../src/peer/run/run.ts'
import type { Normaliser, Replica } from '../../src/ports/replica.ts'

test('weights bring along what their normalisers know, where the run has the same ones', async () => {
  const known: Normaliser = { count: 9, mean: Float64Array.of(1_000, 5), m2: Float64Array.of(3, 4) }
  const warnings: string[] = []
  const begin = async (normaliserSizes: readonly number[]): Promise<Replica> => {
    const adopted: Replica[] = []
    const learner = {
      describe: () => ({ slices: [{ name: 'value/kernel', shape: [2, 1], offset: 0, length: 2 }] }),
      adopt: async (replica: Replica) => void adopted.push(replica),
    }
    const run = { learner, initial: new Float32Array(2), normaliserSizes } as unknown as Run
    const tensors = { 'value/kernel': { shape: [2, 1], data: Float32Array.of(7, 8) } }
    await initialiseFrom(run, { tensors, normalisers: [known] }, 'old', (_, message) => warnings.push(message))
    return adopted[0]!
  }
  assert.deepEqual(await begin([2]), { parameters: Float32Array.of(7, 8), target: null, version: 0, steps: 0, normalisers: [known] })
  assert.equal(warnings.length, 0)
  for (const sizes of [[], [3], [2, 1]]) assert.deepEqual((await begin(sizes)).normalisers, [])
  assert.equal(warnings.filter((message) => message.startsWith('The normalisation statistics in old do not fit')).length, 3)
})

test('an export without critics gets one sentence about them, while critics of another size are listed', async () => {
  const slices = ['mean/bias', 'critics/q0/bias', 'critics/q1/bias'].map((name, offset) => ({ name, shape: [1], offset, length: 1 }))
  const warningsFor = async (sizes: Readonly<Record<string, number>>): Promise<string[]> => {
    const run = { learner: { describe: () => ({ slices }), adopt: async () => {} }, initial: new Float32Array(3), normaliserSizes: [] }
    const tensors = Object.fromEntries(Object.entries(sizes).map(([name, size]) => [name, { shape: [size], data: new Float32Array(size) }]))
    const warnings: string[] = []
    await initialiseFrom(run as unknown as Run, { tensors, normalisers: [] }, 'old', (_, message) => warnings.push(message))
    return warnings
  }
  assert.match(String(await warningsFor({ 'mean/bias': 1 })), /^The critics start fresh, [^./]*\.$/)
  assert.match(String(await warningsFor({ 'mean/bias': 1, 'critics/q0/bias': 2 })), /^These parts .*q0\/bias \(2 there.*q1\/bias/)
})
