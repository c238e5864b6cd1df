/**
 * Convolution with valid padding, computed directly on the image. There is no im2col copy, which for a 3x3 kernel would be nine times the
 * image. With im2col and gemm, MinAtar's forward pass took 1.36 times as long and its weight gradient 1.31 times. A whole MinAtar update of
 * 320 rows took 1.04 times as long, and a Nature CNN update 1.02.
 *
 * Each image is one row of floats in [height, width, channels] order, with a stride in bytes between images. Channels and filters are
 * padded to multiples of 8, except for an observation's channels.
 *
 * A "place" is one position of the kernel. `offsets` holds the byte offset of each place's upper left corner in the image, and is padded to
 * a multiple of 4 by repeating the last entry. So this code needs no image size or convolution stride. At a place, each of the `kernel`
 * rows is a contiguous run of `segment` = kernel width * channels floats, and the runs are `imageRow` bytes apart.
 *
 * W is packed like a dense layer's weights with depth = kernel * segment (see gemm.ts). The output is [places][filters].
 */
import { nativeConv } from '../native'
import { BEFORE, high, low, madd, splat, zero } from '../simd'
import { storeTile } from '../tile'

export function conv(
  x: usize,
  xStride: usize,
  w: usize,
  bias: usize,
  y: usize,
  yStride: usize,
  images: i32,
  places: i32,
  offsets: usize,
  kernel: i32,
  segment: i32,
  imageRow: usize,
  filters: i32,
  epilogue: i32,
): void {
  if (NATIVE) {
    nativeConv(x, xStride, w, bias, y, yStride, images, places, offsets, kernel, segment, imageRow, filters, epilogue)
    return
  }
  const panel = <usize>(kernel * segment) << 5
  for (let image = 0; image < images; image++, x += xStride, y += yStride) {
    let j = 0
    if (WIDE) {
      for (; j + 16 <= filters; j += 16) {
        const column = <usize>j << 2
        tiles(true, x, w + <usize>(j >> 3) * panel, panel, bias + column, y + column, places, offsets, kernel, segment, imageRow, filters, epilogue)
      }
    }
    for (; j < filters; j += 8) {
      const column = <usize>j << 2
      tiles(false, x, w + <usize>(j >> 3) * panel, panel, bias + column, y + column, places, offsets, kernel, segment, imageRow, filters, epilogue)
    }
  }
}

/** Computes one panel of filters for one image, or two panels with `wide` (see tile.ts). Processes four kernel positions at a time. */
// @ts-ignore: decorator
@inline
function tiles(
  wide: bool,
  x: usize,
  w: usize,
  panel: usize,
  bias: usize,
  y: usize,
  places: i32,
  offsets: usize,
  kernel: i32,
  segment: i32,
  imageRow: usize,
  filters: i32,
  epilogue: i32,
): void {
  w -= BEFORE
  bias -= BEFORE
  y -= BEFORE
  const run = <usize>segment << 2
  const skip = imageRow - run
  const place = <usize>filters << 2
  const last = y + <usize>(places - 1) * place
  for (let i = 0; i < places; i += 4) {
    const at = offsets + (<usize>i << 2)
    let a0 = x + load<u32>(at), a1 = x + load<u32>(at, 4), a2 = x + load<u32>(at, 8), a3 = x + load<u32>(at, 12)
    let c00 = zero(), c01 = c00, c10 = c00, c11 = c00, c20 = c00, c21 = c00, c30 = c00, c31 = c00
    let c02 = zero(), c03 = c02, c12 = c02, c13 = c02, c22 = c02, c23 = c02, c32 = c02, c33 = c02
    let p = w
    let q = w + panel
    for (let row = 0; row < kernel; row++) {
      const end = a0 + run
      do {
        const w0 = low(p)
        const w1 = high(p)
        const w2 = wide ? low(q) : w0
        const w3 = wide ? high(q) : w1
        let v = splat(a0)
        c00 = madd(v, w0, c00); c01 = madd(v, w1, c01)
        if (wide) { c02 = madd(v, w2, c02); c03 = madd(v, w3, c03) }
        v = splat(a1)
        c10 = madd(v, w0, c10); c11 = madd(v, w1, c11)
        if (wide) { c12 = madd(v, w2, c12); c13 = madd(v, w3, c13) }
        v = splat(a2)
        c20 = madd(v, w0, c20); c21 = madd(v, w1, c21)
        if (wide) { c22 = madd(v, w2, c22); c23 = madd(v, w3, c23) }
        v = splat(a3)
        c30 = madd(v, w0, c30); c31 = madd(v, w1, c31)
        if (wide) { c32 = madd(v, w2, c32); c33 = madd(v, w3, c33) }
        p += 32
        if (wide) q += 32
        a0 += 4
        a1 += 4
        a2 += 4
        a3 += 4
      } while (a0 < end)
      a0 += skip
      a1 += skip
      a2 += skip
      a3 += skip
    }
    // Padding places repeat the last place, so their results are stored at its address again.
    const y0 = y + <usize>i * place
    const y1 = min(y0 + place, last), y2 = min(y1 + place, last), y3 = min(y2 + place, last)
    storeTile(y0, y1, y2, y3, c00, c01, c10, c11, c20, c21, c30, c31, 0, bias, epilogue, 0, 0, 0, 0)
    if (wide) {
      storeTile(y0 + 32, y1 + 32, y2 + 32, y3 + 32, c02, c03, c12, c13, c22, c23, c32, c33, 0, bias + 32, epilogue, 0, 0, 0, 0)
    }
  }
}
