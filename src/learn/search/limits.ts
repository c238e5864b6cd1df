/** Limits of population-based training. */

/**
 * The fewest candidates (`members` in the code) of a search, however few peers it has. Candidates in the worse half copy better ones, and
 * with fewer they would have too little choice.
 */
export const LEAST_MEMBERS = 4

/**
 * The selection rounds within `horizonSteps`. More rounds favour changes that pay at once, such as a falling learning rate.
 * [Multiple-Frequencies PBT]
 */
export const SELECTIONS = 10

/** The selection round from which a peer's candidates are judged, because early returns say little about hyperparameters. */
export const FIRST_SELECTION = 2

/** The standard errors by which a rival's score must exceed a candidate's before the two are compared on fresh episodes (a "check"). */
export const NOMINATION_ERRORS = 1.5

/**
 * The standard errors by which a challenger must beat a candidate on the same fresh episodes. Only then is the challenger copied. An
 * equally good challenger passes by luck once in 26 checks of ten episodes.
 */
export const CHECK_ERRORS = 2

/**
 * The standard errors by which the score that another peer reports for a candidate may exceed this peer's measurement of it. The margin is
 * wide because both numbers are noisy, and the best of many reported scores tends to be a lucky one.
 */
export const CLAIM_ERRORS = 6

/**
 * The most episodes per environment in a candidate's evaluation. Fewer are played if they would take more steps than the candidate trains
 * between two evaluations.
 */
export const MOST_EPISODES_EACH = 4

/** The scores that a candidate keeps: more than it gets in a run of `horizonSteps`. */
export const KEPT_SCORES = 48

/**
 * The number of recent score and copy events that a learner keeps for its peer, which reads them ten times a second. This is enough for a
 * whole run.
 */
export const KEPT_EVENTS = 64

/**
 * The most consecutive divergences without any candidate finishing its turn of training. Beyond this, the environment is assumed to be at
 * fault, and the run ends.
 */
export const MOST_DIVERGENCES = 12

/**
 * A candidate that copies another draws this many perturbations of the copied hyperparameters. It takes the perturbation that most
 * consistently continues in the direction from its own old values to the copied values.
 */
export const PERTURBATIONS = 4

/**
 * The intervals from which the first candidates draw their learning rate, except for the candidate that keeps the user's hyperparameters.
 * Each entry starts an interval of width RATE_PLACE_WIDTH, both as fractions of the searched range. Fixed intervals are needed because
 * three uniform draws miss the top sixth of the range six times in ten, and small perturbations cannot get there across rates that are all
 * bad.
 */
export const RATE_PLACES = [0.9, 0, 0.67, 0.23] as const
export const RATE_PLACE_WIDTH = 0.1
/** How many entries at the start of RATE_PLACES lie at an end of the searched range. */
export const END_PLACES = 2
