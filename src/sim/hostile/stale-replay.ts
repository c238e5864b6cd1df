/**
 * An attack that replays the attacker's first parameter message (frame) unchanged, and also resends its first parameters with new sequence
 * numbers.
 */
import { encodeChange } from '../../wire/change.ts'
import type { Attack } from './attack.ts'

export function staleReplay(): Attack {
  let oldParameters: Float32Array | null = null
  let oldFrame: Uint8Array | null = null
  return {
    lie(own) {
      oldParameters ??= own.slice()
      return oldParameters.slice()
    },
    forgeChange: (change) => [{ ...change, sequence: 1 }, change].map(encodeChange),
    forge(frame) {
      oldFrame ??= frame
      return [oldFrame, frame]
    },
  }
}
