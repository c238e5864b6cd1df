import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ImageScaling } from '../../src/envs/contract/types.ts'
import { scaledPixel } from '../../src/envs/wrappers/image-scale.ts'
import { storeBytes } from '../../src/learn/frames/layout.ts'
import { FrameStore } from '../../src/learn/frames/store.ts'
import { restoreFields, saveFields } from '../../src/learn/state.ts'
import type { StoredSpace } from '../../src/ports/frames.ts'
import { seededRandom } from '../../src/util/random.ts'

const [HEIGHT, WIDTH, READINGS] = [9, 11, 3]
const CELLS = HEIGHT * WIDTH

interface Camera {
  readonly channels: number
  readonly frames: number
  /** False if the environment stacks the frames itself, so that the space does not say so. */
  readonly isDeclared?: false
  readonly scaling?: ImageScaling
  /** Turns a random number from 0 to 1 into a raw value. */
  readonly raw: (uniform: number) => number
}

const bytes = (uniform: number) => Math.floor(256 * uniform)
const GREY: Camera = { channels: 1, frames: 4, scaling: { offsets: [0], factors: [1 / 255] }, raw: bytes }

function spaceOf({ channels, frames, isDeclared, scaling }: Camera): StoredSpace {
  const shape = [HEIGHT, WIDTH, channels * frames]
  const image = { kind: 'picture', shape, ...(scaling && { scaling }), ...(isDeclared !== false && { frames }) } as const
  return { shape: [READINGS + CELLS * channels * frames], parts: [{ kind: 'vector', shape: [READINGS] }, image] }
}

/** The wrapped observations of one environment whose episodes last `episode` steps. */
function played({ channels, frames, scaling = { offsets: [0], factors: [1] }, raw }: Camera, steps: number, episode = 7, seed = 1) {
  const random = seededRandom(seed, 'frames')
  const scaled = (_: unknown, i: number) => {
    const channel = (i % channels) % scaling.offsets.length
    const [value, offset, factor] = [Math.fround(raw(random.uniform())), scaling.offsets[channel]!, scaling.factors[channel]!]
    return scaling.fills ? scaledPixel(value, offset, factor, scaling.fills[channel]!) : (value - offset) * factor
  }
  let stack: Float32Array[] = []
  return Array.from({ length: steps }, (_, step) => {
    const frame = Float32Array.from({ length: CELLS * channels }, scaled)
    stack = step % episode === 0 ? new Array(frames).fill(frame) : [...stack.slice(1), frame]
    const row = Array.from({ length: READINGS }, () => random.uniform())
    for (let cell = 0; cell < CELLS; cell++) for (const each of stack) row.push(...each.subarray(cell * channels, (cell + 1) * channels))
    return Float32Array.from(row)
  })
}

function assertHolds(store: FrameStore, slot: number, row: Float32Array): void {
  const into = new Float32Array(2 * row.length).fill(7)
  store.read(slot, into, 1)
  assert.deepEqual(new Int32Array(into.buffer).subarray(row.length), new Int32Array(row.buffer))
  assert.ok(into.subarray(0, row.length).every((value) => value === 7))
}

const CAMERAS: Readonly<Record<string, readonly [Camera, valueBytes: number]>> = {
  'grey bytes': [GREY, 1],
  'colour with a scale for each channel': [
    { channels: 3, frames: 4, scaling: { offsets: [91.3, 120.7, 33], factors: [0.013, -0.021, 0.4] }, raw: bytes },
    1,
  ],
  'grey frames that the environment stacks': [{ ...GREY, isDeclared: false }, 1],
  'colour frames that the environment stacks': [{ ...GREY, channels: 3, frames: 3, isDeclared: false }, 1],
  'bytes that the environment divides by 255': [{ ...GREY, scaling: { offsets: [0.4], factors: [3.3] }, raw: (u) => bytes(u) / 255 }, 1],
  'a board of -1, 0 and 1': [{ channels: 2, frames: 1, raw: (u) => Math.floor(3 * u) - 1 }, 1],
  'depth in millimetres': [{ ...GREY, scaling: { offsets: [3811.5], factors: [1 / 700] }, raw: (u) => Math.floor(65_536 * u) }, 2],
  'bytes far beyond the measured contrast': [{ ...GREY, scaling: { offsets: [120], factors: [1 / 3], fills: [0] }, raw: bytes }, 1],
  'depth with holes': [
    { ...GREY, scaling: { offsets: [3811.5], factors: [1 / 70], fills: [4321.25] }, raw: (u) => (u < 0.1 ? 0 : Math.floor(9_000 * u)) },
    2,
  ],
  'depth in metres': [{ ...GREY, raw: (u) => 10 * u }, 4],
}

for (const [name, [camera, valueBytes]] of Object.entries(CAMERAS))
  test(`a ring of slots returns ${name} bit for bit, and keeps each frame once`, () => {
    const slots = 40
    const store = new FrameStore(spaceOf(camera), slots)
    const environments = [played(camera, 70), played(camera, 70, 100, 2)]
    const rows = environments[0]!.flatMap((row, step) => [row, environments[1]![step]!])
    for (const [i, row] of rows.entries()) store.write(i % slots, row, 0, i < 2 ? -1 : (i - 2) % slots)
    for (let i = rows.length - slots; i < rows.length; i++) assertHolds(store, i % slots, rows[i]!)
    // The oldest stack of each environment keeps frames whose own slots are gone, and a write holds one frame more for a moment.
    const { isDeclared: _, ...declared } = camera
    const predicted = (count: number) => storeBytes(spaceOf(declared), count, () => valueBytes)
    assert.ok(store.bytes >= predicted(slots) && store.bytes <= predicted(slots + 2 * camera.frames), `${store.bytes} bytes`)
  })

test('a value that no integer stands for widens only its own frame', () => {
  const rows = played(GREY, 20, 1)
  const odd = [0.123, -0, Number.NaN, Number.POSITIVE_INFINITY, 300 / 255, 1e30]
  for (const [i, value] of odd.entries()) rows[i]![READINGS + 4 * (CELLS - 1) + 3] = value
  const store = new FrameStore(spaceOf(GREY), rows.length)
  for (const [slot, row] of rows.entries()) store.write(slot, row, 0, slot - 1)
  for (const [slot, row] of rows.entries()) assertHolds(store, slot, row)
  assert.ok(store.bytes <= storeBytes(spaceOf(GREY), rows.length) + odd.length * 4 * (CELLS + 1))
})

test('any slot may be named as the predecessor, and any may be overwritten', () => {
  const [rows, random, store] = [played(GREY, 200), seededRandom(3, 'slots'), new FrameStore(spaceOf(GREY), 5)]
  const held = Array.from({ length: 5 }, (): Float32Array => new Float32Array(store.width))
  for (const row of rows) {
    const slot = random.below(5)
    store.write(slot, row, 0, random.below(6) - 1)
    held[slot] = row
    for (const [each, expected] of held.entries()) assertHolds(store, each, expected)
  }
})

test('a restored store holds the same rows, and goes on sharing and reusing its frames', () => {
  const [rows, space] = [played(GREY, 60), spaceOf(GREY)]
  const [saved, restored] = [new FrameStore(space, 16), new FrameStore(space, 16)]
  for (const [i, row] of rows.slice(0, 10).entries()) saved.write(i, row, 0, i - 1)
  for (const [i, row] of played(GREY, 16, 1, 5).entries()) restored.write(i, row, 0, -1)
  const state = saveFields((fields) => saved.state(fields, 10))
  assert.equal(state['0/uint8']!.length, 10 * (CELLS + 1))
  restoreFields(state, (fields) => restored.state(fields, 10))
  for (let i = 0; i < 10; i++) assertHolds(restored, i, rows[i]!)
  for (let i = 10; i < 60; i++) for (const store of [saved, restored]) store.write(i % 16, rows[i]!, 0, (i - 1) % 16)
  for (let i = 44; i < 60; i++) assertHolds(restored, i % 16, rows[i]!)
  assert.equal(restored.bytes, saved.bytes)
  const cut = { ...state, '0/uint8': state['0/uint8']!.subarray(0, CELLS + 1) }
  assert.throws(() => restoreFields(cut, (fields) => restored.state(fields, 10)), { code: 'state' })
})

test('a short vector takes four bytes a value, and a long one of small integers takes one', () => {
  assert.equal(new FrameStore({ shape: [17] }, 100).bytes, 100 * 17 * 4)
  const store = new FrameStore({ shape: [128] }, 10)
  const rows = Float32Array.from({ length: 1_280 }, (_, i) => i % 251)
  for (let slot = 0; slot < 10; slot++) store.write(slot, rows, slot, slot - 1)
  assertHolds(store, 9, rows.slice(9 * 128))
  assert.equal(store.bytes, 10 * (128 + 8))
})
