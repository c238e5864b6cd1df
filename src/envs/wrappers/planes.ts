/** Transposes channels-first images to channels-last, for the wrappers and for trained policies. */

/**
 * A channels-first image within a flat row: `size` values starting at index `from`. With `depth`, each of the `channels` has that many
 * values for a pixel, as a stack of colour frames [frames, height, width, 3] has.
 */
export interface Planes {
  readonly from: number
  readonly size: number
  readonly channels: number
  readonly depth?: number
}

/** Copies the channels-first image in `source` to the same position in `target`, and transposes it to channels-last. */
export function interleave({ from, size, channels, depth = 1 }: Planes, source: ArrayLike<number>, target: Float32Array | number[]): void {
  const [length, stride] = [size / channels, channels * depth]
  for (let c = 0; c < stride; c++) {
    let at = from + Math.floor(c / depth) * length + (c % depth)
    for (let to = from + c; to < from + size; to += stride, at += depth) target[to] = source[at]!
  }
}

/** A copy of `values` in which the image that `planes` locates is transposed to channels-last. */
export function interleaved(planes: Planes | null, values: Float32Array): Float32Array {
  const copy = values.slice()
  if (planes !== null) interleave(planes, values, copy)
  return copy
}
