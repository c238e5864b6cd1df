/** Named arrays as they are stored in files. */
import type { StatedEnvironment } from './files.ts'
import type { Normaliser, StateArray } from './replica.ts'

/** Row-major. */
export interface Tensor {
  readonly shape: readonly number[]
  readonly data: StateArray
}

/** What a new run may begin with: weights, and what the normalisers before them know, innermost first; empty: nothing. */
export interface InitialWeights {
  readonly tensors: Readonly<Record<string, Tensor>>
  readonly normalisers: readonly Normaliser[]
  /** What they were trained in; absent: not known. */
  readonly environment?: StatedEnvironment
}

export interface TensorFile {
  readonly tensors: Readonly<Record<string, Tensor>>
  readonly metadata: Readonly<Record<string, string>>
}
