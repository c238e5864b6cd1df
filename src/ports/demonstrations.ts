/** Recorded demonstration episodes that a run starts from. All values can be structured-cloned. */

/** One episode of T steps, with d floats per observation, a floats per action, and m flags per action mask. */
export interface Demonstration {
  /** [T + 1, d]. The last row is the episode's final observation. */
  readonly observations: Float32Array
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

/** A row-major array read from a file. */
export interface NumericArray {
  readonly shape: readonly number[]
  readonly data: ArrayLike<number>
}

/** A file's arrays by name. Each is decoded when its function is called, which may throw. */
export type NamedArrays = ReadonlyMap<string, () => NumericArray>
