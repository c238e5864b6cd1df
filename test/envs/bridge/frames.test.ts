import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  decodeHeader,
  HEADER_BYTES,
  isRowsLength,
  KIND,
  newFrame,
  resetFrame,
  rowsLayout,
  setSequence,
  unpackRows,
} from '../../../src/envs/python/frames.ts'
import type { Form } from '../../../src/envs/python/tasks/form.ts'

const form = (type: 'u8' | 'f32', shape: number[], mask: Form['mask'] = null): Form => ({
  observation: { type, shape: null, parts: [{ name: 'observation', kind: 'vector', shape, low: 0, high: 1 }] },
  action: { kind: 'discrete', n: 2 },
  mask,
  agents: 1,
})

test('a header is four little-endian words', () => {
  const frame = newFrame(KIND.step, 12)
  setSequence(frame, 0x01020304)
  assert.deepEqual([...frame.subarray(0, HEADER_BYTES)], [0x47, 0x56, 0x42, 0x31, 3, 0, 0, 0, 4, 3, 2, 1, 12, 0, 0, 0])
  assert.equal(frame.length, 28)
  assert.deepEqual(decodeHeader(frame), { kind: 3, sequence: 0x01020304, length: 12 })
  frame[0] = 0
  assert.equal(decodeHeader(frame), null)
})

test('a reset carries flags, seeds of 64 bits and options', () => {
  const frame = resetFrame(Uint8Array.of(1, 0, 1), [5, 0, 2 ** 53 - 1], '{}')
  const payload = frame.subarray(HEADER_BYTES)
  assert.deepEqual([...payload.subarray(0, 8)], [1, 0, 1, 0, 0, 0, 0, 0])
  assert.deepEqual([...payload.subarray(8, 16)], [5, 0, 0, 0, 0, 0, 0, 0])
  assert.deepEqual([...payload.subarray(24, 32)], [255, 255, 255, 255, 255, 255, 31, 0])
  assert.deepEqual([...payload.subarray(32)], [0x7b, 0x7d])
  const unseeded = resetFrame(Uint8Array.of(1), null, '').subarray(HEADER_BYTES)
  assert.deepEqual([...unseeded], [1, 0, 0, 0, 0, 0, 0, 0, 255, 255, 255, 255, 255, 255, 255, 255])
})

test('the layout of rows, by hand: three rows of a float32 [2], five of bytes [3, 3]', () => {
  assert.deepEqual(rowsLayout(3, form('f32', [2])), {
    count: 3,
    width: 2,
    type: 'f32',
    rowBytes: 8,
    choices: 0,
    terminatedAt: 24,
    truncatedAt: 27,
    presentAt: 30,
    moversAt: 30,
    masksAt: 30,
    observationsAt: 32,
    finalsAt: 56,
    maxBytes: 80,
  })
  const bytes = rowsLayout(5, form('u8', [3, 3]))
  assert.deepEqual([bytes.width, bytes.rowBytes, bytes.observationsAt, bytes.finalsAt, bytes.maxBytes], [9, 9, 56, 101, 146])
  const masked = rowsLayout(3, form('f32', [2], 'info'))
  assert.deepEqual([masked.choices, masked.masksAt, masked.observationsAt], [2, 30, 48])
  const team = rowsLayout(4, { ...form('f32', [2]), agents: 2 })
  assert.deepEqual([team.presentAt, team.masksAt, team.observationsAt], [40, 48, 48])
})

test('only lengths that rows can have are taken, and only as many final observations as episodes ended', () => {
  const layout = rowsLayout(3, form('f32', [2]))
  assert.deepEqual(
    [0, 55, 56, 60, 64, 72, 80, 88, 4e9].filter((length) => isRowsLength(layout, length)),
    [56, 64, 72, 80],
  )
  const payload = new Uint8Array(layout.maxBytes)
  payload[layout.terminatedAt] = 1
  payload[layout.truncatedAt] = 1
  payload[layout.truncatedAt + 2] = 1
  const isValid = (length: number, autoreset: boolean) => unpackRows(layout, payload, length, autoreset) === null
  assert.deepEqual(
    [isValid(72, true), isValid(64, true), isValid(80, true), isValid(72, false), isValid(56, false)],
    [true, false, false, false, true],
  )
  payload[layout.truncatedAt + 1] = 2
  assert.equal(isValid(80, true), false)
})

test('final observations, which come without gaps, move to their rows', () => {
  const layout = rowsLayout(4, form('u8', [1]))
  const payload = new Uint8Array(layout.maxBytes)
  payload.set([0, 1, 1, 1], layout.truncatedAt)
  payload.set([11, 12, 13], layout.finalsAt)
  assert.equal(unpackRows(layout, payload, layout.finalsAt + 3, true), null)
  assert.deepEqual([...payload.subarray(layout.finalsAt + 1)], [11, 12, 13])
})
