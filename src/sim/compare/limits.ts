/** Limits of comparisons. */

/** The environment steps per peer if `--until` gives none. Small environments are solved by then. */
export const DEFAULT_STEPS = 100_000

/**
 * The number of evaluations in a single-peer run. A return counts as sustained by the mean of eight consecutive evaluations, which then
 * span a sixth of the run.
 */
export const EVALUATIONS_OF_A_RUN = 48

/** The fewest episodes on which a final policy is evaluated. The standard error of their mean is a tenth of the returns' deviation. */
export const FINAL_EPISODES = 100

/**
 * A sustained return counts as clearly above a baseline if it exceeds the baseline by `errors` standard errors. If there are at most
 * `mostConstants` constant actions, all are tried; that covers three continuous actions at three levels each. The episodes of constant
 * actions are cut at `lengthTimes` times the length of the longest episode with random actions.
 */
export const BASELINES = { errors: 2, mostConstants: 27, lengthTimes: 10 }

/** The most episodes per evaluation. A number that far above the usual one is probably a typo. */
export const MAX_EPISODES = 10_000

/** The most seeds. Statistics need no more, and a larger number is probably a typo. */
export const MAX_SEEDS = 1_000

/** The most runs in one comparison. This many already take days. */
export const MAX_CELLS = 10_000

/**
 * The time for the episodes that score an ordinary run, unless their number is given: `share` of its training time, but at least `leastMs`.
 * Only a slow simulator plays fewer episodes because of it.
 */
export const SCORE_TIME = { share: 1 / 6, leastMs: 30_000 }

/** An outcome that a sample lacks comes at most this often in as many further episodes, at 95 % confidence (the rule of three). */
export const UNSEEN_LOSSES = 3

/** A gap that would need more seeds than this to become clear is reported as too small to find. */
export const MOST_ADVISED_SEEDS = 100
