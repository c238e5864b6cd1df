/** A neural network as data: its layers, its heads, and the named slices of its parameter vector. */

export type Activation = 'tanh' | 'relu' | 'silu' | 'linear'

/** Dense kernels are [inputs, units]; convolution kernels [height, width, inputs, filters], valid padding, NHWC; a convolution's output is flattened row-major where a dense layer follows. */
export type LayerSpec =
  /** `batchNorm`, in critics only: the product is normalised over the batch before a gain and the bias, and each unit's weights keep length 1. */
  | { readonly kind: 'dense'; readonly units: number; readonly activation: Activation; readonly batchNorm?: true }
  /** `kernel` is the kernel's height, and also its width unless `kernelWidth` is given. */
  | {
      readonly kind: 'conv'
      readonly filters: number
      readonly kernel: number
      readonly kernelWidth?: number
      readonly stride: number
      readonly activation: Activation
    }
  | { readonly kind: 'layerNorm' }

/** A linear output of `size` units on top of its own hidden `layers`, which start from the torso's output. */
export interface HeadSpec {
  readonly name: string
  readonly layers: readonly LayerSpec[]
  readonly size: number
  /** Gain of the orthogonal initialisation of the output layer (0.01 for a policy, 1 for a value). */
  readonly gain: number
}

/** A free parameter vector (the log standard deviation of a Gaussian policy). */
export interface VectorSpec {
  readonly name: string
  readonly size: number
  readonly initial: number
}

/** A model of the user's own in the place of layers: which module builds it, and the weights that it has, in canonical order. */
export interface OwnModelSpec {
  /** The file's name without its extension, for people. */
  readonly id: string
  /** SHA-256 of the module's file, hex. */
  readonly digest: string
  readonly weights: readonly { readonly name: string; readonly shape: readonly number[] }[]
}

/** What stands together in an observation, with layers of its own: [n], or a picture [height, width, channels]. */
export interface PartSpec {
  readonly name: string
  readonly shape: readonly number[]
  readonly layers: readonly LayerSpec[]
}

export interface NetworkSpec {
  /** Shape of one observation: [n] or [height, width, channels]. */
  readonly input: readonly number[]
  /** Of an observation [n] with several parts, in their order; what their layers make goes side by side into the torso. Absent: the observation does. */
  readonly parts?: readonly PartSpec[] | undefined
  readonly torso: readonly LayerSpec[]
  /** Units of a gated recurrent unit between torso and heads, which remembers what was seen since an episode began; absent: there is none. */
  readonly memory?: number | undefined
  readonly heads: readonly HeadSpec[]
  readonly vectors: readonly VectorSpec[]
  /** Then `torso` and the heads' `layers` are empty, heads are outputs of the model, and `vectors` are trained beside it. */
  readonly own?: OwnModelSpec | undefined
  /** What judges actions (SAC): its input is an observation, then an action, which is the last of its parts. Whoever only acts does without. */
  readonly critics?: CriticSpec | undefined
}

export type CriticSpec = Omit<NetworkSpec, 'own' | 'critics' | 'parts' | 'memory'> & { readonly parts: readonly PartSpec[] }

/** One named tensor of the canonical arena; offset and length in floats. */
export interface Slice {
  readonly name: string
  readonly shape: readonly number[]
  readonly offset: number
  readonly length: number
}
