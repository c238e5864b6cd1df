/** What learn/maths/losses.ts and returns.ts do for each sample of a minibatch. Sums run in double precision. */
import { exp4 } from '../maths'
import { max4, min4, sum4, sumWide, zero } from '../simd'

/**
 * Replaces `logProbs` by dL/d(log pi), writes the means of the approximate KL and of the clipped ratios to the two floats at `means`, and returns the
 * loss. The zeros behind the arrays' ends add nothing to any of them.
 */
export function clippedSurrogate(logProbs: usize, oldLogProbs: usize, advantages: usize, epsilon: f32, means: usize, count: i32): f64 {
  const one = f32x4.splat(1)
  const least = f32x4.splat(1 - epsilon)
  const most = f32x4.splat(1 + epsilon)
  let loss: f64 = 0
  let kl: f64 = 0
  let outside = zero()
  for (let at: usize = 0; at < <usize>count << 2; at += 16) {
    const logRatio = f32x4.sub(v128.load(logProbs + at), v128.load(oldLogProbs + at))
    const ratio = exp4(logRatio)
    const bounded = min4(max4(ratio, least), most)
    const cost = f32x4.neg(v128.load(advantages + at))
    const plain = f32x4.mul(cost, ratio)
    const clipped = f32x4.mul(cost, bounded)
    v128.store(logProbs + at, v128.and(f32x4.div(plain, f32x4.splat(<f32>count)), f32x4.ge(plain, clipped)))
    loss += sumWide(max4(plain, clipped))
    // Rounding may take it below 0.
    kl += sumWide(max4(f32x4.sub(f32x4.sub(ratio, one), logRatio), zero()))
    outside = f32x4.add(outside, v128.and(one, f32x4.ne(ratio, bounded)))
  }
  store<f32>(means, <f32>(kl / count))
  store<f32>(means, sum4(outside) / <f32>count, 4)
  return loss / count
}

/** Replaces `values` by `scale` times the errors that pull, and returns the mean squared error. `oldValues` 0: nothing is clipped. */
export function valueLoss(values: usize, oldValues: usize, returns: usize, epsilon: f64, scale: f64, count: i32): f64 {
  let sum: f64 = 0
  for (let at: usize = 0; at < <usize>count << 2; at += 4) {
    const value = <f64>load<f32>(values + at)
    const target = <f64>load<f32>(returns + at)
    let error = value - target
    let pull = scale * error
    if (oldValues) {
      const old = <f64>load<f32>(oldValues + at)
      const moved = value - old
      if (abs(moved) > epsilon) {
        const clipped = old + copysign(epsilon, moved) - target
        // Where the clipped branch is the larger, the loss is constant in the value.
        if (abs(clipped) > abs(error)) {
          error = clipped
          pull = 0
        }
      }
    }
    sum += error * error
    store<f32>(values + at, <f32>pull)
  }
  return sum / count
}

export function standardise(values: usize, count: i32): void {
  const end = values + (<usize>count << 2)
  let sum: f64 = 0
  for (let at = values; at < end; at += 4) sum += load<f32>(at)
  const mean = sum / count
  let squares: f64 = 0
  for (let at = values; at < end; at += 4) {
    const difference = load<f32>(at) - mean
    squares += difference * difference
  }
  const scale = 1 / (sqrt(squares / (count - 1)) + 1e-8)
  for (let at = values; at < end; at += 4) store<f32>(at, <f32>((load<f32>(at) - mean) * scale))
}
