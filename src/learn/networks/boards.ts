/** The network of a game in turns whose observation is a board, [height, width, planes]. */
import type { BoxSpace } from '../../envs/types.ts'
import type { NetworkPlan } from './networks.ts'

/** Cells along a side: below the least there is no pattern to find, and beyond the most an observation is an image and read as one. */
const LEAST_SIDE = 3
const MOST_SIDE = 32

/** The kernel sees four in a row at once. */
const KERNEL = 4

/** Filters times the places where they are applied, which the dense layer reads: 64 filters for Connect Four, within the bounds below. */
const FEATURES = 768
const LEAST_FILTERS = 32
const MOST_FILTERS = 128
/** Filters come in whole tiles of the engine's kernels. */
const FILTER_STEP = 16

const UNITS = 128

/** One convolution and a dense layer, shared by policy and value; null: the observation is no board. */
export function boardPlan({ shape }: BoxSpace): NetworkPlan | null {
  const [height = 0, width = 0] = shape
  if (shape.length !== 3 || Math.min(height, width) < LEAST_SIDE || Math.max(height, width) > MOST_SIDE) return null
  const kernel = Math.min(KERNEL, height, width)
  const places = (height - kernel + 1) * (width - kernel + 1)
  const filters = Math.min(MOST_FILTERS, Math.max(LEAST_FILTERS, FILTER_STEP * Math.round(FEATURES / places / FILTER_STEP)))
  return {
    pictures: [{ kind: 'conv', filters, kernel, stride: 1, activation: 'relu' }],
    torso: [{ kind: 'dense', units: UNITS, activation: 'relu' }, { kind: 'layerNorm' }],
    head: [],
  }
}
