/**
 * Builds a network's input stage. Images pass through convolutions that suit their size, and tables through layers that all rows share.
 * Vectors go straight to the torso.
 */
import { GRID_SIDE_MAX } from '../../envs/contract/limits.ts'
import { isActorCamera, isCamera, spansOf } from '../../envs/contract/spans.ts'
import type { BoxSpace, ObservationPart } from '../../envs/contract/types.ts'
import type { LayerSpec, NetworkSpec, PartSpec } from '../../ports/model.ts'
import { sumOf } from '../../util/numbers.ts'
import { product } from '../../util/shapes.ts'
import { FLAT_LAYER, isTable, ROW_UNITS } from './tables.ts'

/** The most output positions that the convolutions leave for the dense layer: 9 x 9 for Atari's 84 x 84, and 10 x 10 for 96 x 96. */
const MOST_PLACES = 100

/** The units of the dense layer that summarises an image. */
const PICTURE_UNITS = 128
export const SUMMARY: readonly LayerSpec[] = [{ kind: 'dense', units: PICTURE_UNITS, activation: 'relu' }, { kind: 'layerNorm' }]

type Conv = Extract<LayerSpec, { kind: 'conv' }>

const conv = (filters: number, kernel: number, stride: number): Conv => ({ kind: 'conv', filters, kernel, stride, activation: 'relu' })

/**
 * The first convolutions, by the image's shorter side: those of the original DQN for large images [Mnih et al. 2013, arXiv 1312.5602], and
 * MinAtar's for small ones.
 */
const FIRST: readonly { readonly from: number; readonly layers: readonly Conv[] }[] = [
  { from: 36, layers: [conv(16, 8, 4), conv(32, 4, 2)] },
  { from: 16, layers: [conv(16, 4, 2), conv(32, 3, 1)] },
  { from: 0, layers: [conv(16, 3, 1)] },
]

/** This convolution is repeated until at most MOST_PLACES positions are left. */
const FURTHER = conv(32, 4, 2)

/** The first layers for an image [height, width, channels]. They read every pixel. */
export function pictureLayers([height = 1, width = 1]: readonly number[]): readonly LayerSpec[] {
  const layers: Conv[] = []
  let [rows, columns] = [height, width]
  const add = (layer: Conv) => {
    const [kernel, kernelWidth] = [coveringSide(rows, layer), coveringSide(columns, layer)]
    layers.push({ ...layer, kernel, ...(kernelWidth !== kernel && { kernelWidth }) })
    rows = (rows - kernel) / layer.stride + 1
    columns = (columns - kernelWidth) / layer.stride + 1
  }
  for (const layer of FIRST.find(({ from }) => Math.min(height, width) >= from)!.layers) add(layer)
  while (rows * columns > MOST_PLACES && Math.min(rows, columns) >= FURTHER.kernel) add(FURTHER)
  return [...layers, ...SUMMARY]
}

/**
 * The kernel side nearest to `kernel` whose last stride ends at the edge of an input of `length`. Convolutions have no padding, so any
 * other side would crop the input.
 */
function coveringSide(length: number, { kernel, stride }: Conv): number {
  const leftOver = (length - kernel) % stride
  return kernel + (leftOver > stride / 2 ? leftOver - stride : leftOver)
}

/**
 * A camera's `layers` in an observation of these `parts`. Its features start with the same total variance as the normalised readings
 * beside it, and the gains that set it are learned. At full size, 128 features hide a few readings from the next layer.
 */
function balanced(layers: readonly LayerSpec[], parts: readonly ObservationPart[]): readonly LayerSpec[] {
  const count = (some: typeof parts) => sumOf(some.map(({ kind, shape }) => (kind === 'picture' ? 0 : product(shape))))
  // The readings of the critics alone count only if the actor has none, which they would otherwise let the camera hide.
  const readings = count(parts.filter(({ isCriticOnly }) => !isCriticOnly)) || count(parts)
  if (layers.at(-1) !== SUMMARY.at(-1) || readings === 0 || readings >= PICTURE_UNITS) return layers
  return layers.with(-1, { kind: 'layerNorm', gain: Number(Math.sqrt(readings / PICTURE_UNITS).toPrecision(2)) })
}

/** MinAtar's network. A larger grid gets a second convolution, if there is one whose stride leaves out no row or column. */
function gridLayers(shape: readonly number[], summary: readonly LayerSpec[]): readonly LayerSpec[] {
  const [height = 1, width = 1] = shape
  if (Math.max(height, width) > GRID_SIDE_MAX) return pictureLayers(shape)
  const halves = (height - 2) * (width - 2) > 2 * MOST_PLACES && height % 2 === width % 2
  return [conv(16, 3, 1), ...(halves ? [conv(16, 4 - (height % 2), 2)] : []), ...summary]
}

/** Whether the observation suits convolutions: it has an image part, or is a three-dimensional array such as a board. */
export function hasPicture({ shape, parts }: BoxSpace): boolean {
  return parts?.some(({ kind }) => kind === 'picture') ?? shape.length === 3
}

/** Relabels image parts as vectors, for a network without convolutions. */
export function withoutPictures(space: BoxSpace): BoxSpace {
  return space.parts
    ? { ...space, parts: space.parts.map((part) => (part.kind === 'picture' ? { ...part, kind: 'vector' } : part)) }
    : space
}

export function isConvolutional({ parts = [], torso }: NetworkSpec): boolean {
  return [...parts.flatMap(({ layers }) => layers), ...torso].some(({ kind }) => kind === 'conv')
}

/** The actor's `parts` as SAC's critics read them: a camera's image through the actor's encoder, and the rest through their own layers. */
export function sharingCameras(parts: readonly PartSpec[], space: BoxSpace): readonly PartSpec[] {
  const cameras = spansOf(space).filter((_, i) => isActorCamera(space.parts?.[i]))
  let end = 0
  return parts.map(({ isCriticOnly: _, ...part }) => {
    const start = end
    end += product(part.shape)
    const isShared = part.layers.length > 0 && cameras.some(({ from }) => from === start)
    return isShared ? { ...part, layers: [], isShared } : part
  })
}

/**
 * `pictures`, if given, replaces the layers that are chosen for each image's size. A torso that begins with a convolution reads the image
 * itself.
 */
export function networkInput(
  space: BoxSpace,
  torso: readonly LayerSpec[],
  pictures?: readonly LayerSpec[],
): Pick<NetworkSpec, 'input' | 'parts' | 'torso'> {
  const { shape, parts = [] } = space
  const isPicture = ({ kind }: ObservationPart) => kind === 'picture'
  // If there are several parts and a torso, a grid needs no summary layer of its own, because the torso summarises all parts together.
  const summary = parts.length > 1 && torso.length > 0 ? [] : SUMMARY
  const layersOf = (part: ObservationPart) => pictures ?? (part.isGrid ? gridLayers(part.shape, summary) : pictureLayers(part.shape))
  if (parts.length === 0 && pictures !== undefined && hasPicture(space)) return { input: shape, torso: [...pictures, ...torso] }
  const isApart = (part: ObservationPart) => isPicture(part) || isTable(part) || part.isCopy === true || part.isCriticOnly === true
  if (!parts.some(isApart) || torso[0]?.kind === 'conv') return { input: shape, torso }
  if (parts.length === 1 && isPicture(parts[0]!)) return { input: shape, torso: [...layersOf(parts[0]!), ...torso] }
  const joined: PartSpec[] = []
  for (const [i, part] of parts.entries()) {
    const before = joined.at(-1)
    const size = part.shape.reduce((product, length) => product * length, 1)
    // Use the environment's name for the part if it is valid and unique in a network.
    const fits = /^[A-Za-z][A-Za-z0-9_.-]{0,50}$/.test(part.name) && !joined.some(({ name }) => name === part.name)
    const name = fits ? part.name : `part${i + 1}`
    if (isPicture(part)) joined.push({ name, shape: part.shape, layers: isCamera(part) ? balanced(layersOf(part), parts) : layersOf(part) })
    else if (isTable(part))
      joined.push({ name, shape: part.axes!, layers: [], table: { units: ROW_UNITS, ...(part.isSequence && { isSequence: true }) } })
    else if (part.isCopy) joined.push({ name, shape: [size], layers: [FLAT_LAYER] })
    else if (before !== undefined && !isApart(part) && !isApart(parts[i - 1]!))
      joined[joined.length - 1] = { ...before, shape: [before.shape[0]! + size] }
    else joined.push({ name, shape: [size], layers: [] })
    if (part.isCriticOnly) joined.push({ ...joined.pop()!, isCriticOnly: true })
  }
  return { input: shape, parts: joined, torso }
}
