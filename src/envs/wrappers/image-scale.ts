/** The arithmetic of the wrapper `image`, which trained policies repeat. grapevine/_images.py and the ONNX export do the same. */
import { log } from '../../util/maths.ts'
import { HOLE, NUMBER_MAX } from '../contract/limits.ts'

/** A channels-last image of `size` values from index `from` of a flat row. Each list has one number for each channel. */
export interface ImageScale {
  readonly from: number
  readonly size: number
  readonly centres: readonly number[]
  readonly spreads: readonly number[]
  /** The raw value that replaces 0, HOLE and the values that are not finite. */
  readonly fills: readonly number[]
}

/**
 * Scaled values grow only logarithmically beyond this magnitude. A camera that was dark during the rehearsal then gives no huge inputs
 * later, and unlike with clipping, different values stay different.
 */
export const LINEAR_UP_TO = 8

/** Centres and scales the image in place, in the row that begins at index `row` of `values`. */
export function scaleImage({ from, size, centres, spreads, fills }: ImageScale, values: Float32Array, row = 0): void {
  const [stride, end] = [centres.length, row + from + size]
  for (let channel = 0; channel < stride; channel++) {
    const [centre, factor, fill] = [centres[channel]!, 1 / spreads[channel]!, fills[channel]!]
    const ofHole = scaledPixel(0, centre, factor, fill)
    for (let i = row + from + channel; i < end; i += stride) {
      i = scaleLinearly(values, i, end, stride, centre, factor, ofHole)
      if (i < end) values[i] = scaledPixel(values[i]!, centre, factor, fill)
    }
  }
}

/**
 * Scales every `stride`-th value up to the first that is far out or not finite, and returns that value's index. This loop runs for every
 * pixel of every step, and a call inside it, even one that is never made, would halve its speed.
 */
function scaleLinearly(
  values: Float32Array,
  start: number,
  end: number,
  stride: number,
  centre: number,
  factor: number,
  ofHole: number,
): number {
  const least = HOLE * HOLE
  const most = LINEAR_UP_TO * LINEAR_UP_TO
  let i = start
  for (; i < end; i += stride) {
    const raw = values[i]!
    const scaled = (raw - centre) * factor
    if (raw * raw <= least) values[i] = ofHole
    else if (scaled * scaled <= most) values[i] = scaled
    else break
  }
  return i
}

/** `factor` is 1 / spread. The result rises with `raw`, except where `fill` replaces it. */
export function scaledPixel(raw: number, centre: number, factor: number, fill: number): number {
  const magnitude = Math.abs(raw)
  const scaled = ((magnitude > HOLE && magnitude <= NUMBER_MAX ? raw : fill) - centre) * factor
  return Math.abs(scaled) <= LINEAR_UP_TO ? scaled : compressed(scaled)
}

function compressed(scaled: number): number {
  return Math.sign(scaled) * (LINEAR_UP_TO + log(1 + Math.abs(scaled) - LINEAR_UP_TO))
}
