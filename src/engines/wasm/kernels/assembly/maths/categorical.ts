/**
 * The categorical head: the log-softmax of rows of `classes` logits, log-probabilities, entropies, and their gradient.
 *
 * Four rows are processed at a time, one per lane. Rows are short and many, so this wastes no lane and needs no sums across lanes. On 320
 * rows of 2 to 18 classes, a scalar version takes 3 times as long. Vectorising along each row takes from 3 (2 classes) to 1.3 times (18
 * classes) as long, and for the gradient from 1.5 to 0.8 times.
 *
 * An action that is out of range is treated as the last class, so that no memory outside the arrays is touched.
 */
import { exp4, log4 } from '../maths'
import { madd, max4, zero } from '../simd'

/**
 * A logit more than 87 below the largest gets probability exactly 0. exp4 would return e^-87, which times a logit of minus infinity would
 * make the entropy non-finite.
 */
const FAR: f32 = -87

/** Four floats from four addresses. */
// @ts-ignore: decorator
@inline
function gather(p0: usize, p1: usize, p2: usize, p3: usize): v128 {
  return v128.load32_lane(p3, v128.load32_lane(p2, v128.load32_lane(p1, v128.load32_zero(p0), 1), 2), 3)
}

// @ts-ignore: decorator
@inline
function scatter(v: v128, p0: usize, p1: usize, p2: usize, p3: usize): void {
  v128.store32_lane(p0, v, 0)
  v128.store32_lane(p1, v, 1)
  v128.store32_lane(p2, v, 2)
  v128.store32_lane(p3, v, 3)
}

/**
 * For each row of `logits` [rows, classes], writes the log-softmax to `logPolicy`, the log-probability of its action (a 32-bit integer in
 * `actions`) to `logProbs`, and the entropy in nats to `entropies`.
 */
export function categorical(logits: usize, classes: i32, actions: usize, logPolicy: usize, logProbs: usize, entropies: usize, rows: i32): void {
  const width = <usize>classes << 2
  const last = rows - 1
  const far = f32x4.splat(FAR)
  for (let i = 0; i < rows; i += 4) {
    // Lanes past the last row repeat that row, which is then computed and written more than once.
    const r0 = <usize>i * width, r1 = <usize>min(i + 1, last) * width, r2 = <usize>min(i + 2, last) * width, r3 = <usize>min(i + 3, last) * width
    let most = gather(logits + r0, logits + r1, logits + r2, logits + r3)
    for (let j: usize = 4; j < width; j += 4) most = max4(most, gather(logits + r0 + j, logits + r1 + j, logits + r2 + j, logits + r3 + j))
    let sum = zero()
    let weighted = zero()
    for (let j: usize = 0; j < width; j += 4) {
      const above = f32x4.sub(gather(logits + r0 + j, logits + r1 + j, logits + r2 + j, logits + r3 + j), most)
      // Not written as "above > far", because a NaN must propagate.
      const near = v128.not(f32x4.lt(above, far))
      const weight = v128.and(exp4(above), near)
      sum = f32x4.add(sum, weight)
      weighted = f32x4.add(weighted, v128.and(f32x4.mul(weight, above), near))
    }
    const logSum = log4(sum)
    for (let j: usize = 0; j < width; j += 4) {
      const above = f32x4.sub(gather(logits + r0 + j, logits + r1 + j, logits + r2 + j, logits + r3 + j), most)
      scatter(f32x4.sub(above, logSum), logPolicy + r0 + j, logPolicy + r1 + j, logPolicy + r2 + j, logPolicy + r3 + j)
    }
    const entropy = f32x4.sub(logSum, f32x4.div(weighted, sum))
    for (let lane = i; lane < min(i + 4, rows); lane++) {
      const at = <usize>lane << 2
      store<f32>(logProbs + at, load<f32>(logPolicy + <usize>lane * width + (<usize>min<u32>(load<u32>(actions + at), classes - 1) << 2)))
    }
    const e = entropies + (<usize>i << 2)
    const e1 = <usize>min(i + 1, last) << 2, e2 = <usize>min(i + 2, last) << 2, e3 = <usize>min(i + 3, last) << 2
    scatter(entropy, e, entropies + e1, entropies + e2, entropies + e3)
  }
}

/**
 * dL/d(logits) from dL/d(log-probability of the action taken) [rows] and `dEntropy`, dL/d(entropy) of every row:
 * d(log p_a)/dz_j = [j = a] - p_j; dH/dz_j = -p_j (log p_j + H).
 */
export function categoricalGradient(
  logPolicy: usize,
  classes: i32,
  actions: usize,
  entropies: usize,
  dLogProbs: usize,
  dEntropy: f32,
  dLogits: usize,
  rows: i32,
): void {
  const width = <usize>classes << 2
  const last = rows - 1
  const rate = f32x4.splat(dEntropy)
  const far = f32x4.splat(FAR)
  for (let i = 0; i < rows; i += 4) {
    const i1 = <usize>min(i + 1, last), i2 = <usize>min(i + 2, last), i3 = <usize>min(i + 3, last)
    const r0 = <usize>i * width, r1 = i1 * width, r2 = i2 * width, r3 = i3 * width
    const at = <usize>i << 2
    const entropy = gather(entropies + at, entropies + (i1 << 2), entropies + (i2 << 2), entropies + (i3 << 2))
    const taken = gather(dLogProbs + at, dLogProbs + (i1 << 2), dLogProbs + (i2 << 2), dLogProbs + (i3 << 2))
    for (let j: usize = 0; j < width; j += 4) {
      const logP = gather(logPolicy + r0 + j, logPolicy + r1 + j, logPolicy + r2 + j, logPolicy + r3 + j)
      const near = v128.not(f32x4.lt(logP, far))
      const pull = madd(rate, f32x4.add(logP, entropy), taken)
      const d = v128.and(f32x4.neg(f32x4.mul(exp4(logP), pull)), near)
      scatter(d, dLogits + r0 + j, dLogits + r1 + j, dLogits + r2 + j, dLogits + r3 + j)
    }
    for (let lane = i; lane < min(i + 4, rows); lane++) {
      const action = min<u32>(load<u32>(actions + (<usize>lane << 2)), classes - 1)
      const target = dLogits + <usize>lane * width + (<usize>action << 2)
      store<f32>(target, load<f32>(target) + load<f32>(dLogProbs + (<usize>lane << 2)))
    }
  }
}
