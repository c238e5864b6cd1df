/** Limits of population-based training: each with its unit and the reason for its value. */

/** Members that a search has at least, on however few peers: with fewer, the worse half has nobody to choose from. */
export const LEAST_MEMBERS = 4

/** Selections within `horizonSteps`. More favour what pays at once, such as a falling learning rate. [MF-PBT] */
export const SELECTIONS = 10

/** Of those, how many pass before a peer's members are judged: early returns say little of values. */
export const FIRST_SELECTION = 2

/** Standard errors by which a score must lie above another to be worth checking. */
export const NOMINATION_ERRORS = 1.5

/** Standard errors by which a candidate must beat a member on the same fresh episodes: an equal one does so once in 26 checks of ten episodes. */
export const CHECK_ERRORS = 2

/** Standard errors of a check by which a claim may lie above it. Both are noisy, and the best of many claims is a lucky one. */
export const CLAIM_ERRORS = 6

/** Episodes for each environment of an evaluation, at most; fewer where they would take more steps than a turn. */
export const MOST_EPISODES_EACH = 4

/** Scores that a member keeps: more than a run of `horizonSteps` gives it. */
export const KEPT_SCORES = 48

/** Events that a learner keeps for its peer, which looks ten times a second: those of a whole run. */
export const KEPT_EVENTS = 64

/** Times in a row that members may diverge without finishing a turn. Beyond, the environment is at fault, and the run ends. */
export const MOST_DIVERGENCES = 12

/** Perturbations of which a copier takes the one that leads furthest away from the values that it gives up. */
export const PERTURBATIONS = 4

/**
 * Where in its range the first members beside the creator's draw their learning rate, as shares from which on. Three free draws miss the top sixth of it
 * six times in ten, and perturbations do not cross a stretch of rates that are all bad.
 */
export const RATE_PLACES = [0.9, 0, 0.67, 0.23] as const
export const RATE_PLACE_WIDTH = 0.1
/** The first so many of them are the ends of the range. */
export const END_PLACES = 2
