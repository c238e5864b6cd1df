/** A learner's state as it is copied, averaged and saved. Parameter vectors are canonical: slices in order, row-major, no padding. */

/** What a mix does to the optimiser's moments, where it does anything. */
export type MomentsPolicy = 'reset' | 'averaged'

/** A running mean of gradients (or their sum, for plain momentum), or of their squares, which are never negative. */
export type MomentKind = 'mean' | 'square'

/** Running moments of one normaliser (Welford's triple): `count` samples of `mean.length` values each, M2 the sum of squared deviations. */
export interface Normaliser {
  readonly count: number
  readonly mean: Float64Array
  readonly m2: Float64Array
}

export interface Replica {
  readonly parameters: Float32Array
  /** Target network parameters of value-based algorithms. */
  readonly target: Float32Array | null
  readonly version: number
  /** Environment steps behind the schedules. */
  readonly steps: number
  /** What its normalising wrappers know, own and others' together, innermost first; empty without such wrappers. */
  readonly normalisers: readonly Normaliser[]
}

/** Elements of one field of a saved state. */
export type StateArray = Float64Array | Float32Array | Int32Array | Uint32Array | Uint8Array

/**
 * Everything that a learner needs to go on bit for bit, by name. Canonical vectors of [parameterCount]: `parameters`, `target` (of value-based
 * algorithms), and the optimiser's moments `optimiser/0`, `optimiser/1`; the other names belong to the algorithm.
 */
export type LearnerState = Readonly<Record<string, StateArray>>

export interface SaveOptions {
  /** The replay memory as well, which may be a thousand times as large as the rest; without it the memory fills anew. */
  readonly replay: boolean
}

export interface Snapshot extends Replica {
  /** What this peer's own environments showed its normalisers: what travels to others, who must not count anything twice. */
  readonly ownNormalisers: readonly Normaliser[]
  /** Where they are averaged. */
  readonly moments?: Moments
}

/** The optimiser's moments as a learner describes them. */
export interface Moments {
  /** Optimiser steps behind them: Adam corrects its moments by them. */
  readonly steps: number
  /** One moment after the other, each [parameterCount], canonical. */
  readonly values: Float32Array
}

/** What a mix does to the moments: m += delta, and no square falls below what others that know only zeros would have left of it. */
export interface MomentMix {
  /** As `Moments.values`. */
  readonly delta: Float32Array
  /** Whose moments are in `delta`: each with its weight, which together are at most 1, and the steps behind them. */
  readonly others: readonly { readonly weight: number; readonly steps: number }[]
}
