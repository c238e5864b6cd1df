/** Limits of the common step: each with its unit and the reason for its value. */

/**
 * A change is refused if it is so many times as long as the median one. Honest changes differ less: by the peers' speeds, and by the momentum that a
 * joiner lacks.
 */
export const MAX_CHANGE_OVER_MEDIAN = 30

/**
 * A change is refused if it is so many times as long as the parameters, each taken as 1 at least. No iteration does that, and the bound holds where
 * most changes are too long.
 */
export const MAX_CHANGE_OVER_PARAMETERS = 10

/** Of the outer step, which then remembers ten rounds. With a longer memory it would overshoot where the policy has to turn. */
export const MAX_MOMENTUM = 0.9

/** Times by which the reach grows in a round at most: one lucky estimate of the KL divergences must not undo the check. */
export const REACH_RISE = 1.5
