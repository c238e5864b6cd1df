/**
 * An attack that publishes malformed parameter messages (frames), with these faults in turn: one parameter too few, a truncated payload, a
 * payload that does not match its digest, and the wrong codec.
 */

import { encodeChange } from '../../wire/change.ts'
import { decodeFrame, encodeFrame } from '../../wire/frame.ts'
import type { Attack } from './attack.ts'

export function wrongShape(): Attack {
  let turn = 0
  return {
    forgeChange: (change) => [turn++ % 2 === 0 ? encodeChange(change).subarray(0, -1) : encodeChange({ ...change, first: 0xffff_ffff })],
    forge(bytes) {
      const frame = decodeFrame(bytes)
      const flipped = bytes.slice()
      flipped[frame.payload.byteOffset - bytes.byteOffset]! ^= 1
      const lies = [
        encodeFrame({ ...frame, count: frame.count - 1 }),
        encodeFrame({ ...frame, payload: frame.payload.subarray(0, frame.payload.length - 1) }),
        flipped,
        encodeFrame({ ...frame, codec: frame.codec === 'f16' ? 'f32' : 'f16' }),
      ]
      return [lies[turn++ % lies.length]!]
    },
  }
}
