/**
 * How a `FrameStore` divides an observation, and how much memory it takes. A plane is the unit that is stored once: one channel of one
 * frame of an image, or one frame of a long vector. Short vectors are stored as they are.
 */
import type { StoredPart, StoredSpace } from '../../ports/frames.ts'
import { planeBytes } from '../../util/codings.ts'

/** `size` values of a flat row, from index `from` on. */
export interface Run {
  readonly from: number
  readonly size: number
}

/** A part that consists of `planes` planes of `length` values each. */
export interface PlanarPart extends Run {
  /** The part's place among the parts of the space. */
  readonly index: number
  readonly planes: number
  readonly length: number
  /** The planes of one frame. A step of the environment adds this many. */
  readonly depth: number
  /** The observations that the wrapper frameStack has stacked. Each may hold several frames that the environment has stacked. */
  readonly frames: number
  /** True if the planes are interleaved channels. Otherwise they lie one after the other. */
  readonly isImage: boolean
  readonly isGrid: boolean
  readonly scaling: StoredPart['scaling']
}

export interface StoreLayout {
  /** The values of one observation. */
  readonly width: number
  /** The values that are stored as floats in every slot. */
  readonly plain: readonly Run[]
  readonly planar: readonly PlanarPart[]
}

/** A slot's reference to a plane takes this many bytes, and so does a plane's reference count. */
const WORD_BYTES = 4

/** The fewest values of a vector's frame that are stored as a plane. The two words of a plane then add at most 3 % to its floats. */
const LEAST_VECTOR_PLANE = 64

/** The fewest values of an image's channel that are stored as a plane. Fewer floats take no more room than a plane with its two words. */
const LEAST_IMAGE_PLANE = 4

export function storeLayout({ shape, parts = [{ kind: 'vector', shape }] }: StoredSpace): StoreLayout {
  const plain: Run[] = []
  const planar: PlanarPart[] = []
  let from = 0
  for (const [index, { kind, shape, scaling, frames = 1, ownFrames = 1, isGrid = false }] of parts.entries()) {
    const size = shape.reduce((product, length) => product * length, 1)
    const isImage = kind === 'picture'
    const planes = isImage ? shape.at(-1)! : frames
    const length = size / planes
    const last = plain.at(-1)
    if (length >= (isImage ? LEAST_IMAGE_PLANE : LEAST_VECTOR_PLANE))
      planar.push({ index, from, size, planes, length, depth: planes / frames / ownFrames, frames, isImage, isGrid, scaling })
    else if (last !== undefined && last.from + last.size === from) plain[plain.length - 1] = { from: last.from, size: last.size + size }
    else plain.push({ from, size })
    from += size
  }
  return { width: from, plain, planar }
}

/**
 * The bytes of a full store of `slots` consecutive observations in which every frame differs from the one before. `valueBytes` gives the
 * bytes that a part's values need. The default assumes bytes for images and floats for vectors.
 */
export function storeBytes(
  space: StoredSpace,
  slots: number,
  valueBytes: (part: PlanarPart) => number = ({ isImage }) => (isImage ? 1 : 4),
): number {
  const { plain, planar } = storeLayout(space)
  let bytes = 0
  for (const { size } of plain) bytes += size * Float32Array.BYTES_PER_ELEMENT
  for (const part of planar) bytes += part.planes * WORD_BYTES + part.depth * (planeBytes(part.length, valueBytes(part)) + WORD_BYTES)
  return slots * bytes
}
