/**
 * Limits of population-based training between peers (`--search`). A candidate is a model with its own hyperparameters, and a claim is the
 * message in which a peer reports the scores of its candidates. In a selection, a peer evaluates candidates that claim a higher score than
 * its own, and copies the weights and hyperparameters of one that really is better.
 */

/**
 * Milliseconds between checks of which peers are present, and between repeats of a claim for a new peer. It equals the heartbeat period.
 */
export const LOOK_MS = 2_000

/** An unchanged claim is published again after this many periods of LOOK_MS, for peers that missed it. */
export const CHECKS_PER_CLAIM = 15

/**
 * How many times a claim is repeated after a peer joins, because at first the newcomer may not be known to subscribe to claims, and would
 * miss them.
 */
export const CLAIM_REPEATS = 2

/** The shortest interval between this peer's claims, in milliseconds. The learner reports progress no more often than this. */
export const CLAIM_GAP_MS = 100

/** The rate limit for one peer's claims: twice what an honest peer sends. */
export const CLAIM_RATE = { perSecond: 20, burst: 60 }

/**
 * Milliseconds that a joiner waits to be told its position in the order of joining, which determines its first learning rates. That is
 * ample, since its source peer has just sent it a whole snapshot.
 */
export const PLACE_TIMEOUT_MS = 2_000

/** The highest joining position that fits in one byte. Only the first few positions affect the search. */
export const LAST_PLACE = 255

/** The most peers whose claims are kept. They take at most 8 MB, and a larger population does not improve selection. */
export const MAX_CLAIMANTS = 256

/** The most records of one candidate copying another that the status lists: enough for a whole run with 32 peers. */
export const KEPT_COPIES = 160

/**
 * The most peers whose candidates are checked after each score of a local candidate. The number is small because each check takes two
 * evaluations. It is above 1 so that a single dishonest peer cannot keep honest ones from being checked.
 */
export const CHECKS_PER_SCORE = 3

/**
 * For how many selections a peer is excluded after a false claim or an unusable candidate. The number doubles with each further offence.
 */
export const BARRED_SELECTIONS = 2

/** The most doublings of a peer's exclusion, which then lasts about a dozen times the run's step budget (`horizonSteps`). */
export const MOST_DOUBLINGS = 6
