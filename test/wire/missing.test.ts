import assert from 'node:assert/strict'
import { test } from 'node:test'
import { encodeHeartbeat } from '../../src/wire/heartbeat.ts'
import { SKETCH_BUCKETS } from '../../src/wire/limits.ts'
import { decodeMissing, encodeMissing, isMissing } from '../../src/wire/missing.ts'
import { examplePeerId } from '../support/peer-ids.ts'
import { refusal } from '../support/refusal.ts'

const word = { id: examplePeerId(7), incarnation: 1_700_000_000 }

test('word of a missing peer survives the round trip, and is told from a heartbeat', () => {
  const bytes = encodeMissing(word)
  assert.deepEqual([bytes.length, isMissing(bytes), decodeMissing(bytes)], [52, true, word])
  const numbers = { incarnation: 1, sequence: 1, epoch: 1, version: 1, steps: 1, returnMean: null }
  const flags = {
    learnedSteps: 1,
    roundSteps: 1,
    lostSteps: 0,
    clockMs: 1,
    holding: false,
    leaving: false,
    observing: false,
    addresses: [],
  }
  assert.equal(isMissing(encodeHeartbeat({ ...numbers, ...flags, sketch: new Float32Array(SKETCH_BUCKETS) })), false)
})

test('an id that is none is refused', () => {
  const bytes = encodeMissing(word)
  bytes[14] = 1
  const { code, message } = refusal(() => decodeMissing(bytes))
  assert.deepEqual([code, message], ['bad_beacon', 'A notice of a missing peer was refused: it names no peer.'])
})
