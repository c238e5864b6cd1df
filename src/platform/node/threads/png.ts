/** Pictures whose pixels lie ready, on their way to a page: as PNGs, which are a tenth of the size and which every browser draws by itself. */
import { deflateSync } from 'node:zlib'
import type { Picture } from '../../../envs/picture.ts'

const SIGNATURE = Uint8Array.of(0x89, 0x50, 0x4e, 0x47, 0x0d, 0x0a, 0x1a, 0x0a)
/** Eight bits for each of red, green and blue; no interlacing. */
const KIND = [8, 2, 0, 0, 0]
/** Most of what compresses well at all does so at once, and a picture is made many times a second. */
const COMPRESSION_LEVEL = 1

/** `picture` with its pixels as text; what is no picture of Grapevine's is returned as it is. */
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

/** `rgb`: [height, width, 3]. */
export function encodePng(width: number, height: number, rgb: Uint8Array): Uint8Array {
  const header = Buffer.alloc(13)
  header.writeUInt32BE(width, 0)
  header.writeUInt32BE(height, 4)
  header.set(KIND, 8)
  // Each line begins with the number of its filter: 0 is none.
  const stride = 3 * width
  const lines = new Uint8Array(height * (stride + 1))
  for (let y = 0; y < height; y++) lines.set(rgb.subarray(y * stride, (y + 1) * stride), y * (stride + 1) + 1)
  const data = deflateSync(lines, { level: COMPRESSION_LEVEL })
  return Buffer.concat([SIGNATURE, chunk('IHDR', header), chunk('IDAT', data), chunk('IEND', new Uint8Array(0))])
}

/** What a byte does to the checksum of a chunk: CRC-32 with the reversed polynomial. */
const STEPS = Int32Array.from({ length: 256 }, (_, byte) => {
  let rest = byte
  for (let bit = 0; bit < 8; bit++) rest = (rest & 1) === 1 ? 0xedb88320 ^ (rest >>> 1) : rest >>> 1
  return rest
})

function crc32(bytes: Uint8Array): number {
  let rest = -1
  for (const byte of bytes) rest = STEPS[(rest ^ byte) & 0xff]! ^ (rest >>> 8)
  return (rest ^ -1) >>> 0
}

function chunk(name: string, data: Uint8Array): Uint8Array {
  const body = Buffer.concat([Buffer.from(name, 'latin1'), data])
  const length = Buffer.alloc(4)
  length.writeUInt32BE(data.length)
  const check = Buffer.alloc(4)
  check.writeUInt32BE(crc32(body))
  return Buffer.concat([length, body, check])
}
