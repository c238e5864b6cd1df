/**
 * Turns random bits into standard normal samples by the inverse CDF. Each sample uses exactly one 32-bit word, however many are drawn
 * together.
 */
import { log4 } from '../maths'
import { madd, splat, zero } from '../simd'

/**
 * The coefficients of two polynomials for erfinv(x) / x, interleaved and highest power first. With w = -ln(1 - x^2), the first is in w -
 * 2.5 for w < 5, and the second is in sqrt(w) - 3 otherwise. [Giles 2010, "Approximating the erfinv function"]
 */
const TERMS = memory.data<f32>([
  2.81022636e-8, -2.00214257e-4, 3.43273939e-7, 1.00950558e-4, -3.5233877e-6, 1.34934322e-3, -4.39150654e-6, -3.67342844e-3, 2.1858087e-4,
  5.73950773e-3, -1.25372503e-3, -7.6224613e-3, -4.17768164e-3, 9.43887047e-3, 0.246640727, 1.00167406, 1.50140941, 2.83297682,
])
const TERM_BYTES: usize = 72

/**
 * Replaces `count` random words by standard normal floats: sqrt(2) erfinv(x), with x one of the 2^24 odd multiples of 2^-24 between -1 and
 * 1. The largest possible result is 5.4.
 */
export function normals(words: usize, count: i32): void {
  const one = f32x4.splat(1)
  for (const end = words + (<usize>count << 2); words < end; words += 16) {
    const odd = v128.or(i32x4.shr_s(v128.load(words), 7), i32x4.splat(1))
    const x = f32x4.mul(f32x4.convert_i32x4_s(odd), f32x4.splat(1.0 / 16777216))
    const w = f32x4.neg(log4(f32x4.mul(f32x4.sub(one, x), f32x4.add(one, x))))
    const central = f32x4.lt(w, f32x4.splat(5))
    const t = v128.bitselect(f32x4.sub(w, f32x4.splat(2.5)), f32x4.sub(f32x4.sqrt(w), f32x4.splat(3)), central)
    let p = zero()
    for (let at = TERMS; at < TERMS + TERM_BYTES; at += 8) p = madd(p, t, v128.bitselect(splat(at), splat(at + 4), central))
    v128.store(words, f32x4.mul(f32x4.mul(p, x), f32x4.splat(<f32>Math.SQRT2)))
  }
}
