/** Recorded demonstration episodes that a run starts from. */
import type { PackedObservations, StoredSpace } from './frames.ts'

/** One episode of T steps, with d floats per observation, a floats per action, and m flags per action mask. */
export interface Demonstration {
  /** Writes the observation of a step from 0 to T into row `row` of `into` [n, d]. Step T is the episode's final observation. */
  readonly observe: (step: number, into: Float32Array, row: number) => void
  /** [T, a]. Discrete components come first, and are numbered from 0. */
  readonly actions: Float32Array
  /** [T] */
  readonly rewards: Float32Array
  /** Set if no rewards were recorded. `rewards` then holds zeros. */
  readonly lacksRewards?: true
  /** Action masks [T + 1, m], or null if none were recorded. */
  readonly masks: Uint8Array | null
  /** True if the episode terminated, and false if it was truncated. */
  readonly terminated: boolean
}

/** Wrapped episodes for a learner's batches. All values can be structured-cloned. */
export interface ReplayedDemonstrations {
  readonly episodes: readonly Omit<Demonstration, 'observe'>[]
  readonly space: StoredSpace
  /** The T + 1 observations of each episode, one episode after the other. */
  readonly observations: PackedObservations
}

/** A row-major array read from a file. */
export interface NumericArray {
  readonly shape: readonly number[]
  readonly data: ArrayLike<number>
}

/** A file's arrays by name. Each is decoded when its function is called, which may throw. */
export type NamedArrays = ReadonlyMap<string, () => NumericArray>
