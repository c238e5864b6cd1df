import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ExperienceFormat } from '../../src/ports/experience.ts'
import {
  decodeExperienceRequest,
  decodeExperienceResponse,
  encodeExperienceRequest,
  encodeExperienceResponse,
  experienceBytes,
  joinAnswers,
  mostTransitions,
  splitAnswers,
} from '../../src/wire/experience.ts'
import { MAX_EXPERIENCE_BYTES } from '../../src/wire/limits.ts'
import {
  COMPOSITE_ROLLOUT,
  CONTINUOUS_ROLLOUT,
  exampleExperience,
  exampleOffer,
  MASKED_ROLLOUT,
  MASKED_TRANSITIONS,
  PACKED_TRANSITIONS,
  ROLLOUT,
  TRANSITIONS,
} from '../support/experience.ts'
import { accepts, refusal } from '../support/refusal.ts'

const MASKED = [MASKED_TRANSITIONS, MASKED_ROLLOUT, COMPOSITE_ROLLOUT]
const FORMATS = [TRANSITIONS, PACKED_TRANSITIONS, ROLLOUT, CONTINUOUS_ROLLOUT, ...MASKED]

test('what was written is read, and takes the bytes it should', () => {
  // Header 37. Two transitions: 2 x 2 observations, action, reward, discount, error. A rollout: 8 + 4 + 2 numbers of observations, 4 rows.
  // Packed frames add five lengths, two frames of bytes, one of floats, and eight references.
  const sizes = [37 + 2 * (16 + 16), 37 + 2 * (16 + 16) + 5 * 4 + 8 + 16 + 8 * 4, 37 + 56 + 4 * 12 + 8, 37 + 56 + 4 * 16 + 8]
  // Masks of two transitions or four rows: a byte for each of 3 choices, or of 2 + 3.
  sizes.push(sizes[0]! + 2 * 3, sizes[2]! + 4 * 3, 37 + 56 + 4 * 20 + 8 + 4 * 5)
  for (const [i, format] of FORMATS.entries()) {
    const bytes = exampleOffer(format)
    assert.equal(bytes.length, sizes[i])
    const answer = decodeExperienceResponse(bytes, format)
    assert.ok(answer.kind === 'experience')
    assert.deepEqual(answer.experience, exampleExperience(format))
    assert.deepEqual(answer.number, { incarnation: 7, sequence: 8 })
    assert.equal(answer.runPrefix.length, 16)
  }
  assert.deepEqual(decodeExperienceResponse(encodeExperienceResponse({ kind: 'nothing' }, ROLLOUT), ROLLOUT), { kind: 'nothing' })
  for (const code of ['refused', 'unknown_request'] as const) {
    assert.deepEqual(decodeExperienceResponse(encodeExperienceResponse({ kind: 'error', code }, ROLLOUT), ROLLOUT), { kind: 'error', code })
  }
  const request = { after: { incarnation: 3, sequence: 4 } }
  assert.deepEqual(decodeExperienceRequest(encodeExperienceRequest(request)), request)
})

test('several answers travel as one, as far as they fit', () => {
  const answers = [Uint8Array.of(1, 7), Uint8Array.of(1, 8, 9)]
  const { bytes, count } = joinAnswers([...answers, new Uint8Array(MAX_EXPERIENCE_BYTES - 17)])
  assert.deepEqual([bytes, count], [Uint8Array.of(3, 2, 0, 0, 0, 1, 7, 3, 0, 0, 0, 1, 8, 9), 2])
  assert.deepEqual(splitAnswers(bytes, 2), answers)
  // One alone travels as it is, also where it leaves no room for a length.
  const largest = new Uint8Array(MAX_EXPERIENCE_BYTES).fill(1)
  assert.deepEqual(joinAnswers([largest, largest]), { bytes: largest, count: 1 })
  assert.deepEqual(splitAnswers(largest, 2), [largest])
  assert.equal(refusal(() => splitAnswers(bytes, 1)).code, 'bad_message')
  for (const length of [0, 1, 6, 13]) assert.equal(refusal(() => splitAnswers(bytes.subarray(0, length), 2)).code, 'bad_message')
})

test('every truncation and everything behind the end is refused', () => {
  for (const format of FORMATS) {
    const bytes = exampleOffer(format)
    for (let length = 0; length < bytes.length; length++)
      assert.ok(!accepts((cut) => decodeExperienceResponse(cut, format), bytes.subarray(0, length)))
    assert.ok(!accepts((more) => decodeExperienceResponse(more, format), Uint8Array.of(...bytes, 0)))
  }
  const bytes = encodeExperienceRequest({ after: { incarnation: 3, sequence: 4 } })
  for (let length = 0; length < bytes.length; length++) assert.ok(!accepts(decodeExperienceRequest, bytes.subarray(0, length)))
})

test('numbers that cannot be are refused, each by its name', () => {
  const wrong = (format: typeof TRANSITIONS | typeof ROLLOUT, field: string, value: number) => {
    const experience = exampleExperience(format)
    const array = Reflect.get(experience, field) as Float32Array
    array[0] = value
    return refusal(() => decodeExperienceResponse(exampleOffer(format, experience), format)).message
  }
  const cases: readonly (readonly [typeof TRANSITIONS | typeof ROLLOUT, string, readonly number[], RegExp])[] = [
    [TRANSITIONS, 'observations', [Number.NaN, Number.POSITIVE_INFINITY, 1.5e6], /an observation is/],
    [TRANSITIONS, 'nextObservations', [Number.NaN, -1.5e6], /an observation is/],
    [TRANSITIONS, 'actions', [3, -1], /an action is \d+ where there are 3/],
    [TRANSITIONS, 'rewards', [Number.NaN, Number.NEGATIVE_INFINITY], /a reward is/],
    [TRANSITIONS, 'discounts', [Number.NaN, -0.1, 1.1], /a discount is/],
    [TRANSITIONS, 'tdErrors', [Number.NaN, Number.POSITIVE_INFINITY, -1], /an error is/],
    [ROLLOUT, 'lastObservations', [Number.NaN], /an observation is/],
    [ROLLOUT, 'finalObservations', [Number.NaN], /an observation is/],
    [ROLLOUT, 'actions', [3], /an action is 3/],
    [ROLLOUT, 'logProbs', [0.1, Number.NaN, Number.NEGATIVE_INFINITY], /a log-probability is/],
    [ROLLOUT, 'rewards', [Number.NaN], /a reward is/],
    [ROLLOUT, 'terminated', [2], /a flag is 2/],
    [ROLLOUT, 'truncated', [255, 1], /a flag is 255|2 of its steps are truncated and it brings 1 final/],
  ]
  for (const [format, field, values, message] of cases)
    for (const value of values) assert.match(wrong(format, field, value), message, field)
  const dense = exampleExperience(CONTINUOUS_ROLLOUT)
  ;(dense as { logProbs: Float32Array }).logProbs[0] = 2
  assert.ok(accepts((bytes) => decodeExperienceResponse(bytes, CONTINUOUS_ROLLOUT), exampleOffer(CONTINUOUS_ROLLOUT, dense)))
  ;(dense as { actions: Float32Array }).actions[0] = 2e6
  assert.ok(!accepts((bytes) => decodeExperienceResponse(bytes, CONTINUOUS_ROLLOUT), exampleOffer(CONTINUOUS_ROLLOUT, dense)))
})

test('masks come behind a message that is otherwise that of released peers, and one that cannot be is refused', () => {
  for (const [masked, plain] of [
    [MASKED_TRANSITIONS, TRANSITIONS],
    [MASKED_ROLLOUT, ROLLOUT],
  ] as const) {
    const bytes = exampleOffer(plain)
    assert.deepEqual(exampleOffer(masked).subarray(0, bytes.length), bytes)
    assert.ok(!accepts((given) => decodeExperienceResponse(given, plain), exampleOffer(masked)))
    assert.ok(!accepts((given) => decodeExperienceResponse(given, masked), bytes))
  }
  const wrong = (format: ExperienceFormat, field: string, at: number, value: number) => {
    const experience = exampleExperience(format)
    ;(Reflect.get(experience, field) as Uint8Array)[at] = value
    return refusal(() => decodeExperienceResponse(exampleOffer(format, experience), format)).message
  }
  assert.match(wrong(MASKED_TRANSITIONS, 'nextMasks', 2, 0), /a mask forbids every action/)
  assert.match(wrong(MASKED_TRANSITIONS, 'nextMasks', 2, 2), /a flag is 2/)
  assert.match(wrong(MASKED_ROLLOUT, 'masks', 0, 0), /a mask forbids every action/)
  assert.match(wrong(MASKED_ROLLOUT, 'actions', 0, 2), /an action is 2, which its mask forbids/)
  assert.match(wrong(COMPOSITE_ROLLOUT, 'masks', 4, 0), /a mask forbids every action/)
  assert.match(wrong(COMPOSITE_ROLLOUT, 'actions', 0, 0), /an action is 0, which its mask forbids/)
  assert.match(wrong(COMPOSITE_ROLLOUT, 'actions', 1, 3), /an action is 3 where there are 3/)
  assert.match(wrong(COMPOSITE_ROLLOUT, 'actions', 1, 0.5), /an action is 0.5 where there are 3/)
})

test('an empty offer, one in another format, and one that lies about its count are refused', () => {
  const none = exampleOffer(TRANSITIONS).slice(0, 37)
  none.fill(0, 33, 37)
  assert.match(refusal(() => decodeExperienceResponse(none, TRANSITIONS)).message, /brings no transition/)
  assert.ok(!accepts((bytes) => decodeExperienceResponse(bytes, PACKED_TRANSITIONS), exampleOffer(TRANSITIONS)))
  const lying = exampleOffer(TRANSITIONS)
  lying.fill(255, 33, 37)
  assert.match(refusal(() => decodeExperienceResponse(lying, TRANSITIONS)).message, /has 101 bytes where \d+ belong/)
})

test('packed frames must be whole, finite and present', () => {
  const frames = 37 + 2 * 32
  const changes: [at: number, word: number, RegExp][] = [
    [frames, 0xffff_ffff, /refused/],
    [frames + 8 + 5 * 4, 0x7fc0_0000, /an observation is NaN/],
    [frames + 44, 0, /does not bring/],
    [frames + 44, 17, /does not bring/],
    [frames + 44, 2, /does not bring/],
    [frames + 44, 7, /does not bring/],
    [frames + 44, 0x8000_0001, /does not bring/],
  ]
  for (const [at, word, expected] of changes) {
    const bytes = exampleOffer(PACKED_TRANSITIONS)
    new DataView(bytes.buffer, bytes.byteOffset).setUint32(at, word, true)
    assert.match(refusal(() => decodeExperienceResponse(bytes, PACKED_TRANSITIONS)).message, expected)
  }
  const { packing } = PACKED_TRANSITIONS
  const problem = (changed: object) =>
    refusal(() =>
      decodeExperienceResponse(exampleOffer(PACKED_TRANSITIONS), { ...PACKED_TRANSITIONS, packing: { ...packing!, ...changed } }),
    ).message
  assert.match(problem({ parts: [{ planes: 2, length: 12 }] }), /a part of a frame/)
  assert.match(problem({ transitionBytes: 200_000 }), /brings 2 transitions/)
})

test('no answer is over the limit', () => {
  const format = { ...TRANSITIONS, observationSize: 400 }
  const most = mostTransitions(format)
  assert.equal(most, Math.floor((262_144 - 37) / (2 * 1_600 + 16)))
  assert.ok(experienceBytes(format, most) <= MAX_EXPERIENCE_BYTES && experienceBytes(format, most + 1) > MAX_EXPERIENCE_BYTES)
  const one = { observationSize: 40_000, kind: 'transitions', actions: 3 } as const
  const observations = new Float32Array(40_000)
  const values = { rewards: new Float32Array(1), discounts: new Float32Array(1), tdErrors: new Float32Array(1), actions: new Int32Array(1) }
  const experience = { kind: 'transitions', observations, nextObservations: observations, ...values } as const
  assert.throws(() => exampleOffer(one, experience), { code: 'bad_value' })
  assert.match(refusal(() => decodeExperienceResponse(new Uint8Array(MAX_EXPERIENCE_BYTES + 1), one)).message, /over the limit/)
})
