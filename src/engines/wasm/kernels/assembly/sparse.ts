/**
 * Dense-layer products that skip the zeros that ReLUs produce. These are half of a layer's outputs and gradients, and nine tenths after
 * MinAtar's convolution. A 64-bit mask marks the non-zero elements of the left matrix A, and each of them adds one row of the other matrix
 * to a strip of sums in registers.
 *
 * Each product counts its zeros, and falls back to the ordinary product (the dense tiles of tile.ts) if there are too few. That choice
 * depends only on the values and not on timings, although the native build needs more zeros before it skips them. The terms of a sum keep
 * their order, so unless the product adds to existing values, finite results have the same bits as the dense ones.
 *
 * `room` is per-thread scratch space: COPY_BYTES, then one bit per element of A with both dimensions rounded up to 64. If it is 0, the
 * dense tiles are used.
 */
import { NONE, finish } from './epilogue'
import { gemm } from './gemm'
import { isWorthCalling, nativeWeightGradient } from './native'
import { BEFORE, high, low, madd, put, splat, zero } from './simd'
import { weightGradient } from './weight-gradient'

/** The number of elements per mask. Columns are also processed in multiples of this, and the dense tiles handle the rest. */
const BLOCK: i32 = 64
/** The columns per strip, chosen so that their sums fill eight registers. */
const STRIP: i32 = WIDE ? 64 : 32
const STRIP_BYTES: usize = <usize>STRIP << 2
/** The size of a row-major copy of one block of W: half an L1 cache. Must equal SPARSE_COPY_BYTES in src/engines/plan/matrices.ts. */
const COPY_BYTES: usize = 16_384

// The cost model. Its unit is an eighth of the time that a dense tile takes for one element of A (2 ns for 64 columns in the wide build).
// The values reproduce the measured break-even points: sparse gemm wins if half of A is zero at depth 64, or 0.4 at depth 256, and the
// sparse weight gradient wins from 0.3. The native product stays faster until five sixths of A are zero.
const TILE_COST: i64 = NATIVE ? 3 : 8
/** The cost of a non-zero element. It loads a row of W for itself, whereas four elements of a dense tile share one load. */
const FACTOR_COST: i64 = 11
/** The cost of a non-zero element in the weight gradient. It is lower because the dense tiles are slower there. */
const GRADIENT_FACTOR_COST: i64 = 9
/** The cost of a mask: its sums are loaded and stored, and its loop's exit is mispredicted. */
const MASK_COST: i64 = 80
/** The cost of a row of C, whose epilogue needs a separate pass. */
const ROW_COST: i64 = 80
/** The cost of copying a row of W. */
const COPY_COST: i64 = 16
/**
 * The number of rows that are sampled to choose between sparse and dense; fewer rows always use dense. Scanning all rows would cost a layer
 * of 64 units 4 % when dense wins.
 */
const SAMPLE: i32 = 12

/** Like `gemm`, but skips the zeros of A if that is faster. */
export function sparseGemm(
  a: usize,
  aStride: usize,
  w: usize,
  panelRows: i32,
  bias: usize,
  c: usize,
  cStride: usize,
  rows: i32,
  depth: i32,
  columns: i32,
  accumulate: i32,
  epilogue: i32,
  aux: usize,
  room: usize,
): void {
  const masks = room + COPY_BYTES
  const panel = <usize>panelRows << 5
  const whole = columns & -BLOCK
  if (room && whole && rows >= SAMPLE && pays(a, aStride, rows, depth, masks)) {
    markRows(a, aStride, rows, depth, masks)
    for (let j = 0; j < whole; j += STRIP, w += panel * <usize>(STRIP >> 3)) {
      for (let k = 0; k < depth; k += BLOCK) {
        copyBlock(w + (<usize>k << 5), panel, min(BLOCK, depth - k), room)
        const marks = masks + <usize>((k >> 3) * rows)
        addProducts(marks, rows, a + (<usize>k << 2), aStride, 4, room, STRIP_BYTES, c + (<usize>j << 2), cStride, 32, k | accumulate)
      }
    }
    const done = <usize>whole << 2
    finishRows(c, cStride, rows, done, bias, epilogue, aux)
    if (bias) bias += done
    c += done
    aux += done
    columns -= whole
  }
  gemm(a, aStride, w, panelRows, bias, c, cStride, rows, depth, columns, accumulate, epilogue, aux)
}

/**
 * Like `weightGradient`, but skips zeros if that is faster, and clears dW first unless `accumulate` is set. A row of dW sums only over the
 * samples in which that input is non-zero.
 */
export function sparseWeightGradient(
  a: usize,
  aStride: usize,
  d: usize,
  dStride: usize,
  dw: usize,
  panelRows: i32,
  rows: i32,
  depth: i32,
  columns: i32,
  accumulate: i32,
  room: usize,
): void {
  const masks = room + COPY_BYTES
  const panel = <usize>panelRows << 5
  const whole = columns & -BLOCK
  const maySkip = room && whole && rows >= SAMPLE && (!NATIVE || pays(a, aStride, rows, depth, masks))
  const skips = maySkip && markColumns(a, aStride, rows, depth, masks) < TILE_COST * rows * depth
  if (NATIVE && !skips && isWorthCalling(rows, depth, columns)) {
    nativeWeightGradient(a, aStride, d, dStride, dw, panelRows, rows, depth, columns, accumulate)
    return
  }
  if (!accumulate) memory.fill(dw, 0, <usize>(panelRows * columns) << 2)
  if (skips) {
    for (let j = 0; j < whole; j += STRIP, d += STRIP_BYTES, dw += panel * <usize>(STRIP >> 3)) {
      for (let i: usize = 0; i < <usize>rows; i += BLOCK) {
        addProducts(masks + (i >> 3) * <usize>((depth + 3) & ~3), depth, a + i * aStride, 4, aStride, d + i * dStride, dStride, dw, 32, panel, 1)
      }
    }
    columns -= whole
  }
  weightGradient(a, aStride, d, dStride, dw, panelRows, rows, depth, columns)
}

/** Estimates from the first rows of A whether the sparse product is faster. */
function pays(a: usize, aStride: usize, rows: i32, depth: i32, masks: usize): bool {
  const row = markRows(a, aStride, SAMPLE, depth, masks) / SAMPLE + ROW_COST
  return row * rows + COPY_COST * depth < TILE_COST * rows * depth
}

/** Writes the non-zero masks of A as [blocks of columns][rows], and returns the cost of the sparse product. */
function markRows(a: usize, aStride: usize, rows: i32, depth: i32, masks: usize): i64 {
  let cost: i64 = 0
  for (let k = 0; k < depth; k += BLOCK) {
    const length = <u64>min(BLOCK, depth - k)
    let row = a + (<usize>k << 2)
    for (let i = 0; i < rows; i++, row += aStride, masks += 8) {
      let zeros: u64 = 0
      for (let bit: u64 = 0, p = row; bit < length; bit += 16, p += 64) {
        zeros |= <u64><u32>i8x16.bitmask(i8x16.narrow_i16x8_s(zeroLanes(p), zeroLanes(p + 32))) << bit
      }
      const mask = ~zeros & (<u64>-1 >> (64 - length))
      store<u64>(masks, mask)
      cost += FACTOR_COST * <i64>popcnt(mask) + MASK_COST
    }
  }
  return cost
}

/** Tests eight floats for zero, giving one 16-bit lane each. */
// @ts-ignore: decorator
@inline
function zeroLanes(p: usize): v128 {
  return i16x8.narrow_i32x4_s(f32x4.eq(v128.load(p), zero()), f32x4.eq(v128.load(p, 16), zero()))
}

/**
 * Writes the non-zero masks of A as [blocks of rows][columns rounded up to 4], and returns the cost of the sparse product. A's padding must
 * be 0.
 */
function markColumns(a: usize, aStride: usize, rows: i32, depth: i32, masks: usize): i64 {
  let cost: i64 = 0
  for (; rows > 0; rows -= BLOCK, a += aStride * BLOCK) {
    for (let p = a; p < a + (<usize>depth << 2); p += 16) {
      const lower = columnBits(p, aStride, min(32, rows))
      const upper = columnBits(p + (aStride << 5), aStride, min(32, rows - 32))
      v128.store(masks, v128.shuffle<u32>(lower, upper, 0, 4, 1, 5))
      v128.store(masks, v128.shuffle<u32>(lower, upper, 2, 6, 3, 7), 16)
      for (const end = masks + 32; masks < end; masks += 8) cost += GRADIENT_FACTOR_COST * popcnt(load<i64>(masks)) + MASK_COST
    }
  }
  return cost
}

/** The non-zero masks of four columns, with one bit for each of up to 32 rows. */
// @ts-ignore: decorator
@inline
function columnBits(a: usize, aStride: usize, rows: i32): v128 {
  let bits = zero()
  for (let p = a + <usize>rows * aStride; rows > 0; rows--) {
    p -= aStride
    bits = i32x4.sub(i32x4.add(bits, bits), f32x4.ne(v128.load(p), zero()))
  }
  return bits
}

/**
 * Copies `depth` rows of a strip's panels side by side. Read in place, each panel would need its own pointer, and the panels would collide
 * in the same cache sets.
 */
function copyBlock(w: usize, panel: usize, depth: i32, block: usize): void {
  for (let column: usize = 0; column < STRIP_BYTES; column += 32, w += panel) {
    let from = w - BEFORE
    let to = block + column - BEFORE
    const end = from + (<usize>depth << 5)
    do {
      put(to, low(from), high(from))
      from += 32
      to += STRIP_BYTES
    } while (from < end)
  }
}

/**
 * For each of `count` masks i and each set bit k, adds x[i, k] times row k of M to strip i of C. The strip starts from 0 unless `add` is
 * set. The `Next` arguments are strides in bytes between values of i, and the `Step` arguments between values of k. A strip's groups of
 * eight floats are `cPair` bytes apart.
 */
function addProducts(
  masks: usize,
  count: i32,
  x: usize,
  xNext: usize,
  xStep: usize,
  m: usize,
  mStep: usize,
  c: usize,
  cNext: usize,
  cPair: usize,
  add: i32,
): void {
  m -= BEFORE
  c -= BEFORE
  for (const end = masks + (<usize>count << 3); masks < end; masks += 8, x += xNext, c += cNext) {
    let mask = load<u64>(masks)
    if (add && mask == 0) continue
    const c1 = c + cPair, c2 = c1 + cPair, c3 = c2 + cPair, c4 = c3 + cPair, c5 = c4 + cPair, c6 = c5 + cPair, c7 = c6 + cPair
    let s0 = zero(), t0 = s0, s1 = s0, t1 = s0, s2 = s0, t2 = s0, s3 = s0, t3 = s0
    let s4 = s0, t4 = s0, s5 = s0, t5 = s0, s6 = s0, t6 = s0, s7 = s0, t7 = s0
    if (add) {
      s0 = low(c); t0 = high(c); s1 = low(c1); t1 = high(c1); s2 = low(c2); t2 = high(c2); s3 = low(c3); t3 = high(c3)
      if (WIDE) { s4 = low(c4); t4 = high(c4); s5 = low(c5); t5 = high(c5); s6 = low(c6); t6 = high(c6); s7 = low(c7); t7 = high(c7) }
    }
    if (mask != 0) do {
      const k = <usize>ctz(mask)
      mask &= mask - 1
      const v = splat(x + k * xStep)
      const p = m + k * mStep
      s0 = madd(v, v128.load(p, 16), s0); t0 = madd(v, v128.load(p, 32), t0)
      s1 = madd(v, v128.load(p, 48), s1); t1 = madd(v, v128.load(p, 64), t1)
      // This condition is never true. The branch stops V8 from loading the whole row before multiplying, which spills registers and takes
      // 1.6 times as long.
      if (p == 0) {
        put(c, s0, t0)
        put(c1, s1, t1)
        unreachable()
      }
      s2 = madd(v, v128.load(p, 80), s2); t2 = madd(v, v128.load(p, 96), t2)
      s3 = madd(v, v128.load(p, 112), s3); t3 = madd(v, v128.load(p, 128), t3)
      if (WIDE) {
        s4 = madd(v, v128.load(p, 144), s4); t4 = madd(v, v128.load(p, 160), t4)
        s5 = madd(v, v128.load(p, 176), s5); t5 = madd(v, v128.load(p, 192), t5)
        s6 = madd(v, v128.load(p, 208), s6); t6 = madd(v, v128.load(p, 224), t6)
        s7 = madd(v, v128.load(p, 240), s7); t7 = madd(v, v128.load(p, 256), t7)
      }
    } while (mask != 0)
    put(c, s0, t0); put(c1, s1, t1); put(c2, s2, t2); put(c3, s3, t3)
    if (WIDE) { put(c4, s4, t4); put(c5, s5, t5); put(c6, s6, t6); put(c7, s7, t7) }
  }
}

/** Adds the biases and applies the epilogue to the first `bytes` bytes of each row. */
function finishRows(c: usize, cStride: usize, rows: i32, bytes: usize, bias: usize, epilogue: i32, aux: usize): void {
  c -= BEFORE
  aux -= BEFORE
  for (let i = 0; i < rows; i++, c += cStride, aux += cStride) {
    for (let at: usize = 0; at < bytes; at += 32) {
      let s = low(c + at), t = high(c + at)
      if (bias) {
        s = f32x4.add(s, low(bias - BEFORE + at))
        t = f32x4.add(t, high(bias - BEFORE + at))
      }
      if (epilogue == NONE) put(c + at, s, t)
      else finish(c + at, s, t, epilogue, aux + at)
    }
  }
}
