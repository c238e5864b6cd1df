/**
 * The diagonal Gaussian head, with `mean` and `actions` [rows, width] and `logStd` [width]. The code is scalar and goes column by column,
 * because a column has one standard deviation. That costs a few nanoseconds per value, against microseconds per row for the network.
 */
import { exp4 } from '../maths'

const HALF_LOG_TWO_PI: f32 = 0.9189385332046727

function exp(x: f32): f32 {
  return f32x4.extract_lane(exp4(f32x4.splat(x)), 0)
}

/** Turns the standard normal samples in `actions` into actions, in place. */
export function gaussianActions(mean: usize, logStd: usize, actions: usize, rows: i32, width: i32): void {
  const stride = <usize>width << 2
  for (let k: usize = 0; k < stride; k += 4) {
    const deviation = exp(load<f32>(logStd + k))
    for (let at = k; at < <usize>rows * stride; at += stride) store<f32>(actions + at, load<f32>(mean + at) + deviation * load<f32>(actions + at))
  }
}

export function gaussianLogProbs(mean: usize, logStd: usize, actions: usize, logProbs: usize, rows: i32, width: i32): void {
  const stride = <usize>width << 2
  for (let k: usize = 0; k < stride; k += 4) {
    const own = load<f32>(logStd + k)
    const inverse = exp(-own)
    for (let at = k, to = logProbs; at < <usize>rows * stride; at += stride, to += 4) {
      const z = (load<f32>(actions + at) - load<f32>(mean + at)) * inverse
      store<f32>(to, (k ? load<f32>(to) : 0) - (0.5 * z * z + own + HALF_LOG_TWO_PI))
    }
  }
}

/** Overwrites `mean` and `logStd` with their gradients. */
export function gaussianGradient(mean: usize, logStd: usize, actions: usize, dLogProbs: usize, dEntropy: f64, rows: i32, width: i32): void {
  const stride = <usize>width << 2
  for (let k: usize = 0; k < stride; k += 4) {
    const inverse = exp(-load<f32>(logStd + k))
    let sum = <f64>rows * dEntropy
    for (let at = k, from = dLogProbs; at < <usize>rows * stride; at += stride, from += 4) {
      const z = (load<f32>(actions + at) - load<f32>(mean + at)) * inverse
      const dLogProb = load<f32>(from)
      store<f32>(mean + at, dLogProb * z * inverse)
      sum += dLogProb * (z * z - 1)
    }
    store<f32>(logStd + k, <f32>sum)
  }
}
