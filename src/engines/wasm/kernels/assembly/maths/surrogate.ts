/**
 * PPO's clipped surrogate (learn/maths/losses.ts), for two samples at a time and without branches, which a processor could not predict.
 * It uses double precision and sums in the samples' order, so that deterministic runs of every release resume with identical results.
 */

/** Adding this number and subtracting it again rounds to an integer, which is then also in the low bits of the sum. */
const ROUND: f64 = 6755399441055744

/** Overwrites `logProbs` with their gradient. Writes three doubles to `sums`: the loss, the approximate KL and the number of clipped ratios. */
export function surrogate(logProbs: usize, oldLogProbs: usize, advantages: usize, epsilon: f64, count: i32, sums: usize): void {
  const one = f64x2.splat(1)
  let loss: f64 = 0, kl: f64 = 0, outside = 0
  // The arrays are padded with zeros, and a sample of zeros adds nothing to any sum.
  for (let at: usize = 0; at < <usize>count << 2; at += 8) {
    const logRatio = f64x2.sub(pair(logProbs + at), pair(oldLogProbs + at))
    const ratio = expOfPair(logRatio)
    const cost = f64x2.neg(pair(advantages + at))
    const plain = f64x2.mul(cost, ratio)
    const clipped = f64x2.mul(cost, f64x2.pmin(f64x2.pmax(ratio, f64x2.splat(1 - epsilon)), f64x2.splat(1 + epsilon)))
    const larger = f64x2.max(plain, clipped)
    const gradient = v128.and(f64x2.div(plain, f64x2.splat(<f64>count)), f64x2.ge(plain, clipped))
    v128.store64_lane(logProbs + at, f32x4.demote_f64x2_zero(gradient), 0)
    const moved = f64x2.sub(ratio, one)
    const divergence = f64x2.sub(moved, logRatio)
    loss = loss + f64x2.extract_lane(larger, 0) + f64x2.extract_lane(larger, 1)
    kl = kl + f64x2.extract_lane(divergence, 0) + f64x2.extract_lane(divergence, 1)
    outside += popcnt(i64x2.bitmask(f64x2.gt(f64x2.abs(moved), f64x2.splat(epsilon))))
  }
  store<f64>(sums, loss)
  store<f64>(sums, kl, 8)
  store<f64>(sums, <f64>outside, 16)
}

// @ts-ignore: decorator
@inline
function pair(at: usize): v128 {
  return f64x2.promote_low_f32x4(v128.load64_zero(at))
}

// @ts-ignore: decorator
@inline
function addTimes(constant: f64, a: v128, b: v128): v128 {
  return f64x2.add(f64x2.splat(constant), f64x2.mul(a, b))
}

/** `exp` of src/util/maths.ts for two doubles, with the same bits. */
// @ts-ignore: decorator
@inline
function expOfPair(x: v128): v128 {
  x = f64x2.pmin(f64x2.pmax(x, f64x2.splat(-746)), f64x2.splat(710))
  const shifted = addTimes(ROUND, x, f64x2.splat(Math.LOG2E))
  const n = f64x2.sub(shifted, f64x2.splat(ROUND))
  const high = f64x2.sub(x, f64x2.mul(n, f64x2.splat(0.6931471803691238)))
  const low = f64x2.mul(n, f64x2.splat(1.9082149292705877e-10))
  const r = f64x2.sub(high, low)
  const z = f64x2.mul(r, r)
  const tail = addTimes(6.613756321437934e-5, z, addTimes(-1.6533902205465252e-6, z, f64x2.splat(4.1381367970572385e-8)))
  const c = f64x2.sub(r, f64x2.mul(z, addTimes(0.16666666666666602, z, addTimes(-2.7777777777015593e-3, z, tail))))
  const quotient = f64x2.div(f64x2.mul(r, c), f64x2.sub(f64x2.splat(2), c))
  const value = f64x2.sub(f64x2.splat(1), f64x2.sub(f64x2.sub(low, quotient), high))
  // 2^n may not be a normal number, so it is applied in two halves, of which only the second rounds.
  const half = i32x4.shr_s(shifted, 1)
  return f64x2.mul(f64x2.mul(value, twoTo(half)), twoTo(i32x4.sub(shifted, half)))
}

/** Two to the power of the integer in the low 32 bits of each half. */
// @ts-ignore: decorator
@inline
function twoTo(n: v128): v128 {
  return i64x2.shl(i32x4.add(n, i32x4.splat(1023)), 52)
}
