/** Recorded episodes that a run begins with. Structured-cloneable. */

/** T steps, with d floats per observation, a per action, and m flags per action mask. */
export interface Demonstration {
  /** [T + 1, d]: the last is the final one. */
  readonly observations: Float32Array
  /** [T, a]: discrete parts first, counted from 0. */
  readonly actions: Float32Array
  /** [T] */
  readonly rewards: Float32Array
  /** None were recorded, and `rewards` holds zeros. */
  readonly lacksRewards?: true
  /** [T + 1, m]; null: none were recorded. */
  readonly masks: Uint8Array | null
  /** Otherwise it was truncated. */
  readonly terminated: boolean
}

/** An array of a file, row-major. */
export interface NumericArray {
  readonly shape: readonly number[]
  readonly data: ArrayLike<number>
}

/** The arrays of a file by name. Each is decoded when it is asked for, which may throw. */
export type NamedArrays = ReadonlyMap<string, () => NumericArray>
