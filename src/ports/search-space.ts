/** What a run with `--search` varies. The manifest holds it; learn/search/space.ts draws from it. */

/** Values are spread evenly over: `linear` the value, `log` its logarithm, `horizon` the logarithm of 1 - value. */
export type SearchScale = 'linear' | 'log' | 'horizon'

/** Both ends belong to it, and `low` is below `high`. */
export interface SearchRange {
  readonly low: number
  readonly high: number
  readonly scale: SearchScale
  /** Whole numbers only. */
  readonly whole?: true
}

/** By the name of the hyperparameter. */
export type SearchSpace = Readonly<Record<string, SearchRange>>

/** One value for each name of a space. */
export type SearchValues = Readonly<Record<string, number>>
