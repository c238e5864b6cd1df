/**
 * A forward or backward pass is a list of steps, each of which calls one kernel (a compiled SIMD routine). This file writes the steps as
 * kernels/assembly/program.ts reads them: as records of 32-bit words in the kernels' memory. The order of STEP_KINDS and STEP_FIELDS must
 * match the constants and fields in that file.
 */
const STEP_KINDS = [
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

const STEP_FIELDS = [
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

export const STEP_WORDS = STEP_FIELDS.length

/** One call of a kernel, with its arguments. Fields that are left out are 0. */
export type Step = { readonly kind: (typeof STEP_KINDS)[number] } & {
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
 * match kernels/assembly/epilogue.ts.
 */
export const EPILOGUES = { none: 0, relu: 1, tanhSlope: 2, reluSlope: 3 } as const
/** The codes of the activation functions. They must match kernels/assembly/activations.ts. */
export const ACTIVATIONS = { linear: 0, relu: 1, tanh: 2, silu: 3 } as const

/** Writes `steps` into `words` one after the other. */
export function writeSteps(steps: readonly Step[], words: Uint32Array): void {
  steps.forEach((step, index) => {
    STEP_FIELDS.forEach((field, place) => {
      words[index * STEP_WORDS + place] = field === 'kind' ? STEP_KINDS.indexOf(step.kind) : (step[field] ?? 0)
    })
  })
}
