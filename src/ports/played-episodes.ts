/** What the result of `eval` and `evaluate` says about its episodes, and about how far its mean can be trusted. Plain JSON. */
export interface PlayedEpisodes {
  readonly returns: readonly number[]
  /** The episodes' lengths, in steps. */
  readonly lengths: readonly number[]
  /** The seed that `reset` got for each episode, or null for an episode that had none of its own. */
  readonly seeds: readonly (number | null)[]
  /** The indices of the episodes that were cut because they were stuck or endless. They count with their return so far. */
  readonly cut: readonly number[]
  /** The indices of the episodes that a fault of the environment ended. */
  readonly broken: readonly number[]
  /** The 95 % confidence interval of the mean return, or null after a single episode. */
  readonly interval: readonly [low: number, high: number] | null
  /** True if the independent episodes are too few for that interval and the standard error to be trusted. */
  readonly tooFewEpisodes: boolean
}
