/** The Random port over the browser's `crypto.getRandomValues`. */
import type { Random } from '../../ports/random.ts'

const word = new Uint32Array(1)
const uint32 = () => crypto.getRandomValues(word)[0]!

export const tabRandom: Random = {
  uint32,
  /** Combines 27 and 26 random bits into the 53-bit significand of a double. */
  uniform: () => ((uint32() >>> 5) * 2 ** 26 + (uint32() >>> 6)) / 2 ** 53,
  fork: () => tabRandom,
}
