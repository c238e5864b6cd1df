/**
 * Decides which parts of an observation are images, and with which axes and scale, from their spaces and their measured values. The
 * remaining parts are tables, grids or vectors (shapes.ts). These pure functions never read the environment's name.
 */

import { FRAME_CHANNELS_MAX, type ImageAxes, imageAxes } from '../../envs/contents/pixels.ts'
import type { Glimpse, Pixels } from '../../envs/contract/content-types.ts'
import { BYTE_MAX, GRID_SIDE_MAX, NORMALISER_VALUES_MAX, PICTURE_SIDE_MIN } from '../../envs/contract/limits.ts'
import { axesOf, isActorCamera, partNames, spansOf } from '../../envs/contract/spans.ts'
import type { BoxSpace, Space } from '../../envs/contract/types.ts'
import { findEnvironment } from '../../envs/registry.ts'
import { unmendedParts } from '../../envs/wrappers/holes.ts'
import type { WrapperUse } from '../../envs/wrappers/wrap.ts'
import { assignment } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'
import { linesUp } from '../networks/tables.ts'
import type { Task } from '../task.ts'
import { type Candidate, candidateOf, hasCodes, isSpatial, type ObservationLayout, type Seen } from './shapes.ts'

/**
 * The correlation of neighbouring values from which a part is an image. A part that would get convolutions anyway needs the least. One
 * that may be a table needs more, and one with a board's size and few values the most.
 */
const LEAST_LIKENESS = { spatial: 0.1, other: 0.3, board: 0.4 }

/** The shortest side of an image that could also be a board or a table, and of one that could be a sliding window over a time series. */
const LEAST_SIDE = { doubtful: 12, window: 16 }

/** More channels than two colour cameras have are taken for stacked frames, even if the frames were not seen to move on. */
const MOST_UNSTACKED_CHANNELS = 6

/** Without the wrapper `image`, an image with more channels than this is taken for stacked frames. */
const COLOUR_CHANNELS = 3

/** What is known about the values of a task's observations, from its rehearsal or else from its first observation. */
export function measuredIn({ survey, environment, environmentOptions }: Task): Glimpse {
  const { contents = [], valueBytes = [] } = (survey === null ? findEnvironment(environment, environmentOptions).glimpse : survey) ?? {}
  return { contents, valueBytes }
}

/** The `image` wrappers for an observation. Throws `usage` for an image whose scale is unknown. */
export function imagesIn(space: BoxSpace, actions: Space, seen: Seen, layout?: ObservationLayout): readonly WrapperUse[] {
  const parts = spansOf(space).flatMap(({ kind, rows }, part) => {
    const shape = axesOf(space, part)
    const axes = shape.length < 2 || rows?.isSequence ? null : imageAxes(shape, kind === 'picture')
    if (axes === null) return []
    const array = { ...candidateOf(space, seen, part), height: axes.height, width: axes.width }
    // A scene that moves by one pixel in each step shifts like a window over a time series, but only a camera has holes.
    const isWindow = seen[part]?.isWindow === true && !seen[part].hasHoles
    return { part, axes, array, pixels: seen[part]?.pixels, isWindow, dimensions: shape.length }
  })
  const images = parts.filter((part) => isImage(part, actions, layout))
  const boards = parts.filter((part) => !images.includes(part) && isBoardSized(part.array))
  // A mask beside a board of the same size marks cells of that board.
  const marksBoard = ({ array }: Part) =>
    isBoardSized(array) && !array.isImage && boards.some(({ axes }) => axes.height === array.height && axes.width === array.width)
  return images.filter((part) => !marksBoard(part)).map((part) => wrapperFor(part, space))
}

interface Part {
  readonly part: number
  readonly axes: ImageAxes
  readonly array: Candidate
  /** Absent if no observation was seen. */
  readonly pixels: Pixels | undefined
  readonly isWindow: boolean
  readonly dimensions: number
}

function isImage(part: Part, actions: Space, layout: ObservationLayout | undefined): boolean {
  const { array, pixels, dimensions } = part
  const side = Math.min(array.height, array.width)
  if (layout === 'image') return true
  const isOverruled = layout === 'flat' || (layout === 'grid' && dimensions <= 3) || (layout === 'table' && dimensions === 2)
  if (!array.isImage && (isOverruled || side < PICTURE_SIDE_MIN)) return false
  const isDeclared = array.isImage || (dimensions > 3 && array.low === 0 && array.high === BYTE_MAX)
  const areCodes = pixels?.isWhole === true && hasCodes(array)
  if (pixels !== undefined && (isDeclared ? areCodes && isSpatial(array) : isBoardSized(array))) {
    // A thing on a board fills one cell, and a thing in an image covers several pixels.
    const hasThings = pixels.movingLikeness >= LEAST_LIKENESS.board && (pixels.isBinary || !areCodes)
    return hasThings && hasFrameChannels(part) && side >= LEAST_SIDE.doubtful
  }
  // An unmeasured image of bytes keeps the wrapper scalePictures.
  return isDeclared ? pixels !== undefined || !array.isImage : looksLikeImage(part, actions)
}

/** Decides for a part that declares no image and is no small board. */
function looksLikeImage(part: Part, actions: Space): boolean {
  const { axes, array, pixels, isWindow, dimensions } = part
  const { height, width, low, high, hasFewValues } = array
  const side = Math.min(height, width)
  const mayBeRows = dimensions === 2 && (linesUp(actions, height) || Number.isNaN(low) || Number.isNaN(high))
  const isLarge = Math.max(height, width) > GRID_SIDE_MAX && !mayBeRows
  // No normaliser could scale so many values.
  const isHuge = height * width * axes.channels > NORMALISER_VALUES_MAX
  if (!hasFrameChannels(part) && !isHuge) return false
  const isCameraSized = isLarge && side >= GRID_SIDE_MAX && (isSpatial(array) || isHuge)
  if (pixels === undefined) return isCameraSized && (isHuge || Number.isFinite(high - low))
  if ((isCameraSized && !hasFewValues) || (isLarge && side >= LEAST_SIDE.window && pixels.isPlain)) return true
  const leastSide = isSpatial(array) ? PICTURE_SIDE_MIN : LEAST_SIDE[isWindow ? 'window' : 'doubtful']
  const isLikely = !mayBeRows && !hasFewValues && (dimensions > 2 || isSpatial(array))
  return side >= leastSide && pixels.likeness >= LEAST_LIKENESS[isLikely ? 'spatial' : 'other']
}

function hasFrameChannels({ axes, pixels, dimensions }: Part): boolean {
  return dimensions > 3 || axes.channels / (pixels?.frames ?? 1) <= FRAME_CHANNELS_MAX
}

function isBoardSized({ height, width, hasFewValues }: Candidate): boolean {
  return hasFewValues && Math.max(height, width) <= GRID_SIDE_MAX
}

function wrapperFor(
  { part, axes: { planes, height, width }, array: { low, high }, pixels, dimensions }: Part,
  space: BoxSpace,
): WrapperUse {
  if (pixels === undefined && !Number.isFinite(high - low)) {
    const own = `image:part=${part}:height=${height}:width=${width}:planes=${planes}:centre=C:spread=S`
    const message = `"${partNames(space)[part]}" is read as an image, but it has no finite bounds and none of its values was seen, so its scale is unknown; give its space bounds, or state the usual value C and the contrast S (${assignment('wrappers', own)}).`
    throw new GrapevineError('usage', 'local', message)
  }
  const { frames, centre, spread, fill } = pixels ?? {
    frames: dimensions > 3 && planes > 1 ? axesOf(space, part)[0]! : 1,
    centre: [low < 0 ? (low + high) / 2 : low],
    spread: [high - low],
    fill: [],
  }
  const short = (list: readonly number[]) => (list.every((value) => value === list[0]) ? list[0] : list)
  const scale = { centre: short(centre), spread: short(spread), ...(fill.some((value) => value !== 0) && { fill: short(fill) }) }
  return { id: 'image', options: { part, height, width, ...(planes > 1 && { planes }), ...(frames > 1 && { frames }), ...scale } }
}

/** Whether there is a camera image whose earlier frames may show motion. */
export function needsFrames({ parts = [] }: BoxSpace, seen: Seen): boolean {
  return parts.some((part, i) => {
    const { shape, ownFrames } = part
    const isOneFrame = ownFrames === undefined ? shape[2]! <= COLOUR_CHANNELS : ownFrames === 1 && shape[2]! <= MOST_UNSTACKED_CHANNELS
    return isActorCamera(part) && isOneFrame && !seen[i]?.hasUnrelatedFrames
  })
}

/** Says what is wrong if values that are not finite were `seen` in a part that the `wrappers` do not read as an image. Otherwise null. */
export function holesProblem(space: BoxSpace, seen: Seen, wrappers: readonly WrapperUse[]): string | null {
  const part = unmendedParts(space, wrappers).find((each) => seen[each]?.hasHoles)
  if (part === undefined) return null
  return `The environment returned NaN or infinity in "${partNames(space)[part]}", and only an image may have values that are not finite. Return finite numbers, or if this is an image, use ${assignment('observationLayout', 'image')} with the default wrappers and layers.`
}
