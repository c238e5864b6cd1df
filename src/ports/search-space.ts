/** The hyperparameters that a run with `--search` varies. The manifest stores this space, and learn/search/space.ts samples from it. */

/** What is sampled uniformly: the value itself (`linear`), its logarithm (`log`), or the logarithm of 1 - value (`horizon`). */
export type SearchScale = 'linear' | 'log' | 'horizon'

/** An inclusive range, with `low` less than `high`. */
export interface SearchRange {
  readonly low: number
  readonly high: number
  readonly scale: SearchScale
  /** Whole numbers only. */
  readonly whole?: true
}

/** The range of each hyperparameter, by name. */
export type SearchSpace = Readonly<Record<string, SearchRange>>

/** One value for each hyperparameter of a search space. */
export type SearchValues = Readonly<Record<string, number>>
