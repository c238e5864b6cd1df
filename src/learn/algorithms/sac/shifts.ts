/**
 * Random shifts of the camera images in SAC's batches, so that the encoder does not learn its replay buffer by heart. The frames of a stack
 * move together, and the pixels at the edges are repeated. [DrQ: Kostrikov et al. 2020, arXiv 2004.13649]
 */

import { isCamera, spansOf } from '../../../envs/contract/spans.ts'
import type { BoxSpace } from '../../../envs/contract/types.ts'
import type { SeededRandom } from '../../../util/random.ts'

/**
 * The share of the schedules in which images are shifted. Shifts blur where things are in the image, so the rest of the run learns from
 * the images as they are.
 */
export const SHIFTED_SHARE = 0.85

/** Shifts each camera image in `observations` [n, size of `space`] in place, by up to `share` of its height and of its width. */
export function shiftImages(observations: Float32Array, space: BoxSpace, share: number, random: SeededRandom): void {
  const draw = (side: number) => random.below(2 * Math.round(share * side) + 1) - Math.round(share * side)
  for (const [i, { from, size, shape }] of spansOf(space).entries()) {
    if (!isCamera(space.parts?.[i])) continue
    for (let at = from; at < observations.length; at += space.low.length)
      shift(observations.subarray(at, at + size), shape, draw(shape[0]!), draw(shape[1]!))
  }
}

/** Moves the content of `image` [height, width, channels] by that many pixels `down` and to the `right`. */
function shift(image: Float32Array, [height = 1, width = 1, channels = 1]: readonly number[], down: number, right: number): void {
  const line = width * channels
  const distance = down * line + right * channels
  image.copyWithin(Math.max(0, distance), Math.max(0, -distance))
  // The move has wrapped pixels around the left or right edge, and left rows at the top or bottom as they were. Both are filled from within.
  const [first, end] = [Math.max(0, down), height + Math.min(0, down)]
  for (let row = first * line; row < end * line; row += line) {
    for (let i = row + right * channels - 1; i >= row; i--) image[i] = image[i + channels]!
    for (let i = row + line + right * channels; i < row + line; i++) image[i] = image[i - channels]!
  }
  for (let y = 0; y < first; y++) image.copyWithin(y * line, first * line, (first + 1) * line)
  for (let y = end; y < height; y++) image.copyWithin(y * line, (end - 1) * line, end * line)
}
