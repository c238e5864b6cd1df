/** Random bits of the browser. */
import type { Random } from '../../ports/random.ts'

const word = new Uint32Array(1)
const uint32 = () => crypto.getRandomValues(word)[0]!

export const tabRandom: Random = {
  uint32,
  /** 27 and 26 bits make the 53 of a double. */
  uniform: () => ((uint32() >>> 5) * 2 ** 26 + (uint32() >>> 6)) / 2 ** 53,
  fork: () => tabRandom,
}
