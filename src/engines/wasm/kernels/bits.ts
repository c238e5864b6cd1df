/**
 * Quantises values to one or two bits each, in blocks of 64. A block is a code for its scale (1 byte), the signs (8 bytes), and with two
 * bits a flag for each large value (8 bytes). The scale is the block's mean magnitude. The functions here are the plain TypeScript fallback
 * for machines that cannot run the WebAssembly kernels.
 */
export type Bits = 1 | 2

export const BLOCK_VALUES = 64

/** A scale's code is its float32 exponent and first two mantissa bits, minus this offset. Scales range from 2^-50 to 2^14; code 0 is 0. */
const CODE_OFFSET = 308

/**
 * The levels of two-bit quantisation, in multiples of the block's scale. A magnitude above `threshold` becomes `large`, and any other
 * becomes `small`. These levels suit normally distributed values.
 */
const LEVELS = { small: 0.5625, threshold: 1.25, large: 1.875 }

const float = new Float32Array(1)
const word = new Int32Array(float.buffer)

export function blockBytes(bits: Bits): number {
  return 1 + 8 * bits
}

export function codeOf(scale: number): number {
  float[0] = scale
  return Math.min(255, Math.max(0, ((word[0]! + (1 << 20)) >> 21) - CODE_OFFSET))
}

export function scaleOf(code: number): number {
  word[0] = code && (code + CODE_OFFSET) << 21
  return float[0]!
}

export function roundBlocks(x: Float32Array, bits: Bits, blocks: Uint8Array): void {
  for (let from = 0, at = 0; from < x.length; from += BLOCK_VALUES, at += blockBytes(bits)) {
    const values = x.subarray(from, from + BLOCK_VALUES)
    const sums = new Float32Array(4)
    for (const [i, value] of values.entries()) sums[i & 3]! += Math.abs(value)
    const block = blocks.subarray(at, at + blockBytes(bits)).fill(0)
    block[0] = codeOf(sums.reduce((sum, each) => Math.fround(sum + each)) / values.length)
    for (const [i, value] of values.entries()) {
      if (value < 0 || Object.is(value, -0)) block[1 + (i >> 3)]! |= 1 << (i & 7)
      if (bits === 2 && Math.abs(value) > LEVELS.threshold * scaleOf(block[0])) block[9 + (i >> 3)]! |= 1 << (i & 7)
    }
  }
}

export function addBlocks(x: Float32Array, bits: Bits, blocks: Uint8Array): void {
  for (let i = 0; i < x.length; i++) {
    const at = Math.floor(i / BLOCK_VALUES) * blockBytes(bits)
    const isSet = (plane: number): boolean => ((blocks[at + plane + ((i >> 3) & 7)]! >> (i & 7)) & 1) === 1
    const size = bits === 1 ? 1 : isSet(9) ? LEVELS.large : LEVELS.small
    x[i]! += (isSet(1) ? -size : size) * scaleOf(blocks[at]!)
  }
}
