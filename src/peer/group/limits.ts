/**
 * Limits of a group of trusted peers that train in step (group.ts).
 *
 * An iteration is one rollout, of which each member collects a share, and the updates on it.
 */

/** A group's state has three float32 for each parameter: its value and the optimiser's two moments. */
export const STATE_BYTES_PER_PARAMETER = 12

/** The most parameters for gradient averaging. A group's state must fit in one message. */
export const MAX_PARAMETERS = 8_000_000

/**
 * The bytes that a message allows for `sums`, the statistics that members add up, not counting those of the normalisers: three float64 for
 * each of 16,384 minibatches.
 */
export const SUMS_BYTES = 400_000

/**
 * A presence message announces a peer's group and speed. An unchanged one is repeated every `leastMs`, or every `perPeerMs` times the
 * number of peers if that is longer, so that a peer receives at most four a second. It expires after `periods` such intervals.
 */
export const PRESENCE = { leastMs: 2_000, perPeerMs: 250, periods: 3.5 }

/** The largest presence message, in bytes. It lists the ids of a full group. */
export const MAX_PRESENCE_BYTES = 2_048

/** Milliseconds between searches for a group by a peer that is in none, unless a message wakes it sooner. */
export const LOOK_PERIOD_MS = 250

/** The most messages buffered per peer. A member can be ahead of another by at most one status, one state and two contributions. */
export const KEPT_MESSAGES = 8

/**
 * The deadline for a member is the time of `iterations` iterations plus `leastMs`, which covers a busy machine or a lost TCP segment.
 * `firstMs` replaces `leastMs` in a group's first iteration, in which a member also copies the state and may recreate its environments.
 * Whatever speeds the others claim, an iteration counts as at most `timesAlone` times what it would take this peer alone.
 */
export const DEADLINE = { iterations: 2, leastMs: 1_000, firstMs: 5_000, timesAlone: 4 }

/**
 * How long a join request waits for others, so that newcomers enter together. A peer in no group waits for `iterations` of its iterations,
 * and at most `mostMs`. Once a request has waited for `groupMs`, a group ends its rollout early to admit the newcomer. It shortens at most
 * `rollouts` rollouts per request.
 */
export const GATHERING = { iterations: 0.125, mostMs: 3_000, groupMs: 2_000, rollouts: 2 }

/**
 * How long most members wait for another member's rollout before that member ends it early: the time of `iterations` iterations plus
 * `leastMs`. Ending it sooner would not pay, because waiting members can collect their next rollout meanwhile, and every new rollout length
 * allocates buffers.
 */
export const PATIENCE = { iterations: 0.25, leastMs: 20 }

/**
 * The backoff after an unanswered join request, in milliseconds; it doubles from `first` to `last`. It is needed because a request
 * shortens the group's rollouts.
 */
export const JOIN_REQUEST_AGAIN_MS = { first: 500, last: 120_000 }

/** Milliseconds after which a peer that is joining a group redials a member, or another newcomer, that it has not reached. */
export const REDIAL_MS = 5_000

/**
 * `least` is a member's smallest share of the rollout, as a fraction of an equal share. Shares change only if one is off by the fraction
 * `tolerance`, because a change reallocates the rollout.
 */
export const SHARE = { least: 0.125, tolerance: 0.06 }

/**
 * The weight of the latest iteration in the running means of iteration times is its duration divided by `perMs`, clamped between `least`
 * and `most`.
 */
export const TIME_WEIGHT = { least: 0.1, most: 0.5, perMs: 20_000 }

/** The shortest interval, in milliseconds, over which a peer outside a group measures its speed. */
export const TIMED_MS = 200

/** Milliseconds in which a new process may be several times slower than later, because its code is still being compiled. */
export const WARMING_MS = 2_000

/**
 * A member leaves a group that has not been worthwhile for `iterations` iterations and `leastMs`, so that a stall is not enough. Where
 * iterations are long, `mostMs` suffices.
 */
export const POOR = { iterations: 20, leastMs: 5_000, mostMs: 15_000 }

/**
 * Link probes: the number of round trips, of which the fastest counts; the size of the bandwidth probe; the timeout; and the interval
 * between probes, which doubles.
 */
export const PROBE = { trips: 3, bytes: 65_536, timeoutMs: 2_000, againMs: { first: 1_000, last: 30_000 } }
