/** Limits of what peers send in rounds with a common start: each with its unit and the reason for its value. */

/** The most peers in a round. Each peer sends its change to all others, and keeps only 20 connections. */
export const MAX_ROUND_PEERS = 16

/** The largest round number or step count in a contribution. No run reaches it, and sums of such counts stay exact in float64. */
export const MAX_COUNT = 1e14
