/**
 * An attack that publishes two different parameter messages (frames) with the same sequence number, so that peers disagree about which one
 * they accepted. The second has its payload bytes reversed.
 */

import { encodeChange } from '../../wire/change.ts'
import { decodeFrame, encodeFrame } from '../../wire/frame.ts'
import type { Attack } from './attack.ts'

export function equivocation(): Attack {
  return {
    forgeChange: (change) => [change, { ...change, blocks: change.blocks.toReversed() }].map(encodeChange),
    forge(bytes) {
      const frame = decodeFrame(bytes)
      return [bytes, encodeFrame({ ...frame, payload: frame.payload.slice().reverse() })]
    },
  }
}
