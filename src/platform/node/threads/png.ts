/** Encodes rendered pixels as PNG for the dashboard. A PNG is a tenth of the size, and every browser can draw it. */
import { constants } from 'node:zlib'
import { PNG } from 'pngjs'
import type { Picture } from '../../../envs/contract/picture.ts'

/** RGB without an alpha channel. Many frames are encoded each second, so rows are not filtered, and zlib has its fastest level. */
const OPTIONS = {
  colorType: 2,
  inputColorType: 2,
  inputHasAlpha: false,
  filterType: 0,
  deflateLevel: constants.Z_BEST_SPEED,
  deflateStrategy: constants.Z_DEFAULT_STRATEGY,
} as const

/** Replaces the raw pixels in `picture` with base64 PNGs. A value that is not a Picture is returned unchanged. */
export function forPage(picture: unknown): unknown {
  if (picture === null || typeof picture !== 'object' || !('shapes' in picture)) return picture
  const { shapes, ...rest } = picture as Picture
  return {
    ...rest,
    shapes: shapes.map((shape) =>
      shape.kind === 'pixels' && typeof shape.rgb !== 'string'
        ? { ...shape, rgb: Buffer.from(encodePng(shape.width, shape.height, shape.rgb)).toString('base64') }
        : shape,
    ),
  }
}

/** Encodes an image as PNG. `rgb` has the shape [height, width, 3]. */
export function encodePng(width: number, height: number, rgb: Uint8Array): Uint8Array {
  const data = Buffer.from(rgb.buffer, rgb.byteOffset, rgb.length)
  return PNG.sync.write({ width, height, data } as PNG, { ...OPTIONS })
}
