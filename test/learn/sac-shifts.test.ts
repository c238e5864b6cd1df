/** SAC's random shifts move each camera image as a whole, and nothing else. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { boxSpace } from '../../src/envs/contract/spaces.ts'
import type { ObservationPart } from '../../src/envs/contract/types.ts'
import { shiftImages } from '../../src/learn/algorithms/sac/shifts.ts'
import { seededRandom } from '../../src/util/random.ts'

const [HEIGHT, WIDTH, CHANNELS] = [5, 9, 2]
const PIXELS = HEIGHT * WIDTH * CHANNELS
const parts: ObservationPart[] = [
  { name: 'joints', kind: 'vector', shape: [3] },
  { name: 'camera', kind: 'picture', shape: [HEIGHT, WIDTH, CHANNELS] },
  { name: 'board', kind: 'picture', shape: [5, 5, 1], isGrid: true },
]
const SIZE = 3 + PIXELS + 25

/** A row whose values are their own indices, with the camera's image moved and its edges repeated. */
function moved(down: number, right: number): number[] {
  const within = (place: number, side: number) => Math.min(side - 1, Math.max(0, place))
  return Array.from({ length: SIZE }, (_, at) => {
    if (at < 3 || at >= 3 + PIXELS) return at
    const pixel = Math.floor((at - 3) / CHANNELS)
    const [y, x] = [within(Math.floor(pixel / WIDTH) - down, HEIGHT), within((pixel % WIDTH) - right, WIDTH)]
    return 3 + (y * WIDTH + x) * CHANNELS + ((at - 3) % CHANNELS)
  })
}

test('a fifth of 5 x 9 pixels gives every shift of up to one row and two columns, and no other change', () => {
  const ROWS = 200
  const batch = Float32Array.from({ length: ROWS * SIZE }, (_, i) => i % SIZE)
  shiftImages(batch, { ...boxSpace([SIZE], 0, SIZE), parts }, 0.2, seededRandom(1))
  const seen = Array.from({ length: ROWS }, (_, row) => String(batch.subarray(row * SIZE, (row + 1) * SIZE)))
  const expected = [-1, 0, 1].flatMap((down) => [-2, -1, 0, 1, 2].map((right) => String(moved(down, right))))
  assert.deepEqual(new Set(seen), new Set(expected))
})
