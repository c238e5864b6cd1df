/**
 * A forward or backward pass is a list of steps. On the CPU, each step calls one kernel (a compiled SIMD routine), and for a GPU the same
 * list is translated to shaders. ../wasm/kernels/assembly/program.ts describes the fields. The order of STEP_KINDS and STEP_FIELDS must
 * match the constants and fields in that file.
 */
import type { ConvLayer } from '../layout/layers.ts'

export const STEP_KINDS = [
  'dense',
  'conv',
  'norm',
  'activate',
  'split',
  'vector',
  'transpose',
  'vectorGradient',
  'join',
  'denseWeights',
  'denseInput',
  'convWeights',
  'convInput',
  'normGradient',
  'slope',
  'gather',
  'scatter',
  'emit',
  'batchStatistics',
  'batchNorm',
  'batchNormGradient',
  'heldNormGradient',
  'unitLengths',
  'pickRows',
  'keepRows',
  'listRows',
  'addPlaces',
  'placeGradient',
  'poolRows',
  'poolGradient',
  'addContext',
  'contextGradient',
  'addRows',
  'takeRows',
  'clear',
] as const

export const STEP_FIELDS = [
  'kind',
  'source',
  'sourceStride',
  'target',
  'targetStride',
  'inner',
  'innerStride',
  'saved',
  'savedStride',
  'weights',
  'bias',
  'transposed',
  'panelRows',
  'depth',
  'columns',
  'mode',
  'add',
  'places',
  'offsets',
  'kernel',
  'segment',
  'imageRow',
  'groups',
  'width',
  'run',
  'room',
  'picked',
  'listed',
  'slopes',
] as const

/** One call of a kernel, with its arguments. Fields that are left out are 0. A convolution's steps also name their `layer`. */
export type Step = { readonly kind: (typeof STEP_KINDS)[number]; readonly layer?: ConvLayer } & {
  readonly [field in Exclude<(typeof STEP_FIELDS)[number], 'kind'>]?: number
}

/** The steps of one pass. */
export interface Program {
  /** Steps that run once per pass, before the first chunk. */
  readonly once: readonly Step[]
  /** Steps that run for every chunk of rows. */
  readonly perChunk: readonly Step[]
}

/**
 * The codes for what a matrix product applies to its result as it stores it: nothing, ReLU, or the derivative of tanh or ReLU. They must
 * match ../wasm/kernels/assembly/epilogue.ts.
 */
export const EPILOGUES = { none: 0, relu: 1, tanhSlope: 2, reluSlope: 3 } as const
/** The codes of the activation functions. They must match ../wasm/kernels/assembly/activations.ts. */
export const ACTIVATIONS = { linear: 0, relu: 1, tanh: 2, silu: 3 } as const
