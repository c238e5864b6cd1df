/** Limits on the parameter snapshots ("frames") that other peers send. */

/**
 * A frame is rejected if its norm exceeds this multiple of our own parameters' norm. Honest replicas of one run never differ by a factor of
 * a thousand.
 */
export const MAX_NORM_RATIO = 1_000

/**
 * Rate limits for parameter frames in bytes, per sender and in total. Each frame costs a hash and two passes over its data on the main
 * thread. A frame counts as at least MIN_FRAME_COST_BYTES, which limits a sender to 256 small frames a second.
 */
export const FRAME_BYTE_RATE = { perSecond: 4_194_304, burst: 8_388_608 }
export const TOTAL_FRAME_BYTE_RATE = { perSecond: 33_554_432, burst: 67_108_864 }
export const MIN_FRAME_COST_BYTES = 16_384

/** A sender above this rate, four times FRAME_BYTE_RATE, is flooding. If it is a direct neighbour, the network lowers its score. */
export const FLOOD_BYTE_RATE = { perSecond: 16_777_216, burst: 33_554_432 }

/**
 * The most senders from one public IP address, and from one subnet, whose snapshots are averaged. That is enough for a household or a lab,
 * but limits an attacker with many identities.
 */
export const MAX_SENDERS_PER_ADDRESS = 4
export const MAX_SENDERS_PER_SUBNET = 8

/** Milliseconds after its last accepted snapshot at which a sender no longer counts towards the limits per address and subnet. */
export const QUOTA_MEMORY_MS = 60_000

/**
 * The rate limit for `refused` events, so that a flood of bad messages does not become a flood of events. The counters still count every
 * rejection.
 */
export const REPORTED_REFUSALS = { perSecond: 5, burst: 50 }

/**
 * A gossiped parameter delta is dropped if it is this many messages older than its sender's newest. By then, the parameter ranges in the
 * later messages have corrected most of the error from missing it.
 */
export const LATE_CHANGES = 8
