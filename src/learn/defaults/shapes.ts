/**
 * Decides which of the observation parts that are no images (images.ts) are tables or grids. These pure functions never read the
 * environment's name.
 */
import { MAX_NETWORK_PARTS } from '../../engines/layout/limits.ts'
import type { Contents } from '../../envs/contract/content-types.ts'
import { BYTE_MAX, GRID_SIDE_MAX, PICTURE_SIDE_MIN } from '../../envs/contract/limits.ts'
import { axesOf, imageShape, spansOf } from '../../envs/contract/spans.ts'
import type { BoxSpace, Space } from '../../envs/contract/types.ts'
import type { WrapperUse } from '../../envs/wrappers/wrap.ts'
import type { NetworkPlan } from '../networks/networks.ts'
import { SUMMARY } from '../networks/pictures.ts'
import { isTable, linesUp } from '../networks/tables.ts'

/** The ways in which a network can read an observation part that has several dimensions. */
export const OBSERVATION_LAYOUTS = ['table', 'grid', 'image', 'flat'] as const
export type ObservationLayout = (typeof OBSERVATION_LAYOUTS)[number]

/** What the survey (a few random steps before the run starts) found in each observation part. Empty without a survey. */
export type Seen = readonly (Contents | null)[]

/** The smallest side of a grid, in cells. On a smaller one, a 3 x 3 kernel has nowhere to move. */
const LEAST_SIDE = 4

/**
 * The largest ratio of a grid's long side to its short side. `wide` applies if the short side has at least WIDE_FROM_SIDE cells, and
 * `narrow` otherwise. So Tetris counts as a grid, but ten entities with five features count as a table.
 */
const MOST_ASPECT = { narrow: 1.5, wide: 2.5 }
const WIDE_FROM_SIDE = 6

/** Values up to this magnitude can be codes for a cell's content. Codes are divided by at most CODE_SCALE. */
const LARGEST_CODE = 32
const CODE_SCALE = 4

export interface Grids {
  /** The grid wrappers with a known scale. They come before all other wrappers. */
  readonly scaled: readonly WrapperUse[]
  /** The other grid wrappers. No scale is known for their values, so they come after the observation normaliser. */
  readonly normalised: readonly WrapperUse[]
}

/**
 * A table is read column by column only if it has at least this many columns. Fewer columns may match the number of actions by chance, and
 * dense layers handle so few about as well.
 */
const LEAST_COLUMNS_TO_TRANSPOSE = 4
/** A table that is read by columns, and is more than this many times as wide as it is high, is not also read by rows. */
const MOST_WIDTH_FOR_ROWS = 4
/**
 * If at least this many rows match the number of actions, the match is not a coincidence. The table then gets no flat copy for the dense
 * layers, whose noisy weights would drown what the rows' shared weights learn.
 */
const LEAST_ROWS_WITHOUT_FLAT_COPY = 16
/**
 * The most values of a table that dense layers also read, as a flat copy. More would cost much time, and dense layers learn little from so
 * many values.
 */
const MOST_FLAT_COPY_VALUES = 4_096

export interface Tables {
  /** The wrappers that mark parts as tables, and change no value. */
  readonly tables: readonly WrapperUse[]
  /**
   * The wrappers that add flat or transposed versions of those parts. They move values, so they come after the wrappers that read raw
   * observations.
   */
  readonly views: readonly WrapperUse[]
}

/**
 * The wrappers for the observation parts that look like tables, with one row per entity (docs/networks.md). With the layout `table`, every
 * two-dimensional part is read only by rows. Otherwise a part is read in each way that may suit it, so that a wrong guess is harmless: by
 * rows, by columns, and as a flat vector.
 */
export function tablesIn(space: BoxSpace, actions: Space, seen: Seen, layout?: ObservationLayout): Tables {
  const found = { tables: [] as WrapperUse[], views: [] as WrapperUse[] }
  let parts = spansOf(space).length
  const copy = (part: number, flat: number): number => {
    found.views.push({ id: 'copyPart', options: { part, flat } })
    return parts++
  }
  for (const array of candidatesIn(space, seen).filter(({ isImage, hasChannels }) => !isImage && !hasChannels)) {
    const { part, height, width } = array
    // A critic reads its own Box as a vector, which suits any contents and needs no copy.
    if (layout === undefined && space.parts?.[part]?.isCriticOnly) continue
    const isGuess = layout === undefined && parts + 2 < MAX_NETWORK_PARTS
    const mayHaveRows = layout === 'table' || isLikeTable(array, actions, seen[part]?.isWindow)
    const mayHaveColumns = width >= LEAST_COLUMNS_TO_TRANSPOSE && linesUp(actions, width) && !(height > width && linesUp(actions, height))
    const byColumns = isGuess && mayHaveColumns && (mayHaveRows || !isSpatial(array))
    const byRows = mayHaveRows && !(byColumns && width > MOST_WIDTH_FOR_ROWS * height)
    if (byRows) found.tables.push({ id: 'table', options: { part, ...(seen[part]?.hasUnlikeRows && { byElement: 1 }) } })
    const isSure =
      (byRows && height >= LEAST_ROWS_WITHOUT_FLAT_COPY && linesUp(actions, height)) || (byColumns && width >= LEAST_ROWS_WITHOUT_FLAT_COPY)
    if (isGuess && (byRows || byColumns) && !isSure && height * width <= MOST_FLAT_COPY_VALUES) copy(part, 1)
    if (byColumns) found.views.push({ id: 'table', options: { part: byRows ? copy(part, 0) : part, turned: 1 } })
  }
  return found
}

/**
 * The wrappers for the observation parts that look like grids, which convolutions read. With the layout `grid`, every part of two or three
 * dimensions that is not an image is a grid.
 */
export function gridsIn(space: BoxSpace, seen: Seen, layout?: ObservationLayout): Grids {
  const grids = candidatesIn(space, seen).flatMap((array) => {
    const { part, height, width, turned, isImage } = array
    const isGrid = isImage ? isSpatial(array) && hasCodes(array) : layout === 'grid' || (layout !== 'flat' && isSpatial(array))
    if (!isGrid) return []
    const scale = scaleOf(array)
    return [{ id: 'grid', options: { part, height, width, ...(turned && { channelsFirst: 1 }), ...(scale !== null && { scale }) } }]
  })
  return { scaled: grids.filter(({ options }) => 'scale' in options), normalised: grids.filter(({ options }) => !('scale' in options)) }
}

/**
 * If an observation has grids and other parts, the network gets one shared dense layer and no head layers. With more layers, it takes far
 * longer to learn from sparse rewards.
 */
export function besideGrids(plan: NetworkPlan, { parts = [] }: BoxSpace): NetworkPlan {
  const pictures = parts.filter(({ kind }) => kind === 'picture')
  return parts.length > 1 && pictures.length > 0 && pictures.every(({ isGrid }) => isGrid) ? { ...plan, torso: SUMMARY, head: [] } : plan
}

export interface Candidate extends Pick<Contents, 'hasFewValues' | 'largest'> {
  readonly part: number
  /** Whether the space declares an image, as bounds of 0 and 255 do. */
  readonly isImage: boolean
  /** Whether the channels come first. */
  readonly turned: boolean
  readonly height: number
  readonly width: number
  readonly hasChannels: boolean
  /** The lower bound of all elements, or NaN if they have different bounds. The same holds for `high`. */
  readonly low: number
  readonly high: number
}

/** The observation parts of two or three dimensions that no wrapper has yet made a table or an image. */
function candidatesIn(space: BoxSpace, seen: Seen): readonly Candidate[] {
  return spansOf(space).flatMap((_, part) => {
    const own = space.parts?.[part]
    return [2, 3].includes(axesOf(space, part).length) && !(own && (isTable(own) || own.scaling)) ? candidateOf(space, seen, part) : []
  })
}

/** Describes a part that has several dimensions. */
export function candidateOf(space: BoxSpace, seen: Seen, part: number): Candidate {
  const [{ kind, from, size }, axes] = [spansOf(space)[part]!, axesOf(space, part)]
  const isImage = kind === 'picture'
  const { shape, turned } = isImage ? { shape: axes, turned: false } : imageShape(axes)
  const [height = 0, width = 0] = shape
  const [low, high] = [space.low, space.high].map((bounds) => commonValue(bounds.subarray(from, from + size))) as [number, number]
  const { hasFewValues = false, largest = 0 } = seen[part] ?? {}
  return { part, isImage, turned, height, width, hasChannels: axes.length > 2, low, high, hasFewValues, largest }
}

/**
 * Whether an array looks like a table. A board never does, even if it is too small for convolutions: it has few distinct values with common
 * bounds, and is nearly square. Three other kinds of array count as tables only if their rows match the actions: one that could be a grid,
 * a single column, and a time window, in which each step may need its own weights.
 */
function isLikeTable(array: Candidate, actions: Space, isWindow = false): boolean {
  const { height, width, low, high, hasFewValues } = array
  const isBoard = hasFewValues && !Number.isNaN(high - low) && Math.max(height, width) <= Math.min(height, width) * MOST_ASPECT.narrow
  return height > 1 && !isBoard && (!(isSpatial(array) || isWindow || width === 1) || linesUp(actions, height))
}

/** Whether both axes look like spatial directions. Time series windows and tables are elongated, or have columns with different units. */
export function isSpatial({ height, width, hasChannels, low, high, hasFewValues }: Candidate): boolean {
  const side = Math.min(height, width)
  if (side < LEAST_SIDE || Math.max(height, width) > side * MOST_ASPECT[side < WIDE_FROM_SIDE ? 'narrow' : 'wide']) return false
  const isBounded = Number.isFinite(high - low)
  if (hasChannels) return hasFewValues || height === width || (isBounded && side >= PICTURE_SIDE_MIN)
  if (hasFewValues) return !Number.isNaN(high - low)
  return isBounded && side >= (height === width ? PICTURE_SIDE_MIN : GRID_SIDE_MAX)
}

/** Whether the values look like cell codes. Bytes can be codes even with an image's bounds, as in MiniGrid. */
export function hasCodes({ height, width, hasFewValues, largest }: Candidate): boolean {
  return hasFewValues && largest > 0 && largest <= LARGEST_CODE && Math.max(height, width) <= GRID_SIDE_MAX
}

/** The divisor for a grid's values; they are not shifted, so that an empty cell stays 0. Null if the bounds do not determine one. */
function scaleOf(array: Candidate): number | null {
  const { low, high, largest, hasFewValues } = array
  const bound = Math.max(-low, high)
  if (low === 0 && high === BYTE_MAX) return hasCodes(array) ? CODE_SCALE : BYTE_MAX
  if (!(bound > 0 && bound <= LARGEST_CODE && largest <= LARGEST_CODE)) return null
  return hasFewValues || bound <= 1 ? Math.min(bound, CODE_SCALE) : null
}

function commonValue(values: Float32Array): number {
  return values.every((value) => value === values[0]) ? values[0]! : Number.NaN
}
