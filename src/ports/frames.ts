/** Observations whose frames are kept once, as they pass between threads and peers (learn/frames). All values can be structured-cloned. */

/** What a store of frames needs of a wrapped observation space. A `BoxSpace` has these fields. */
export interface StoredSpace {
  readonly shape: readonly number[]
  readonly parts?: readonly StoredPart[]
}

/** The fields of an `ObservationPart` (envs/contract/types.ts) that decide how it is stored. */
export interface StoredPart {
  readonly kind: 'vector' | 'picture'
  readonly shape: readonly number[]
  readonly scaling?: { readonly offsets: readonly number[]; readonly factors: readonly number[]; readonly fills?: readonly number[] }
  readonly frames?: number
  readonly ownFrames?: number
  readonly isGrid?: true
}

/** One image or long vector of n observations. Each distinct plane (one channel of one frame) occurs once. */
export interface PackedPart {
  /** [n, planes]: each is a `referenceTo` a plane in `pools` (util/codings.ts). */
  readonly references: Int32Array
  /** For each of CODINGS, the planes that have it, `planeBytes` each. */
  readonly pools: readonly Uint8Array[]
}

export interface PackedObservations {
  /** [n, the values of all short vectors] */
  readonly floats: Float32Array
  readonly parts: readonly PackedPart[]
}
