/** The members of a search in a policy that goes to another peer. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type CandidatePolicy, candidateFields, candidateLengths, candidatesIn } from '../../src/store/candidate-policies.ts'

const range = { low: 0, high: 1, scale: 'linear' } as const
const SHAPE = { space: { lambda: range, gamma: range }, parameterCount: 2, normaliserSizes: [2] }

const member = (number: number, first: number): CandidatePolicy => ({
  ...{ member: number, steps: 70, values: { lambda: 0.5, gamma: 0.9 }, parameters: Float32Array.of(first, 2) },
  normalisers: [{ count: 9, mean: Float64Array.of(3, 4), m2: Float64Array.of(5, 6) }],
})

test('members arrive as they were, and one that diverged costs only itself', () => {
  const state = candidateFields([member(0, 1), member(1, Number.NaN), member(3, -1)])
  assert.deepEqual(candidatesIn(state, SHAPE), [member(0, 1), member(3, -1)])
  assert.deepEqual(
    candidateLengths(state, SHAPE),
    Object.entries(state).map(([name, { length }]) => [name, length]),
  )
})

test('half a member needs its other half, and a fifth is none', () => {
  const state = { 'member/2/parameters': new Float32Array(2), 'member/4/parameters': new Float32Array(2) }
  assert.deepEqual(candidateLengths(state, SHAPE), [
    ['member/2/parameters', 2],
    ['member/2/numbers', 8],
  ])
})
