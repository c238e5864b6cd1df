/**
 * Epilogues: operations applied to eight sums of a matrix product while they are still in registers. This saves a pass over the output,
 * which is 2 to 3 % of the time of MLP 4-64-64 (inference with ReLU, backward with tanh), and not measurable for 17-256-256 or MinAtar.
 * "MLP 4-64-64" is a network with 4 inputs and two hidden layers of 64 units, and likewise "17-256-256".
 */
import { one4 } from './maths'
import { high, low, max4, put, zero } from './simd'

export const NONE: i32 = 0
/** max(c, 0) */
export const RELU: i32 = 1
/** c (1 - h^2), the chain rule through h = tanh(x) */
export const TANH_SLOPE: i32 = 2
/** c where h > 0, else 0, the chain rule through h = relu(x) */
export const RELU_SLOPE: i32 = 3

/**
 * Applies the epilogue to eight sums and stores them at `c`. `h` points to the matching layer outputs. Both are pair pointers (see BEFORE
 * in simd.ts).
 */
// @ts-ignore: decorator
@inline
export function finish(c: usize, sum0: v128, sum1: v128, epilogue: i32, h: usize): void {
  if (epilogue == RELU) put(c, max4(sum0, zero()), max4(sum1, zero()))
  else if (epilogue == TANH_SLOPE) {
    const one = one4()
    const h0 = low(h)
    const h1 = high(h)
    put(c, f32x4.mul(sum0, f32x4.sub(one, f32x4.mul(h0, h0))), f32x4.mul(sum1, f32x4.sub(one, f32x4.mul(h1, h1))))
  } else put(c, v128.and(sum0, f32x4.gt(low(h), zero())), v128.and(sum1, f32x4.gt(high(h), zero())))
}
