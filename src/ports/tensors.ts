/** Named arrays as they are stored in files. */
import type { StatedEnvironment } from './files.ts'
import type { NetworkSpec } from './model.ts'
import type { Normaliser, StateArray } from './replica.ts'

/** An array of any shape, stored row-major. */
export interface Tensor {
  readonly shape: readonly number[]
  readonly data: StateArray
}

/** The network and wrappers that a set of weights was trained with. */
export interface Architecture {
  readonly network: NetworkSpec
  /** The wrappers, innermost first. */
  readonly wrappers: readonly { readonly id: string; readonly options: Readonly<Record<string, unknown>> }[]
  /** The bounds of the continuous actions in training, where they are known. */
  readonly actionBounds?: readonly (readonly [number, number] | null)[] | undefined
}

/**
 * Pretrained weights for a new run, with the statistics of their normalisers, innermost first. `normalisers` is empty if there are none.
 */
export interface InitialWeights {
  readonly tensors: Readonly<Record<string, Tensor>>
  readonly normalisers: readonly Normaliser[]
  /** The environment that the weights were trained in. Absent if it is unknown. */
  readonly environment?: StatedEnvironment
  /** The network and wrappers that the weights were trained with. Absent if the file was not written by Grapevine. */
  readonly architecture?: Architecture
  /** Set once the weights have been fitted to other parts of the observation: the tensors of the new images' layers, which they lack. */
  readonly ofNewParts?: readonly string[]
}

export interface TensorFile {
  readonly tensors: Readonly<Record<string, Tensor>>
  readonly metadata: Readonly<Record<string, string>>
}
