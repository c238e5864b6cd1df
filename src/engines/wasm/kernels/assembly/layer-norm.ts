/**
 * Layer normalisation of each of a row's `groups` groups of `width` floats: y = gain (x - mean) / sqrt(variance + epsilon) + bias, with the
 * population variance. [Ba et al. 2016, arXiv 1607.06450] Groups start `run` floats apart in x and `padded` floats apart in y. Strides are
 * in bytes. `statistics` saves (mean, 1 / standard deviation) per group for the backward pass.
 *
 * `slopes` is 0, or the input of a SiLU whose output is x, in rows of one group. Both passes then include that SiLU (activations.ts).
 *
 * Four floats are processed at a time, and the remainder one by one. A scalar version takes 3.3 to 3.8 times as long forward and 3.8 to 4.0
 * backward (widths 64 and 256). With a norm after both layers, it makes an update of 320 rows of MLP 4-64-64 take 1.7 times as long, and
 * one of 256 rows of 17-256-256 1.25 times. "MLP 4-64-64" is a network with 4 inputs and two hidden layers of 64 units, and likewise
 * "17-256-256".
 */
import { SILU, activate } from './activations'
import { Kernel, call, isNativePass } from './native'
import { madd, sum4, zero } from './simd'

export function layerNorm(
  x: usize,
  xStride: usize,
  y: usize,
  yStride: usize,
  gain: usize,
  bias: usize,
  statistics: usize,
  rows: i32,
  groups: i32,
  width: i32,
  run: i32,
  padded: i32,
  epsilon: f32,
  slopes: usize,
): void {
  if (NATIVE && groups == 1 && xStride == yStride && isNativePass(rows, width)) {
    call(Kernel.NORM, x, y, xStride, rows, width, gain, bias, statistics, slopes)
    return
  }
  if (slopes) activate(slopes, x, xStride, rows, run, SILU)
  const whole = <usize>(width & ~3) << 2
  const end = <usize>width << 2
  const xStep = <usize>run << 2
  const step = <usize>padded << 2
  const inverse = <f32>1 / <f32>width
  for (let i = 0; i < rows; i++, x += xStride, y += yStride) {
    for (let g = 0; g < groups; g++, statistics += 8) {
      const a = x + <usize>g * xStep
      const b = y + <usize>g * step
      let c: usize = 0
      let lanes = zero()
      for (; c < whole; c += 16) lanes = f32x4.add(lanes, v128.load(a + c))
      let sum = sum4(lanes)
      for (; c < end; c += 4) sum += load<f32>(a + c)
      const mean = sum * inverse
      const means = f32x4.splat(mean)
      lanes = zero()
      for (c = 0; c < whole; c += 16) {
        const v = f32x4.sub(v128.load(a + c), means)
        lanes = madd(v, v, lanes)
      }
      sum = sum4(lanes)
      for (; c < end; c += 4) {
        const v = load<f32>(a + c) - mean
        sum += v * v
      }
      const rate = <f32>1 / sqrt<f32>(sum * inverse + epsilon)
      const rates = f32x4.splat(rate)
      store<f32>(statistics, mean)
      store<f32>(statistics, rate, 4)
      for (c = 0; c < whole; c += 16) {
        const v = f32x4.mul(f32x4.sub(v128.load(a + c), means), rates)
        v128.store(b + c, madd(v, v128.load(gain + c), v128.load(bias + c)))
      }
      for (; c < end; c += 4) store<f32>(b + c, (load<f32>(a + c) - mean) * rate * load<f32>(gain + c) + load<f32>(bias + c))
    }
  }
}

/**
 * The backward pass. With rate = 1 / standard deviation, h = (x - mean) rate and e = gain d: dx = rate (e - mean(e) - h mean(e h)), dgain =
 * sum d h, dbias = sum d. `accumulate` adds to the existing dgain and dbias, and `add` to the existing dx.
 */
export function layerNormGradient(
  x: usize,
  xStride: usize,
  d: usize,
  dStride: usize,
  dx: usize,
  dxStride: usize,
  gain: usize,
  dGain: usize,
  dBias: usize,
  statistics: usize,
  rows: i32,
  groups: i32,
  width: i32,
  run: i32,
  padded: i32,
  accumulate: i32,
  add: i32,
  slopes: usize,
): void {
  const end = <usize>width << 2
  const xStep = <usize>run << 2
  const step = <usize>padded << 2
  const inverse = <f32>1 / <f32>width
  if (!accumulate) {
    memory.fill(dGain, 0, end)
    memory.fill(dBias, 0, end)
  }
  if (NATIVE && groups == 1 && dx && !add && xStride == dStride && isNativePass(rows, width)) {
    call(Kernel.NORM_GRADIENT, x, d, xStride, rows, width, gain, dBias, statistics, slopes, dx, dGain)
    return
  }
  const whole = <usize>(width & ~3) << 2
  const toSlopes = slopes - x
  for (let i = 0; i < rows; i++, x += xStride, d += dStride, dx += dxStride) {
    for (let g = 0; g < groups; g++, statistics += 8) {
      const a = x + <usize>g * xStep
      const b = d + <usize>g * step
      const mean = load<f32>(statistics)
      const rate = load<f32>(statistics, 4)
      const means = f32x4.splat(mean)
      const rates = f32x4.splat(rate)
      let sums = zero()
      let products = zero()
      let c: usize = 0
      for (; c < whole; c += 16) {
        const dy = v128.load(b + c)
        const h = f32x4.mul(f32x4.sub(v128.load(a + c), means), rates)
        const e = f32x4.mul(dy, v128.load(gain + c))
        sums = f32x4.add(sums, e)
        products = madd(e, h, products)
        v128.store(dGain + c, madd(dy, h, v128.load(dGain + c)))
        v128.store(dBias + c, f32x4.add(dy, v128.load(dBias + c)))
      }
      let sum = sum4(sums)
      let product = sum4(products)
      for (; c < end; c += 4) {
        const dy = load<f32>(b + c)
        const h = (load<f32>(a + c) - mean) * rate
        const e = dy * load<f32>(gain + c)
        sum += e
        product += e * h
        store<f32>(dGain + c, load<f32>(dGain + c) + dy * h)
        store<f32>(dBias + c, load<f32>(dBias + c) + dy)
      }
      if (!dx) continue
      sum *= inverse
      product *= inverse
      const to = dx + <usize>g * step
      const meanE = f32x4.splat(sum)
      const meanEh = f32x4.splat(product)
      for (c = 0; c < whole; c += 16) {
        const h = f32x4.mul(f32x4.sub(v128.load(a + c), means), rates)
        const e = f32x4.mul(v128.load(b + c), v128.load(gain + c))
        let v = f32x4.mul(rates, f32x4.sub(f32x4.sub(e, meanE), f32x4.mul(h, meanEh)))
        if (add) v = f32x4.add(v, v128.load(to + c))
        if (slopes) v = f32x4.mul(v, v128.load(a + toSlopes + c))
        v128.store(to + c, v)
      }
      for (; c < end; c += 4) {
        const h = (load<f32>(a + c) - mean) * rate
        let v = rate * (load<f32>(b + c) * load<f32>(gain + c) - sum - h * product)
        if (add) v += load<f32>(to + c)
        if (slopes) v *= load<f32>(a + toSlopes + c)
        store<f32>(to + c, v)
      }
    }
  }
}
