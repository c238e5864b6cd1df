/**
 * Limits for synchronous rounds, in which all peers train from the same parameters and then combine their changes into one common step
 * (step.ts).
 */

/**
 * A peer's parameter change is rejected if its norm exceeds this multiple of the median change's norm. Honest changes vary with the peers'
 * speeds, but by less than this.
 */
export const MAX_CHANGE_OVER_MEDIAN = 30

/**
 * A peer's parameter change is rejected if its norm exceeds this multiple of sqrt(n + |parameters|^2), for n parameters. No real iteration
 * changes the parameters that much. Unlike a comparison with the median, this bound also works if most changes are too large.
 */
export const MAX_CHANGE_OVER_PARAMETERS = 10
