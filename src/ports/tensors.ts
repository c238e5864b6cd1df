/** Named arrays as they are stored in files. */
import type { StatedEnvironment } from './files.ts'
import type { NetworkSpec } from './model.ts'
import type { Normaliser, StateArray } from './replica.ts'

/** Row-major. */
export interface Tensor {
  readonly shape: readonly number[]
  readonly data: StateArray
}

/** What gives weights their meaning. */
export interface Architecture {
  readonly network: NetworkSpec
  /** Innermost first. */
  readonly wrappers: readonly { readonly id: string; readonly options: Readonly<Record<string, unknown>> }[]
}

/** What a new run may begin with: weights, and what the normalisers before them know, innermost first; empty: nothing. */
export interface InitialWeights {
  readonly tensors: Readonly<Record<string, Tensor>>
  readonly normalisers: readonly Normaliser[]
  /** What they were trained in; absent: not known. */
  readonly environment?: StatedEnvironment
  /** Absent in a file of another program. */
  readonly architecture?: Architecture
}

export interface TensorFile {
  readonly tensors: Readonly<Record<string, Tensor>>
  readonly metadata: Readonly<Record<string, string>>
}
