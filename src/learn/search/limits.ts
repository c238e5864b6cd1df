/** Limits of population-based training: each with its unit and the reason for its value. */

/**
 * The fewest candidates (`members` in the code) of a search, however few peers it has. With fewer, the worse half has too little to choose
 * from.
 */
export const LEAST_MEMBERS = 4

/** The selection rounds within `horizonSteps`. More rounds favour changes that pay at once, such as a falling learning rate. [MF-PBT] */
export const SELECTIONS = 10

/** The selection round from which a peer's candidates are judged, because early returns say little about hyperparameters. */
export const FIRST_SELECTION = 2

/** The standard errors by which a score must exceed another one to be worth checking. */
export const NOMINATION_ERRORS = 1.5

/**
 * The standard errors by which a challenger must beat a candidate on the same fresh episodes. An equally good one does so once in 26 checks
 * of ten episodes.
 */
export const CHECK_ERRORS = 2

/**
 * The standard errors by which a claimed score may exceed the result of checking it. Both are noisy, and the best of many claims is a lucky
 * one.
 */
export const CLAIM_ERRORS = 6

/** The most episodes per environment in a candidate's evaluation. Fewer are played if they would take more steps than a training turn. */
export const MOST_EPISODES_EACH = 4

/** The scores that a candidate keeps: more than it gets in a run of `horizonSteps`. */
export const KEPT_SCORES = 48

/** The events that a learner keeps for its peer to read, which happens ten times a second. This is enough for a whole run. */
export const KEPT_EVENTS = 64

/** The most consecutive divergences without a finished turn. Beyond this, the environment is assumed to be at fault, and the run ends. */
export const MOST_DIVERGENCES = 12

/** A candidate that copies another draws this many perturbations, and takes the one that leads furthest from its own old values. */
export const PERTURBATIONS = 4

/**
 * The positions in the learning rate's range, as shares of it, from which the first candidates other than the creator's own draw their
 * rate. Three free draws miss the top sixth of the range six times in ten, and perturbations do not cross a stretch of rates that are all
 * bad.
 */
export const RATE_PLACES = [0.9, 0, 0.67, 0.23] as const
export const RATE_PLACE_WIDTH = 0.1
/** The first this many entries of RATE_PLACES are the ends of the range. */
export const END_PLACES = 2
