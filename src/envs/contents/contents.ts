/**
 * Examines the first observations of the survey, which plays random steps before a run starts (envs/rehearsal). For each part of the
 * observation that has several axes, it finds properties that the part's shape and bounds do not reveal.
 */

import type { Contents } from '../contract/content-types.ts'
import { HOLE, PICTURE_SIDE_MIN } from '../contract/limits.ts'
import { axesOf, spansOf } from '../contract/spans.ts'
import type { BoxSpace, VectorBuffers } from '../contract/types.ts'
import { type ImageAxes, imageAxes, MEASURED_OBSERVATIONS, PixelWatch } from './pixels.ts'
import { RowWatch } from './rows.ts'

/** The number of observations examined. It is fixed so that the result does not depend on the machine's speed. */
export const WATCHED_OBSERVATIONS = 64
const FEW_VALUES = 16

/**
 * Consecutive frames count as related if their autocorrelation is at least this. Independent frames have an autocorrelation of 0, with a
 * standard error of 1/8 over WATCHED_OBSERVATIONS.
 */
const RELATED_FROM = 0.35
/** The fewest pairs of consecutive frames from which a correlation is meaningful. */
const LEAST_PAIRS = 16

/** An image is also followed in this many blocks along each side, in which the noise of single pixels averages out. */
const BLOCKS = 4

/** Collects the `Contents` of each observation part from the first environment of a vector environment. */
export class ContentsWatch {
  readonly #parts
  #seen = 0

  constructor(space: BoxSpace) {
    this.#parts = spansOf(space).map((span, i) => {
      const axes = axesOf(space, i)
      const rowWatch = axes.length === 2 && span.kind === 'vector' && !span.rows?.isSequence ? new RowWatch(span.size, axes[1]!) : null
      if (axes.length < 2) return null
      const image = span.rows?.isSequence ? null : imageAxes(axes, span.kind === 'picture')
      const pixelWatch = image && new PixelWatch(image, space.high[span.from]! - space.low[span.from]!)
      return { ...span, values: new Set<number>(), largest: 0, hasHoles: false, series: [] as Series[], rowWatch, image, pixelWatch }
    })
  }

  get wantsMore(): boolean {
    return this.#seen < WATCHED_OBSERVATIONS && this.#parts.some((part) => part !== null)
  }

  /** Whether an image's scale would still change with further observations. These must be played however long they take. */
  get needsMore(): boolean {
    const mayBeImage = ({ height, width }: ImageAxes) => Math.min(height, width) >= PICTURE_SIDE_MIN
    return (
      this.#seen < MEASURED_OBSERVATIONS && this.#parts.some((part) => part?.image && (part.kind === 'picture' || mayBeImage(part.image)))
    )
  }

  /** One entry per observation part; null for a one-dimensional part. */
  get contents(): readonly (Contents | null)[] {
    return this.#parts.map((part) => {
      if (part === null) return null
      const varying = part.series.filter((series) => series.varies)
      const pixels = this.#seen > 0 ? part.pixelWatch?.pixels : undefined
      // Marks that flicker are so large that they hide whatever else the frames have in common.
      const hasUnrelatedFrames = !this.wantsMore && !pixels?.hasMarks && varying.length > 0 && varying.every((series) => series.isUnrelated)
      return {
        ...{ hasFewValues: part.values.size <= FEW_VALUES, largest: part.largest, hasUnrelatedFrames, ...part.rowWatch?.findings },
        ...(pixels && { pixels }),
        ...(part.hasHoles && { hasHoles: true }),
      }
    })
  }

  /** Examines the result of a reset or a step. */
  hear({ observations, terminated, truncated }: Pick<VectorBuffers, 'observations' | 'terminated' | 'truncated'>): void {
    if (!this.wantsMore) return
    const continues = this.#seen++ > 0 && (terminated[0]! | truncated[0]!) === 0
    for (const part of this.#parts.filter((each) => each !== null)) {
      const frame = observations.subarray(part.from, part.from + part.size)
      for (const value of frame) {
        if (part.values.size <= FEW_VALUES) part.values.add(value)
        part.largest = Math.max(part.largest, Math.abs(value))
      }
      part.hasHoles ||= frame.includes(HOLE)
      part.pixelWatch?.add(frame, continues)
      part.rowWatch?.add(frame, continues)
      if (part.image === null) continue
      // A small, fast object covers entirely different pixels in consecutive frames, but is still nearby. So the image's first moments,
      // which follow the object's position, are tracked too.
      for (const [i, values] of [frame, ...summaries(frame, part.image)].entries()) {
        part.series[i] ??= new Series(values.length)
        part.series[i].add(values, continues)
      }
    }
  }
}

/**
 * The image's first moments, which are the brightness-weighted offsets below the centre and to the right of it, and the mean of each
 * block. Those means leave out zeros, which may be holes.
 */
function summaries(frame: Float32Array, { planes, height, width, channels }: ImageAxes): readonly ArrayLike<number>[] {
  const [sums, counts] = [new Float64Array(BLOCKS * BLOCKS), new Float64Array(BLOCKS * BLOCKS)]
  const depth = channels / planes
  let down = 0
  let right = 0
  let i = 0
  for (let line = 0; line < planes * height; line++) {
    const row = line % height
    for (let column = 0; column < width; column++) {
      const block = Math.floor((row * BLOCKS) / height) * BLOCKS + Math.floor((column * BLOCKS) / width)
      let pixel = 0
      for (const end = i + depth; i < end; i++) pixel += frame[i]!
      down += pixel * (row - (height - 1) / 2)
      right += pixel * (column - (width - 1) / 2)
      sums[block]! += pixel
      if (Math.abs(pixel) > HOLE) counts[block]!++
    }
  }
  return [[down], [right], sums.map((sum, block) => sum / Math.max(1, counts[block]!))]
}

/** The autocorrelation of vectors, from their successive differences and their variance [von Neumann 1941]. */
class Series {
  readonly #mean: Float64Array
  readonly #last: Float64Array
  #count = 0
  #pairs = 0
  #squaredDeviations = 0
  #squaredSteps = 0

  constructor(size: number) {
    this.#mean = new Float64Array(size)
    this.#last = new Float64Array(size)
  }

  get varies(): boolean {
    return this.#squaredDeviations > 0
  }

  get isUnrelated(): boolean {
    // Too few pairs prove nothing. But with no pair at all, episodes last one step, so no frame has an earlier one to be related to.
    if (this.#pairs < LEAST_PAIRS) return this.#pairs === 0
    const variance = this.#squaredDeviations / (this.#count - 1)
    return 1 - this.#squaredSteps / this.#pairs / (2 * variance) < RELATED_FROM
  }

  add(values: ArrayLike<number>, continues: boolean): void {
    this.#count++
    if (continues) this.#pairs++
    for (let i = 0; i < values.length; i++) {
      const deviation = values[i]! - this.#mean[i]!
      const step = values[i]! - this.#last[i]!
      this.#mean[i]! += deviation / this.#count
      this.#squaredDeviations += deviation * (values[i]! - this.#mean[i]!)
      if (continues) this.#squaredSteps += step * step
    }
    this.#last.set(values)
  }
}
