/** Limits of the comparison by which a data folder's best policy is chosen when it is loaded, and of that policy's age. */

/** The seed from which each round's seed is derived. It is fixed, so that loading twice gives the same policy. */
export const COMPARISON_SEED = 1

/** The fewest episodes of the comparison's first round. With fewer, even a collapsed policy cannot be told apart from noise. */
export const FIRST_EPISODES = 8

/**
 * The comparison of two policies begins no further round after this many steps. In a fast environment this limit is reached before the time
 * limit, so the result does not depend on the machine's speed.
 */
export const MOST_PAIR_STEPS = 50_000

/** The time for the rounds after the first, of all policies together, in milliseconds. An export then takes about 20 s at most. */
export const FURTHER_ROUNDS_MS = 8_000

/** A comparison is given up after this time, even within an episode, in milliseconds. */
export const GIVE_UP_MS = 60_000

/**
 * A policy is called far older than its run if it lacks this share of the run's training. A killed peer loses at most the minute since its
 * last checkpoint, which is less in any run of over four minutes.
 */
export const STALE_SHARE = 0.25

/** The share that applies while a peer's checkpoints fail. It is lower, because the loss grows until the user acts. */
export const STALE_SHARE_WHILE_FAILING = 0.05
