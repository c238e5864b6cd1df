import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  decodeRoundMessage,
  decodeRoundRequest,
  encodeRoundMessage,
  encodeRoundRequest,
  maxRoundMessageBytes,
  type RoundBody,
  type RoundMessage,
} from '../../src/wire/rounds/contribution.ts'
import { MAX_COUNT } from '../../src/wire/rounds/limits.ts'

const SHAPE = { parameterCount: 2, normaliserSizes: [1] }
const BODY: RoundBody = {
  change: Float32Array.of(1, -2),
  normalisers: [{ count: 3, mean: Float64Array.of(1), m2: Float64Array.of(2) }],
  start: null,
}
const MESSAGE: RoundMessage = { incarnation: 1, round: 2, steps: 3, scheduleSteps: 4, digest: 5, iterationMs: 1, waitMs: 2, body: BODY }
const decoded = (changes: Partial<RoundMessage>) => decodeRoundMessage(encodeRoundMessage({ ...MESSAGE, ...changes }), SHAPE)

test('a note without a change has its layout', () => {
  const counts = '0100000000000000 0200000000000000 0300000000000000 0400000000000000'
  const expected = `4756434f0100 ${counts} 05000000 0000803f 00000040 00`.replaceAll(' ', '')
  assert.equal(Buffer.from(encodeRoundMessage({ ...MESSAGE, body: null })).toString('hex'), expected)
})

test('notes, changes and starts come back as they went, and the largest has the announced length', () => {
  const largest = { ...BODY, start: Float32Array.of(3, 4) }
  for (const body of [null, BODY, largest]) assert.deepEqual(decoded({ body }), { ...MESSAGE, body })
  assert.equal(encodeRoundMessage({ ...MESSAGE, body: largest }).length, maxRoundMessageBytes(SHAPE))
  assert.equal(decodeRoundRequest(encodeRoundRequest(7)), 7)
})

test('what no peer of the run can have sent is refused', () => {
  const bad: readonly Partial<RoundMessage>[] = [
    { round: MAX_COUNT + 1 },
    { steps: 0 },
    { iterationMs: Number.NaN },
    { waitMs: -1 },
    { body: { ...BODY, change: Float32Array.of(1, Number.NaN) } },
    { body: { ...BODY, change: Float32Array.of(1, 2, 3) } },
    { body: { ...BODY, start: Float32Array.of(Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY) } },
    { body: { ...BODY, normalisers: [] } },
  ]
  for (const changes of bad) assert.throws(() => decoded(changes), { code: 'bad_contribution', fault: 'peer' })
})
