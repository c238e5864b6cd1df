/** The network for a turn-based game whose observation is a board, [height, width, planes]. */
import type { BoxSpace } from '../../envs/contract/types.ts'
import type { NetworkPlan } from './networks.ts'

/** The range of a board's side, in cells. A smaller board has no spatial pattern to find, and a larger observation is read as an image. */
const LEAST_SIDE = 3
const MOST_SIDE = 32

/** The kernel's side, which is large enough to see four in a row. */
const KERNEL = 4

/**
 * The wanted size of the dense layer's input, which is filters times output positions. The number of filters is chosen to match, between
 * LEAST_FILTERS and MOST_FILTERS. Connect Four gets 64.
 */
const FEATURES = 768
const LEAST_FILTERS = 32
const MOST_FILTERS = 128
/** The number of filters is a multiple of this, because the engine's matrix routines work on blocks of columns, which should be full. */
const FILTER_STEP = 16

const UNITS = 128

/** One convolution and a dense layer, shared by policy and value. Null if the observation is not a board. */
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
