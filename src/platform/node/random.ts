/** The Random port over the system's cryptographic generator. */
import type { Random } from '../../ports/random.ts'

/** The number of 32-bit values fetched from the system's generator at once: 1 KiB. */
const BLOCK_WORDS = 256

const block = new Uint32Array(BLOCK_WORDS)
let used = BLOCK_WORDS

function uint32(): number {
  if (used === BLOCK_WORDS) {
    crypto.getRandomValues(block)
    used = 0
  }
  const word = block[used]!
  // Erase the used value, so that it cannot be recovered from this memory.
  block[used++] = 0
  return word
}

export const systemRandom: Random = {
  uint32,
  uniform() {
    const high = uint32() >>> 5
    const low = uint32() >>> 6
    return (high * 67_108_864 + low) / 9_007_199_254_740_992
  },
  fork: () => systemRandom,
}
