/** Copies of the few floats that one step of some environments has. */

/** Floats up to which a loop is faster than `set`, which for shared memory is a call into V8's runtime. */
export const SHORT_COPY = 32

/** As `into.set(from, at)`, for arrays that do not overlap and where there is room. */
export function copy(from: Float32Array, into: Float32Array, at = 0): void {
  if (from.length > SHORT_COPY) into.set(from, at)
  else for (let i = 0; i < from.length; i++) into[at + i] = from[i]!
}
