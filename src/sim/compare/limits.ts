/** Limits of comparisons. */

/** The environment steps per peer if `--until` gives none. Small environments are solved by then. */
export const DEFAULT_STEPS = 100_000

/**
 * The number of evaluations in a single-peer run. A return counts as sustained by the mean of eight consecutive evaluations, which then
 * span a sixth of the run.
 */
export const EVALUATIONS_OF_A_RUN = 48

/** The least episodes of a final policy. They give its mean to a tenth of the returns' standard deviation. */
export const FINAL_EPISODES = 100

/**
 * A sustained return is clearly above a baseline from `errors` standard errors on. Up to `mostConstants` constant actions are all tried,
 * which covers three continuous actions at three levels each. Their episodes are cut at `lengthTimes` the longest episode of random actions.
 */
export const BASELINES = { errors: 2, mostConstants: 27, lengthTimes: 10 }

/** The most episodes per evaluation. A number that far above the usual one is probably a typo. */
export const MAX_EPISODES = 10_000

/** The most seeds. Statistics need no more, and a larger number is probably a typo. */
export const MAX_SEEDS = 1_000

/** The most runs in one comparison. This many already take days. */
export const MAX_CELLS = 10_000
