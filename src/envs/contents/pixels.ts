/**
 * Measures a part of the observation as if it were an image: how alike its neighbouring values are, whether it holds stacked frames, and
 * where the values of each channel lie. learn/defaults/images.ts decides from that whether the part is an image. The result depends on a
 * fixed number of observations, and never on time.
 */
import { product } from '../../util/shapes.ts'
import type { Pixels } from '../contract/content-types.ts'
import { HOLE } from '../contract/limits.ts'
import { imageShape } from '../contract/spans.ts'
import { type Channel, measureChannel, scalesOf } from './channels.ts'

/** The number of observations that are measured. Even a slow environment plays these. */
export const MEASURED_OBSERVATIONS = 16

/** Fewer observations are measured if they would have more values than this in all, which take 32 MB. */
const MOST_VALUES = 8_388_608

/** A camera's frame has at most this many channels, as RGBA and RGB-D have. */
export const FRAME_CHANNELS_MAX = 4

/** The smallest side on which a 3 x 3 kernel can move, and the most channels of an image with all its stacked frames. */
const LEAST_SIDE = 4
const MOST_CHANNELS = 64

/** Noise below this share of another channel's contrast is a sensor's, and says nothing about the things that move. */
const FAINT_NOISE = 0.1

/** An array read as [planes, height, width, the rest]. `channels` counts the planes and the rest together. */
export interface ImageAxes {
  readonly planes: number
  readonly height: number
  readonly width: number
  readonly channels: number
}

/** The axes of an image with the shape `axes`, or null if no image has that shape. */
export function imageAxes(axes: readonly number[], isChannelsLast = false): ImageAxes | null {
  const sides = axes.slice(1).map((length, i) => Math.min(length, axes[i]!))
  const first = axes.length > 3 ? sides.lastIndexOf(Math.max(...sides)) : Number(!isChannelsLast && imageShape(axes).turned)
  const [height = 0, width = 0] = axes.slice(first)
  const channels = product(axes) / (height * width)
  if (Math.min(height, width) < LEAST_SIDE || channels > MOST_CHANNELS) return null
  return { planes: product(axes.slice(0, first)), height, width, channels }
}

export class PixelWatch {
  readonly #axes: ImageAxes
  readonly #range: number
  /** The measured observations, each as [channels, height, width]. */
  readonly #seen: Float32Array[] = []
  /** The indices of the observations that continue the episode of the one before. */
  readonly #continuing: number[] = []

  /** `range` is the width of the declared bounds. */
  constructor(axes: ImageAxes, range: number) {
    this.#axes = axes
    this.#range = range
  }

  add(values: Float32Array, continues: boolean): void {
    const count = this.#seen.length
    if (count === MEASURED_OBSERVATIONS || (count + 1) * values.length > MOST_VALUES) return
    const { planes, height, width, channels } = this.#axes
    const [cells, depth] = [height * width, channels / planes]
    const byChannel = new Float32Array(values.length)
    for (let channel = 0, to = 0; channel < channels; channel++) {
      const start = Math.floor(channel / depth) * cells * depth + (channel % depth)
      for (let at = start; at < start + cells * depth; at += depth) byChannel[to++] = values[at] === HOLE ? 0 : values[at]!
    }
    if (continues) this.#continuing.push(count)
    this.#seen.push(byChannel)
  }

  get pixels(): Pixels {
    const { height, width, channels } = this.#axes
    const { depth, newest } = this.#stacking()
    const measured = Array.from({ length: depth }, (_, channel): Channel => {
      const frames = this.#seen.map((_, at) => this.#plane(at, newest + channel))
      return measureChannel(frames, height, width)
    })
    const isSingle = this.#seen.length === 1
    const faint = FAINT_NOISE * Math.max(...measured.map(({ contrast }) => contrast))
    const noticeable = measured.filter(({ showsSomething, contrast }) => showsSomething || contrast >= faint)
    const moving = noticeable.flatMap(
      ({ movingLikeness, likeness, contrast }) => movingLikeness ?? (isSingle && contrast > 0 ? likeness : []),
    )
    return {
      frames: channels / depth,
      ...scalesOf(measured, this.#range),
      likeness: Math.max(...measured.map(({ likeness }) => likeness)),
      movingLikeness: moving.length === 0 ? 0 : Math.min(...moving),
      isPlain: measured.every(({ isPlain }) => isPlain),
      isBinary: measured.every(({ isBinary }) => isBinary),
      hasMarks: measured.some(({ hasMarks }) => hasMarks),
      isWhole: measured.every(({ isWhole }) => isWhole),
    }
  }

  /** `count` channels of the observation `at`. */
  #plane(at: number, channel: number, count = 1): Float32Array {
    const cells = this.#axes.height * this.#axes.width
    return this.#seen[at]!.subarray(channel * cells, (channel + count) * cells)
  }

  /** The channels of one frame, and the first channel of the newest frame. Stacked frames move on by one place in each step. */
  #stacking(): { readonly depth: number; readonly newest: number } {
    const { channels } = this.#axes
    const changed = this.#continuing.filter((at) => !areEqual(this.#seen[at]!, this.#seen[at - 1]!))
    for (let depth = 1; depth <= FRAME_CHANNELS_MAX && depth < channels; depth++) {
      if (channels % depth !== 0) continue
      const older = channels - depth
      if (changed.length === 0) {
        // An episode begins with its first frame repeated, or after frames of zeros. Three equal channels are more likely grey colour.
        const repeats = areEqual(this.#plane(0, 0, older), this.#plane(0, depth, older))
        const isFirstStack = repeats || this.#plane(0, 0, older).every((value) => value === 0)
        if (isFirstStack && channels >= FRAME_CHANNELS_MAX) return { depth, newest: older }
        continue
      }
      const shifts = (to: number, from: number) =>
        changed.every((at) => areEqual(this.#plane(at, to, older), this.#plane(at - 1, from, older)))
      if (shifts(0, depth)) return { depth, newest: older }
      if (shifts(depth, 0)) return { depth, newest: 0 }
    }
    return { depth: channels, newest: 0 }
  }
}

function areEqual(one: Float32Array, other: Float32Array): boolean {
  return one.every((value, i) => value === other[i])
}
