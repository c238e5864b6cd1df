/** Limits of the strategies of averaging. */

/** A frame (another peer's encoded weights) that has waited longer than this is too stale to average, and is dropped. */
export const MAX_FRAME_AGE_MS = 60_000

/**
 * The largest frame, in bytes, for which `auto` chooses `broadcast`. With that strategy, every peer receives every other peer's snapshots.
 */
export const AUTO_GOSSIP_FRAME_BYTES = 65_536

/** How many random partners a round tries after the partner that the rule assigned was busy or absent. */
export const FALLBACK_PARTNERS = 2

/**
 * The range of push-sum weights that are sent and accepted. The minimum keeps repeated halving from losing precision, and the maximum keeps
 * one peer from holding the whole swarm's weight.
 */
export const MIN_PUSH_WEIGHT = 1 / 64
export const MAX_PUSH_WEIGHT = 64

/**
 * The most received push-sum messages waiting to be averaged, and the most sent ones waiting for a reply. Each holds a copy of the model.
 */
export const MAX_PUSHES_KEPT = 16

/**
 * How many ids of accepted push-sum messages are remembered to detect duplicates. That covers ten minutes of retries at five messages a
 * second.
 */
export const MAX_PUSHES_REMEMBERED = 4_096

/** Retries with a busy parameter server: the mean pause in milliseconds, randomised by ±50 %, and the most attempts per round. */
export const SERVER_RETRY_MS = 20
export const SERVER_ATTEMPTS = 50
