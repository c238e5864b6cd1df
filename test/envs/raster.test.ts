import assert from 'node:assert/strict'
import { test } from 'node:test'
import { box, type Picture, pixelPicture, type Shape, withAspect } from '../../src/envs/contract/picture.ts'
import { rasterise } from '../../src/envs/contract/raster.ts'

/** Draws on a board of 6 x 4 units and pixels; '#' where red, '.' where black. */
function drawn(...shapes: Shape[]): string[] {
  const picture: Picture = { left: 0, right: 6, bottom: 0, top: 4, background: 0x000000, shapes }
  const bytes = rasterise(picture, 6, 4)
  return [0, 1, 2, 3].map((y) => [0, 1, 2, 3, 4, 5].map((x) => (bytes[(y * 6 + x) * 3] === 0xff ? '#' : '.')).join(''))
}

test('a box covers the pixels whose centres it covers, y up', () => {
  assert.deepEqual(drawn(box(1, 0, 3, 2, 0xff0000)), ['......', '......', '.##...', '.##...'])
  assert.deepEqual(drawn(box(-5, 2.6, 2.6, 9, 0xff0000)), ['###...', '......', '......', '......'])
})

test('a concave polygon by the even-odd rule', () => {
  const points: [number, number][] = [
    [0, 0],
    [6, 0],
    [6, 4],
    [5, 4],
    [5, 1],
    [1, 1],
    [1, 4],
    [0, 4],
  ]
  assert.deepEqual(drawn({ kind: 'polygon', points, colour: 0xff0000 }), ['#....#', '#....#', '#....#', '######'])
})

test('circles and lines', () => {
  assert.deepEqual(drawn({ kind: 'circle', x: 3, y: 2, radius: 1.6, colour: 0xff0000 }), ['..##..', '.####.', '.####.', '..##..'])
  const points: [number, number][] = [
    [0, 0.5],
    [4.5, 0.5],
    [4.5, 4],
  ]
  assert.deepEqual(drawn({ kind: 'line', points, width: 0.1, colour: 0xff0000 }), ['....#.', '....#.', '....#.', '#####.'])
})

test('a line as thin as a pixel is drawn wherever it lies', () => {
  // The pole of LunarLander's right flag, whose edges lie on the centres of two pixels.
  const pole: Shape = {
    kind: 'line',
    points: [
      [12, 0],
      [12, 1],
    ],
    width: 0.06,
    colour: 0xffffff,
  }
  const bytes = rasterise({ left: 0, right: 20, bottom: 0, top: 1, background: 0, shapes: [pole] }, 240, 12)
  assert.ok(bytes.includes(0xff))
})

test('later shapes lie on top and colours are kept', () => {
  const bytes = rasterise(
    { left: 0, right: 1, bottom: 0, top: 1, background: 1, shapes: [box(0, 0, 1, 1, 0x123456), box(0, 0, 1, 1, 0xabcdef)] },
    1,
    1,
  )
  assert.deepEqual([...bytes], [0xab, 0xcd, 0xef])
})

test('pixels that lie ready are stretched over their rectangle, and the rest stays', () => {
  const rgb = Uint8Array.of(255, 0, 0, 0, 0, 0, 0, 0, 0, 255, 0, 0)
  const pixels = { kind: 'pixels', left: 1, right: 5, bottom: 0, top: 4, width: 2, height: 2, rgb } as const
  assert.deepEqual(drawn(pixels), ['.##...', '.##...', '...##.', '...##.'])
  assert.deepEqual(drawn({ ...pixels, left: -2, right: 2 }), ['......', '......', '##....', '##....'])
})

test('a picture of another shape gets room on two sides', () => {
  const { left, right, bottom, top } = withAspect(pixelPicture(6, 2, new Uint8Array(36)), 1)
  assert.deepEqual([left, right, bottom, top], [0, 6, -2, 4])
})
