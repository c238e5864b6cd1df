/** Limits of what peers send in rounds with a common start: each with its unit and the reason for its value. */

/** Peers of a round: each sends its change to all others, and keeps 20 connections. */
export const MAX_ROUND_PEERS = 16

/** Rounds and steps that a contribution may count: more than any run makes, and sums of them stay exact. */
export const MAX_COUNT = 1e14
