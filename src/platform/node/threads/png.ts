/** Encodes rendered pixels as PNG for the dashboard. A PNG is a tenth of the size, and every browser can draw it. */
import { crc32, deflateSync } from 'node:zlib'
import type { Picture } from '../../../envs/picture.ts'

const SIGNATURE = Uint8Array.of(0x89, 0x50, 0x4e, 0x47, 0x0d, 0x0a, 0x1a, 0x0a)
/** The end of the PNG header: 8 bits per channel, RGB, default compression and filtering, no interlacing. */
const KIND = [8, 2, 0, 0, 0]
/** The fastest zlib level. It already achieves most of the possible compression, and many frames are encoded each second. */
const COMPRESSION_LEVEL = 1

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
  const header = Buffer.alloc(13)
  header.writeUInt32BE(width, 0)
  header.writeUInt32BE(height, 4)
  header.set(KIND, 8)
  // Each scanline begins with a filter byte, where 0 means no filter.
  const stride = 3 * width
  const lines = new Uint8Array(height * (stride + 1))
  for (let y = 0; y < height; y++) lines.set(rgb.subarray(y * stride, (y + 1) * stride), y * (stride + 1) + 1)
  const data = deflateSync(lines, { level: COMPRESSION_LEVEL })
  return Buffer.concat([SIGNATURE, chunk('IHDR', header), chunk('IDAT', data), chunk('IEND', new Uint8Array(0))])
}

function chunk(name: string, data: Uint8Array): Uint8Array {
  const body = Buffer.concat([Buffer.from(name, 'latin1'), data])
  const length = Buffer.alloc(4)
  length.writeUInt32BE(data.length)
  const check = Buffer.alloc(4)
  check.writeUInt32BE(crc32(body))
  return Buffer.concat([length, body, check])
}
