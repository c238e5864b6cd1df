/** A neural network as data: its layers, its heads, and the named slices of its parameter vector. */

export type Activation = 'tanh' | 'relu' | 'silu' | 'linear'

/**
 * Dense kernels are [inputs, units]. Convolution kernels are [height, width, inputs, filters], with valid padding and NHWC layout. A
 * convolution's output is flattened row-major if a dense layer follows.
 */
export type LayerSpec =
  /**
   * `batchNorm` is for critics only. It normalises the matrix product over the batch before applying a gain and the bias, and keeps each
   * unit's weight vector at norm 1.
   */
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
  /** `gain` is the initial value of its gains. Default 1. */
  | { readonly kind: 'layerNorm'; readonly gain?: number }

/**
 * Maps the rows of a table (an observation part of shape [rows, columns]) to elements of a flat vector, such as a head's outputs. Each row
 * i below `count` owns the `size` elements from index `start` + i * `stride` on.
 */
export interface RowRange {
  readonly start: number
  readonly count: number
  readonly stride: number
  readonly size: number
}

/** A linear output of `size` units on top of its own hidden `layers`, which start from the torso's output. */
export interface HeadSpec {
  readonly name: string
  readonly layers: readonly LayerSpec[]
  readonly size: number
  /** Gain of the orthogonal initialisation of the output layer (0.01 for a policy, 1 for a value). */
  readonly gain: number
  /** The ranges of this head's outputs to which the rows of a table add per-row outputs. `table` names that part of the observation. */
  readonly rows?: readonly (RowRange & { readonly table: string })[] | undefined
}

/** A free parameter vector (the log standard deviation of a Gaussian policy). */
export interface VectorSpec {
  readonly name: string
  readonly size: number
  readonly initial: number
}

/** A custom model that replaces the built-in layers: the module that builds it, and its weights in canonical order. */
export interface OwnModelSpec {
  /** The module's file name without its extension, for display. */
  readonly id: string
  /** SHA-256 of the module's file, hex. */
  readonly digest: string
  readonly weights: readonly { readonly name: string; readonly shape: readonly number[] }[]
}

/**
 * The layers of a table: an observation part whose rows all pass through the same weights and are then pooled (engines/layout/tables.ts).
 */
export interface TableSpec {
  /** The units of each layer, a multiple of 8. */
  readonly units: number
  /** Set if the number of rows varies. The last column is then a flag, which is 1 in each real row and 0 in the padding rows after them. */
  readonly isSequence?: true | undefined
  /** For critics only: the elements of the action that are appended to each row's own values. */
  readonly actions?: RowRange | undefined
}

/**
 * One part of an observation, with its own input layers. Its shape is [n], [height, width, channels] for an image, or [rows, columns] for
 * a table, which has no `layers`.
 */
export interface PartSpec {
  readonly name: string
  readonly shape: readonly number[]
  readonly layers: readonly LayerSpec[]
  readonly table?: TableSpec | undefined
  /**
   * For critics only: they read this image through the actor's first layers for it, the shared encoder (engines/layout/encoder.ts), and
   * have no `layers` of their own.
   */
  readonly isShared?: true | undefined
  /**
   * The torso does not read this part. Its output follows the output of the torso or the GRU as an input of the head `value` alone. A
   * network without that head ignores the part.
   */
  readonly isCriticOnly?: true | undefined
}

export interface NetworkSpec {
  /** Shape of one observation: [n] or [height, width, channels]. */
  readonly input: readonly number[]
  /**
   * The parts of a flat observation [n], in order. Their layers' outputs are concatenated as the torso's input. If absent, the torso takes
   * the observation directly.
   */
  readonly parts?: readonly PartSpec[] | undefined
  readonly torso: readonly LayerSpec[]
  /**
   * The size of a recurrent layer (GRU) between the torso and the heads. Its state is reset with each episode. If absent, the network is
   * not recurrent.
   */
  readonly memory?: number | undefined
  readonly heads: readonly HeadSpec[]
  readonly vectors: readonly VectorSpec[]
  /**
   * A custom model. If it is set, `torso` and the heads' `layers` are empty, the heads are the model's outputs, and `vectors` are trained
   * alongside the model.
   */
  readonly own?: OwnModelSpec | undefined
  /**
   * SAC's Q-networks. Their input is an observation followed by an action, which is the last of their `parts`. They are not needed just to
   * act.
   */
  readonly critics?: CriticSpec | undefined
  /**
   * For SAC, if the bounds of the actions are far wider than is useful: the part of [-1, 1] in which each action begins to explore. The
   * critics read an action as (action - centre) / radius.
   */
  readonly usefulRange?: readonly { readonly centre: number; readonly radius: number }[] | undefined
}

export type CriticSpec = Omit<NetworkSpec, 'own' | 'critics' | 'usefulRange' | 'parts' | 'memory'> & { readonly parts: readonly PartSpec[] }

/** One named tensor in the flat parameter vector. `offset` and `length` are in floats. */
export interface Slice {
  readonly name: string
  readonly shape: readonly number[]
  readonly offset: number
  readonly length: number
}
