/**
 * Sampling from a tanh-squashed Gaussian, a = tanh(u) with u = mean + std noise, and its backward pass. All arrays except `logProbs` are
 * [rows, width]. With e = exp(-2 |u|), |a| = (1 - e) / (1 + e) and 1 - a^2 = 4 e / (1 + e)^2, which stays accurate when a rounds to 1. Log
 * standard deviations are clamped to [`least`, `most`].
 */
import { exp4, log4 } from '../maths'
import { madd, max4, min4 } from '../simd'

/** log(2 pi) / 2 + log 4 */
const LOG_DENSITY_OFFSET: f32 = 2.3052328943245633

/** Overwrites `mean` with the actions and fills `logProbs`. `logStd` is used as scratch. */
export function squashedSample(mean: usize, logStd: usize, noise: usize, logProbs: usize, rows: i32, width: i32, least: f32, most: f32): void {
  for (let at: usize = 0; at < <usize>(rows * width) << 2; at += 16) {
    const deviation = max4(min4(v128.load(logStd + at), f32x4.splat(most)), f32x4.splat(least))
    const z = v128.load(noise + at)
    const u = madd(exp4(deviation), z, v128.load(mean + at))
    const exponent = f32x4.mul(f32x4.abs(u), f32x4.splat(-2))
    const e = exp4(exponent)
    const sum = f32x4.add(f32x4.splat(1), e)
    const gaussian = madd(f32x4.mul(z, z), f32x4.splat(0.5), f32x4.add(deviation, f32x4.splat(LOG_DENSITY_OFFSET)))
    v128.store(mean + at, squashed(u, e))
    v128.store(logStd + at, f32x4.sub(f32x4.sub(log4(f32x4.mul(sum, sum)), exponent), gaussian))
  }
  for (let row = 0; row < rows; row++, logProbs += 4) {
    let sum: f64 = 0
    for (let k = 0; k < width; k++, logStd += 4) sum += load<f32>(logStd)
    store<f32>(logProbs, <f32>sum)
  }
}

/**
 * Overwrites `mean` and `logStd` with their gradients, using d(log p)/du = 2 a, du/d(logStd) = std noise, and the direct term d(log
 * p)/d(logStd) = -1.
 */
export function squashedGradient(mean: usize, logStd: usize, noise: usize, dActions: usize, dLogProb: f32, count: i32, least: f32, most: f32): void {
  for (let at: usize = 0; at < <usize>count << 2; at += 16) {
    const given = v128.load(logStd + at)
    const deviation = max4(min4(given, f32x4.splat(most)), f32x4.splat(least))
    const step = f32x4.mul(exp4(deviation), v128.load(noise + at))
    const u = f32x4.add(step, v128.load(mean + at))
    const e = exp4(f32x4.mul(f32x4.abs(u), f32x4.splat(-2)))
    const sum = f32x4.add(f32x4.splat(1), e)
    const byU = f32x4.div(f32x4.mul(e, f32x4.splat(4)), f32x4.mul(sum, sum))
    const slope = madd(v128.load(dActions + at), byU, f32x4.mul(squashed(u, e), f32x4.splat(2 * dLogProb)))
    v128.store(mean + at, slope)
    v128.store(logStd + at, v128.and(madd(slope, step, f32x4.splat(-dLogProb)), f32x4.eq(given, deviation)))
  }
}

// @ts-ignore: decorator
@inline
function squashed(u: v128, e: v128): v128 {
  const one = f32x4.splat(1)
  return v128.bitselect(u, f32x4.div(f32x4.sub(one, e), f32x4.add(one, e)), i32x4.splat(0x80000000))
}
