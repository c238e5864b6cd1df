/** Pure functions that measure the channels of an image over a few frames (pixels.ts), and choose their scales. */
import { BYTE_MAX } from '../contract/limits.ts'
import { LINEAR_UP_TO } from '../wrappers/image-scale.ts'

type Frames = readonly Float32Array[]

export interface Channel {
  /** The background's value, or else the mean. */
  readonly centre: number
  /** The largest distance from `centre` within a frame, as a quarter of the frames reach it. */
  readonly contrast: number
  /** The value that should replace 0, which differs from 0 if zeros are pixels without a reading. */
  readonly fill: number
  /** False if the channel is constant or noise, so that its contrast says nothing about later frames. */
  readonly showsSomething: boolean
  /** As in `Pixels`. `movingLikeness` is null if the channel never changes. */
  readonly likeness: number
  readonly movingLikeness: number | null
  readonly isPlain: boolean
  readonly isBinary: boolean
  readonly isWhole: boolean
  readonly hasMarks?: true
  readonly low: number
  readonly high: number
}

/** The median is taken from about this many values. */
const SAMPLED_VALUES = 4_096

/** The median counts as the background if the mean lies within this share of the contrast from it. */
const BACKGROUND_WITHIN = 0.125

/** The least share of the values that a plain background has. */
const PLAIN_SHARE = 0.99

/** A channel shows something if neighbours correlate by more than this, or if its contrast is more standard deviations than noise reaches. */
const NOISE = { likeness: 0.1, deviations: 6 }

/** Values that vary less than this share as much along one axis as along the other form stripes. */
const STRIPES_BELOW = 0.1

/** What never changes counts as evidence only from this correlation on, because the fixed levels of a table's columns correlate by chance. */
const STILL_LIKENESS = 0.6

/** Stripes that never move count only as this correlation, because the columns of a table form stripes too. */
const STILL_STRIPES = 0.2

/** Holes are placed this share of the readings' range outside that range, so they can be told from readings without drowning them. */
const HOLE_GAP = 0.25

/** The most by which the spread of bytes exceeds their contrast in order to keep all bytes within LINEAR_UP_TO. */
const MOST_WIDENING = 4

/**
 * Some cameras mark a pixel without a reading by one value far from all readings, such as 65535 or -1. Such a mark is left out of the
 * measurement if the readings show something by themselves.
 */
export function measureChannel(frames: Frames, height: number, width: number): Channel {
  const raw = measure(frames, height, width)
  if (isBytes(raw)) return raw
  const mark = [raw.high, raw.low].find((value) => isMark(value, frames))
  if (mark === undefined) return withZerosAsHoles(raw, frames, height, width)
  const readings = sampled(frames).filter((value) => value !== 0 && value !== mark)
  const unmarked = frames.map((frame) => frame.map((value) => (value === mark ? readings[readings.length >> 1]! : value)))
  const mended = withZerosAsHoles(measure(unmarked, height, width), unmarked, height, width)
  if (!mended.showsSomething) return withZerosAsHoles(raw, frames, height, width)
  return { ...mended, likeness: Math.max(raw.likeness, mended.likeness), isBinary: false, hasMarks: true }
}

/** Whether the readings, which are neither `mark` nor 0, are the majority, and `mark` lies many times their range away from them. */
function isMark(mark: number, frames: Frames): boolean {
  let [low, high, count] = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY, 0]
  for (const frame of frames) {
    for (const value of frame) {
      if (value === mark || value === 0) continue
      low = Math.min(low, value)
      high = Math.max(high, value)
      count++
    }
  }
  const isFar = Math.max(mark - high, low - mark) > LINEAR_UP_TO * (high - low)
  return mark !== 0 && high > low && isFar && 2 * count > frames.length * frames[0]!.length
}

/** Zeros count as holes if they are the minority, lie far from the other values, and those values show something by themselves. */
function withZerosAsHoles(raw: Channel, frames: Frames, height: number, width: number): Channel {
  const readings = sampled(frames).filter((value) => value !== 0)
  if (raw.low !== 0 || 2 * readings.length <= sampled(frames).length) return raw
  const usual = readings[readings.length >> 1]!
  const filled = frames.map((frame) => frame.map((value) => value || usual))
  const mended = measure(filled, height, width)
  const { centre, low, high } = mended
  const fill = high - centre < centre - low ? high + HOLE_GAP * (high - low) : low - HOLE_GAP * (high - low)
  if (!mended.showsSomething || 2 * Math.abs(fill - centre) > centre) return raw
  return { ...mended, fill, likeness: Math.max(raw.likeness, mended.likeness), isBinary: false }
}

/** The rounded options of the wrapper `image` for the `channels` of one frame, whose declared bounds are `range` apart. */
export function scalesOf(channels: readonly Channel[], range: number): Record<'centre' | 'spread' | 'fill', number[]> {
  const shown = Math.max(0, ...channels.map(({ showsSomething, contrast }) => (showsSomething ? contrast : 0)))
  const isUnit = channels.every(({ high }) => high <= 1) && channels.some(({ isWhole }) => !isWhole)
  const guess = shown || (range > 0 && Number.isFinite(range) && !isUnit ? Math.min(range, BYTE_MAX) : 1)
  const spread = channels.map((channel) => {
    const { centre, contrast, showsSomething, high } = channel
    const own = showsSomething ? contrast : Math.max(contrast, Math.abs(centre), guess)
    // A replay buffer can store bytes as bytes only while they are scaled linearly.
    const linear = isBytes(channel) && high > 1 && range === BYTE_MAX ? Math.ceil(Math.max(centre, BYTE_MAX - centre) / LINEAR_UP_TO) : 0
    return Number(Math.max(own, Math.min(linear, MOST_WIDENING * own)).toPrecision(3))
  })
  const rounded = (name: 'centre' | 'fill') =>
    channels.map((channel, i) => {
      const digits = 2 - Number(spread[i]!.toExponential().split('e')[1])
      return Number(channel[name].toFixed(channel.isWhole && spread[i]! > 1 ? 0 : Math.max(0, digits))) + 0
    })
  return { centre: rounded('centre'), spread, fill: rounded('fill') }
}

function isBytes({ isWhole, low, high }: Channel): boolean {
  return isWhole && low >= 0 && high <= BYTE_MAX
}

/** An even sample of the values, sorted. */
function sampled(frames: Frames): Float32Array {
  const cells = frames[0]!.length
  const each = Math.min(cells, Math.ceil(SAMPLED_VALUES / frames.length))
  // The golden ratio keeps the sample from following a column.
  const place = (i: number) => (each === cells ? i % cells : Math.floor(((i * 0.6180339887) % 1) * cells))
  return Float32Array.from({ length: each * frames.length }, (_, i) => frames[Math.floor(i / each)]![place(i)]!).sort()
}

function measure(frames: Frames, height: number, width: number): Channel {
  const [cells, sample] = [height * width, sampled(frames)]
  const [median, count] = [sample[sample.length >> 1]!, cells * frames.length]
  const still = new Float64Array(cells)
  let [sum, squares, plain, other, isBinary, isWhole] = [0, 0, 0, median, true, true]
  const ranges = frames.map((frame) => {
    let [low, high] = [frame[0]!, frame[0]!]
    for (let i = 0; i < cells; i++) {
      const value = frame[i]!
      low = Math.min(low, value)
      high = Math.max(high, value)
      still[i]! += value
      sum += value - median
      squares += (value - median) * (value - median)
      isWhole &&= Number.isInteger(value)
      if (value === median) plain++
      else if (other === median) other = value
      else isBinary &&= value === other
    }
    return { low, high }
  })
  const contrastAround = (centre: number) => {
    const each = ranges.map(({ low, high }) => Math.max(high - centre, centre - low)).sort((a, b) => b - a)
    return each[each.length >> 2] || each[0]!
  }
  const centre = Math.abs(sum / count) <= BACKGROUND_WITHIN * contrastAround(median) ? median : median + sum / count
  const contrast = contrastAround(centre)
  for (let i = 0; i < cells; i++) still[i]! /= frames.length
  const [whole, moving] = [lines(frames, new Float64Array(cells), width), lines(frames, still, width)]
  const chance = 2 / Math.sqrt(count)
  const isStripes = (across: number) => [whole, moving].every((of) => of[1 - across]!.variation <= STRIPES_BELOW * of[across]!.variation)
  const onBoth = ([one, two]: typeof whole) => Math.min(one.likeness, two.likeness) - chance
  const moves = frames.some((frame) => frame.some((value, i) => value !== frames[0]![i]))
  const movingLikeness = moves
    ? Math.max(onBoth(moving), ...moving.map(({ likeness }, axis) => (isStripes(axis) ? likeness - chance : 0)))
    : null
  const stripes = Math.max(...whole.map(({ likeness }, axis) => (isStripes(axis) ? likeness - chance : 0)))
  const isStructured = [...whole, ...moving].some(({ likeness }) => likeness - chance > NOISE.likeness)
  return {
    centre,
    contrast,
    fill: 0,
    showsSomething: contrast > 0 && (isStructured || 2 * plain > count || contrast > NOISE.deviations * Math.sqrt(squares / count)),
    likeness: Math.max(movingLikeness ?? Math.min(stripes, STILL_STRIPES), !moves || onBoth(whole) >= STILL_LIKENESS ? onBoth(whole) : 0),
    movingLikeness,
    isPlain: plain >= PLAIN_SHARE * count,
    isBinary,
    isWhole,
    low: Math.min(...ranges.map(({ low }) => low)),
    high: Math.max(...ranges.map(({ high }) => high)),
  }
}

interface Lines {
  /** The sum of the squared distances from each line's mean. */
  readonly variation: number
  /** The correlation of neighbours within a line. It is 0 on average if their order means nothing, as with the rows of a table. */
  readonly likeness: number
}

/** Describes the rows and the columns of the frames, after `base` is subtracted from each frame. */
function lines(frames: Frames, base: Float64Array, width: number): readonly [Lines, Lines] {
  const along = (step: number, length: number, pitch: number): Lines => {
    let [variation, products] = [0, 0]
    for (const frame of frames) {
      for (let line = 0; line < base.length / length; line++) {
        const [first, end] = [line * pitch, line * pitch + length * step]
        let [sum, before] = [0, 0]
        for (let i = first; i < end; i += step) sum += frame[i]! - base[i]!
        const mean = sum / length
        for (let i = first; i < end; i += step) {
          const value = frame[i]! - base[i]! - mean
          variation += value * value
          products += value * before
          before = value
        }
      }
    }
    return { variation, likeness: variation === 0 ? 0 : ((products / variation) * length + 1) / (length - 1) }
  }
  return [along(1, width, width), along(width, base.length / width, 1)]
}
