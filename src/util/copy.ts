/** Fast copies of short float arrays, such as the observation of one environment step. */

/** The length up to which a loop is faster than `set`, which calls into V8's runtime for shared memory. */
export const SHORT_COPY = 32

/** Like `into.set(from, at)`. The arrays must not overlap, and `into` must have room. */
export function copy(from: Float32Array, into: Float32Array, at = 0): void {
  if (from.length > SHORT_COPY) into.set(from, at)
  else for (let i = 0; i < from.length; i++) into[at + i] = from[i]!
}
