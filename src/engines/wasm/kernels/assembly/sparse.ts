/**
 * The products of a dense layer without the zeros that ReLUs leave: half of a layer's outputs and of the gradients there, nine tenths behind MinAtar's
 * convolution. A mask says which of 64 factors are not 0, and each of those adds one row of the other matrix to a strip of sums in registers.
 *
 * Each product counts its zeros, and is left to the tiles where they are too few. That choice depends on the numbers alone, so it is the same in every
 * build. The terms of a sum keep their order: where nothing is added to, finite results have the bits of the tiles'.
 *
 * `room` is a thread's own: COPY_BYTES, then a bit for each element of A, whose rows and columns count in whole 64s. 0: few zeros are expected.
 */
import { NONE, finish } from './epilogue'
import { gemm } from './gemm'
import { isWorthCalling, nativeWeightGradient } from './native'
import { BEFORE, high, low, madd, put, splat, zero } from './simd'
import { weightGradient } from './weight-gradient'

/** Factors of a mask; and columns are taken in multiples of it, the rest by the tiles. */
const BLOCK: i32 = 64
/** Columns whose sums fill eight registers. */
const STRIP: i32 = WIDE ? 64 : 32
const STRIP_BYTES: usize = <usize>STRIP << 2
/** A block of W, row by row: half a first-level cache. SPARSE_COPY_BYTES of src/engines/wasm/matrices.ts. */
const COPY_BYTES: usize = 16_384

// Costs in eighths of what a tile takes for one element of A (2 ns for 64 columns in the wide build). They put the limit where it was measured:
// gemm gains where half of A is 0 at a depth of 64 and 0.4 at 256, the weights' gradient from 0.3.
// The native product is faster until five sixths are.
const TILE_COST: i64 = NATIVE ? 3 : 8
/** An element that is not 0 loads a row for itself, where a tile's four share one. */
const FACTOR_COST: i64 = 11
/** The same beside the slower tiles of the weights' gradient. */
const GRADIENT_FACTOR_COST: i64 = 9
/** A mask: its sums are loaded and stored, and the end of its loop is mispredicted. */
const MASK_COST: i64 = 80
/** A row of C: its epilogue is a pass of its own. */
const ROW_COST: i64 = 80
/** Copying a row of W. */
const COPY_COST: i64 = 16
/** Rows by which gemm chooses, and below which the tiles are taken unseen. Marking all costs a layer of 64 units 4 % where it does not pay. */
const SAMPLE: i32 = 12

/** As gemm. */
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

/** As weightGradient, from 0 unless `accumulate`: a row of dW is the sum of the rows of D whose samples have that input. */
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

/** Whether gemm is faster without the zeros of A, going by its first rows. */
function pays(a: usize, aStride: usize, rows: i32, depth: i32, masks: usize): bool {
  const row = markRows(a, aStride, SAMPLE, depth, masks) / SAMPLE + ROW_COST
  return row * rows + COPY_COST * depth < TILE_COST * rows * depth
}

/** Masks [blocks of columns][rows] of A; what its product costs. */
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

/** Of eight floats, a lane of 16 bits each. */
// @ts-ignore: decorator
@inline
function zeroLanes(p: usize): v128 {
  return i16x8.narrow_i32x4_s(f32x4.eq(v128.load(p), zero()), f32x4.eq(v128.load(p, 16), zero()))
}

/** Masks [blocks of rows][columns, up to a multiple of 4] of A, whose padding is 0; what its product costs. */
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

/** Of four columns, a bit for each of up to 32 rows. */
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

/** `depth` rows of a strip's panels, side by side. In place they would each need a pointer, and fall into the same sets of the cache. */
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
 * For each of `count` masks i and each of its bits k: strip i of C, from 0 unless `add`, += x[i, k] times row k of M. `Next` are bytes from one i to the next, `Step` from one
 * k to the next; the pairs of a strip lie `cPair` bytes apart.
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
      // Never true. V8 loads a whole row before it multiplies, runs out of registers and takes 1.6 times as long, unless these sums may be needed here.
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

/** Biases and the epilogue on the first `bytes` of each row. */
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
