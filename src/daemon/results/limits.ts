/** Limits of the comparison by which a data folder's best policy is chosen when it is loaded. */

/** The seed from which each round's seed is derived. It is fixed, so that loading twice gives the same policy. */
export const COMPARISON_SEED = 1

/** The fewest episodes of the first round. With fewer, not even a collapse is beyond noise. */
export const FIRST_EPISODES = 8

/** Two policies begin no further round after this many steps. Where steps are cheap this limit comes first, so the clock decides nothing. */
export const MOST_PAIR_STEPS = 50_000

/** The time for the rounds after the first, of all policies together, in milliseconds. An export then takes about 20 s at most. */
export const FURTHER_ROUNDS_MS = 8_000

/** A comparison is given up after this time, even within an episode, in milliseconds. */
export const GIVE_UP_MS = 60_000
