/** Limits of the common step: each with its unit and the reason for its value. */

/** A change is refused if it is so many times as long as the median one. Honest changes differ less, by the peers' speeds. */
export const MAX_CHANGE_OVER_MEDIAN = 30

/**
 * A change is refused if it is so many times as long as the parameters, each taken as 1 at least. No iteration does that, and the bound holds where
 * most changes are too long.
 */
export const MAX_CHANGE_OVER_PARAMETERS = 10
