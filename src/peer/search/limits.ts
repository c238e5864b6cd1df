/** Limits of a search between peers: each with its unit and the reason for its value. */

/** Milliseconds between two looks at who is there, and between two repetitions of a claim for a peer that came: a beacon's period. */
export const LOOK_MS = 2_000

/** Looks after which an unchanged claim goes out again, for those who missed it. */
export const LOOKS_PER_CLAIM = 15

/** Times that it goes out after a peer came, whose subscription may not be known at first. */
export const CLAIM_REPEATS = 2

/** Milliseconds between two own claims, at least: a learner reports no more often. */
export const CLAIM_GAP_MS = 100

/** Claims that one peer may send: twice what an honest one does. */
export const CLAIM_RATE = { perSecond: 20, burst: 60 }

/** Milliseconds that a joiner waits for its place: its source peer has just sent it a whole snapshot. */
export const PLACE_TIMEOUT_MS = 2_000

/** The last place that one byte holds; only the first few have a meaning. */
export const LAST_PLACE = 255

/** Peers whose claims are kept: 8 MB at most, and a larger population selects no better. */
export const MAX_CLAIMANTS = 256

/** Copies that the status shows: those of a whole run of 32 peers. */
export const KEPT_COPIES = 160

/** Peers that a member checks for one score: each check takes two evaluations, and one liar must not use up the selection. */
export const CHECKS_PER_SCORE = 3

/** Selections for which a peer is left out after a claim that did not hold, or a member that could not be used; twice as many each further time. */
export const BARRED_SELECTIONS = 2

/** How often that doubles: to a dozen times `horizonSteps`. */
export const MOST_DOUBLINGS = 6
