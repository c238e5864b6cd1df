/** The per-sample loops of learn/maths/losses.ts and returns.ts. Sums use double precision. */

/**
 * Returns the mean squared error of the values, and overwrites `values` with their gradient: `scale` times the error, or 0 where clipping
 * applies. If `oldValues` is 0, nothing is clipped.
 */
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
