/** Rounds blocks of 64 floats to one or two bits each. ../../bits.ts describes the format, and computes the same bytes in TypeScript. */

const CODE_OFFSET = 308

function scaleOf(code: i32): f32 {
  return code == 0 ? 0 : reinterpret<f32>((code + CODE_OFFSET) << 21)
}

/** Writes the blocks of `count` floats to `q`. The floats after them, up to the end of the last block, must be 0. */
export function roundBlocks(x: usize, q: usize, count: i32, bits: i32): void {
  for (; count > 0; count -= 64, x += 256, q += 1 + 8 * bits) {
    let sums = f32x4.splat(0)
    for (let at: usize = 0; at < 256; at += 16) sums = f32x4.add(sums, f32x4.abs(v128.load(x + at)))
    const sum = f32x4.extract_lane(sums, 0) + f32x4.extract_lane(sums, 1) + f32x4.extract_lane(sums, 2) + f32x4.extract_lane(sums, 3)
    const code = min(255, max(0, ((reinterpret<i32>(sum / <f32>min(count, 64)) + (1 << 20)) >> 21) - CODE_OFFSET))
    const threshold = f32x4.splat(1.25 * scaleOf(code))
    store<u8>(q, code)
    for (let byte: usize = 0; byte < 8; byte++) {
      const a = v128.load(x + 32 * byte), b = v128.load(x + 32 * byte, 16)
      store<u8>(q + byte, i32x4.bitmask(a) | (i32x4.bitmask(b) << 4), 1)
      const large = i32x4.bitmask(f32x4.gt(f32x4.abs(a), threshold)) | (i32x4.bitmask(f32x4.gt(f32x4.abs(b), threshold)) << 4)
      if (bits == 2) store<u8>(q + byte, large, 9)
    }
  }
}

/** Adds the values of the blocks at `q` to the floats at `x`, up to the end of the last block. */
export function addBlocks(x: usize, q: usize, count: i32, bits: i32): void {
  const lanes = i32x4(1, 2, 4, 8)
  for (; count > 0; count -= 64, q += 1 + 8 * bits) {
    const scale = scaleOf(load<u8>(q))
    const small = f32x4.splat(bits == 2 ? 0.5625 * scale : scale), large = f32x4.splat(1.875 * scale)
    let signs = load<u64>(q, 1), sizes: u64 = bits == 2 ? load<u64>(q, 9) : 0
    for (const end = x + 256; x < end; x += 16, signs >>= 4, sizes >>= 4) {
      const size = v128.bitselect(large, small, i32x4.eq(v128.and(i32x4.splat(<i32>sizes), lanes), lanes))
      const sign = i32x4.shl(i32x4.eq(v128.and(i32x4.splat(<i32>signs), lanes), lanes), 31)
      v128.store(x, f32x4.add(v128.load(x), v128.xor(size, sign)))
    }
  }
}
