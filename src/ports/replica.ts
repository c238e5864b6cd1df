/** A learner's state as it is copied, averaged and saved. Parameter vectors are canonical: slices in order, row-major, no padding. */

/** What an averaging step does to the optimiser's moments, if it changes them at all. */
export type MomentsPolicy = 'reset' | 'averaged'

/**
 * `mean` is a running mean of the gradients (their sum, for plain momentum). `square` is a running mean of their squares, and is never
 * negative.
 */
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
  /** The position of the hyperparameter schedules, in environment steps. */
  readonly steps: number
  /**
   * The statistics of the normalising wrappers, innermost first, with this peer's and other peers' samples combined. Empty if there are no
   * such wrappers.
   */
  readonly normalisers: readonly Normaliser[]
}

/** Elements of one field of a saved state. */
export type StateArray = Float64Array | Float32Array | Int32Array | Uint32Array | Uint8Array

/**
 * Everything that a learner needs to resume bit for bit, by name. `parameters`, `target` (for value-based algorithms) and the optimiser
 * moments `optimiser/0` and `optimiser/1` are canonical vectors [parameterCount]. The other names depend on the algorithm.
 */
export type LearnerState = Readonly<Record<string, StateArray>>

export interface SaveOptions {
  /**
   * Whether to include the replay buffer, which can be a thousand times larger than the rest. Without it, a resumed learner refills the
   * buffer.
   */
  readonly replay: boolean
}

export interface Snapshot extends Replica {
  /** The normaliser statistics from this peer's own environments only. Other peers are sent these, so that no sample is counted twice. */
  readonly ownNormalisers: readonly Normaliser[]
  /** Present if the run averages optimiser moments. */
  readonly moments?: Moments
}

/** The optimiser's moments, of the kinds listed in `LearnerDescription.moments`. */
export interface Moments {
  /** The optimiser's step count, which Adam uses for bias correction. */
  readonly steps: number
  /** One moment after the other, each [parameterCount], canonical. */
  readonly values: Float32Array
}

/**
 * The change to the optimiser's moments in an averaging step: m += delta. A second moment never drops below the value that averaging with
 * all-zero moments would give.
 */
export interface MomentMix {
  /** Laid out like `Moments.values`. */
  readonly delta: Float32Array
  /** The weight and the optimiser step count of each peer whose moments went into `delta`. The weights sum to at most 1. */
  readonly others: readonly { readonly weight: number; readonly steps: number }[]
}
