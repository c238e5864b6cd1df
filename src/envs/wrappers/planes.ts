/** Transposes channels-first images to channels-last, for the wrappers and for trained policies. */

/** A channels-first image within a flat row: `size` values starting at index `from`. */
export interface Planes {
  readonly from: number
  readonly size: number
  readonly channels: number
}

/** Copies the channels-first image in `source` to the same position in `target`, and transposes it to channels-last. */
export function interleave({ from, size, channels }: Planes, source: ArrayLike<number>, target: Float32Array | number[]): void {
  const cells = size / channels
  for (let c = 0; c < channels; c++) for (let i = 0; i < cells; i++) target[from + i * channels + c] = source[from + c * cells + i]!
}

/** A copy of `values` in which the image that `planes` locates is transposed to channels-last. */
export function interleaved(planes: Planes | null, values: Float32Array): Float32Array {
  const copy = values.slice()
  if (planes !== null) interleave(planes, values, copy)
  return copy
}
