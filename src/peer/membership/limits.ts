/** Limits on heartbeats, addresses and trust scores. */

/** The most peers that are remembered; the least recently heard is forgotten first. 4,096 records of about 2 KiB take 8 MiB. */
export const MAX_REMOTE_PEERS = 4096

/**
 * In every averaging round, a peer aligns its round number with the median of at most this many other peers' numbers. The median of 32 lies
 * between the swarm's quartiles 99 % of the time.
 */
export const SAMPLED_PARTNERS = 32

/**
 * The most accepted frames (other peers' encoded weights) waiting to be averaged. 64 frames of at most 1 MiB bound the memory that
 * untrusted peers can make us hold.
 */
export const MAX_PENDING_FRAMES = 64

/**
 * The time between heartbeats: 50 ms per live peer, and at least 2 s. A peer thus receives at most 20 heartbeats a second in a swarm of any
 * size.
 */
export const HEARTBEAT_PERIOD_MS = 2_000
export const HEARTBEAT_PERIOD_PER_PEER_MS = 50

/**
 * Replaces HEARTBEAT_PERIOD_PER_PEER_MS in runs with the partner rule `groups`, which is meant for large swarms, so that at most 10
 * heartbeats a second are received, as in a swarm of 20. Such peers depend less on heartbeats, because they report missing partners to each
 * other (missing.ts).
 */
export const CALM_HEARTBEAT_PERIOD_PER_PEER_MS = 100

/**
 * With the partner rule `groups`, a peer also waits for this many rounds between heartbeats, checking every CALM_LOOK_MS. Otherwise a slow
 * run would spend more on heartbeats than on averaging.
 */
export const CALM_ROUNDS_PER_HEARTBEAT = 2
export const CALM_LOOK_MS = 500

/**
 * With the partner rule `groups`, the longest that a heartbeat is delayed to wait for averaging rounds, per live peer and overall. The
 * delay is limited because a small swarm has too few peers to report a missing one, and a dashboard should keep updating.
 */
export const CALM_LONGEST_PER_PEER_MS = 500
export const CALM_LONGEST_MS = 15_000

/** How many peers must fail to reach a peer before it counts as silent. A single reporter may be at fault itself. */
export const MISSING_WITNESSES = 2

/**
 * A peer that was reported missing but then responded cannot be reported again for this long. Some peers behind NAT are never reachable by
 * all others.
 */
export const EXCUSED_MS = 600_000

/** After a connection opens the next heartbeat follows this soon, so that both sides know each other at once. */
export const GREETING_DELAY_MS = 150

/** The rate limit for one peer's heartbeats: 1 per second, with a burst that covers a one-minute stall of this peer or the network. */
export const HEARTBEAT_RATE_PER_SECOND = 1
export const HEARTBEAT_BURST = 60

/** The most heartbeats that this peer sends in a burst, as when many peers connect. Each is gossiped to the whole swarm. */
export const OWN_HEARTBEAT_BURST = 3

/** A peer is marked `silent` after this many heartbeat periods without a message. */
export const SILENT_AFTER_PERIODS = 3

/**
 * Reported round numbers are capped at this value, which keeps counters far from overflow. At one round every 200 ms, reaching it takes 27
 * years.
 */
export const MAX_EPOCH = 4_294_967_296

/** A heartbeat has a sketch (a small random projection) of the sender's weights. The sketch is refreshed at most this often. */
export const SKETCH_PERIOD_MS = 2_000

/**
 * For a large model, the milliseconds per parameter between refreshes of a heartbeat's sketch. Refreshing then takes at most about 3 % of a
 * core.
 */
export const SKETCH_MS_PER_PARAMETER = 0.0005

/** A peer counts in swarm estimates for this long after the last averaging step with it. */
export const RECENT_MIX_MS = 30_000

/** Milliseconds for dialling a peer. A refusal, a different network or a different version shows within this time. */
export const DIAL_TIMEOUT_MS = 5_000

/**
 * Milliseconds for one direct request. A download is requested in ranges of at most 65,000 bytes, each of which takes 1 s even at 64 KiB/s.
 */
export const REQUEST_TIMEOUT_MS = 5_000

/** A peer warns its user after it has had only relayed connections for this long. By then a direct connection is unlikely to succeed. */
export const RELAYED_ONLY_AFTER_MS = 10_000

/** A peer dials the peers that it knows of until it has this many connections. Others may add more; gossip needs about 6. */
export const TARGET_CONNECTIONS = 8

/** The delay before redialling a known address. It doubles from the first value to the last, with ±50 % jitter. */
export const REDIAL_FIRST_MS = 1_000
export const REDIAL_LAST_MS = 30_000

/** A peer that was connected within this time is redialled without backoff, because it is probably just restarting or briefly offline. */
export const LOST_LATELY_MS = 120_000

/** The most peers that are redialled at once. A dial to one that is gone takes DIAL_TIMEOUT_MS. */
export const REDIALS_AT_ONCE = 16

/** Milliseconds that a dial to one of a peer's addresses runs alone before the next address is tried in parallel. [RFC 8305, section 5] */
export const DIAL_HEAD_START_MS = 250

/**
 * If two peers could dial each other through a relay, the one with the higher id waits this long for the other. That covers three
 * hole-punching attempts.
 */
export const RELAYED_TURN_MS = 15_000

/** The most announced addresses that are used per peer. */
export const MAX_ANNOUNCED_ADDRESSES = 8

/**
 * A peer is muted (its weights and experience are ignored) when its trust score falls below this, which takes three consecutive messages
 * that no honest peer would send.
 */
export const MUTE_BELOW = 0.2

/** A muted peer is unmuted when its trust score recovers to this, eight minutes after the third offence. */
export const UNMUTE_AT = 0.5

/** The gap between a peer's trust score and 1 halves in this time. */
export const TRUST_HALF_LIFE_MS = 600_000

/** The factor by which a message that no honest peer could have sent multiplies its sender's trust score. */
export const DEFAULT_PENALTY = 0.5

/**
 * Factors for the offences that differ from DEFAULT_PENALTY:
 * - `rate_limited`: excess messages are dropped anyway, so only a flood mutes the sender.
 * - `rate_limited_total`, `quota`: exceeding a shared limit is no single peer's fault.
 * - `left_out`: a parameter change that was excluded for working against the others needs no further penalty.
 * - `far`: a peer that stays far from all others (average/limits.ts) is dishonest or has diverged, and is muted immediately.
 * - `far_donor`: weights downloaded from a peer may only seem far from the swarm's, because the heartbeats that they are compared with are
 *   old.
 * - `implausible_experience`: implausible rewards may be a real discovery.
 * - `stale_beacon`, `stale_version`: two messages with the same number may come from a restored backup rather than an attack.
 */
export const PENALTIES: Readonly<Record<string, number>> = {
  rate_limited: 0.999,
  rate_limited_total: 1,
  quota: 1,
  left_out: 1,
  far: 0.17,
  far_donor: 0.7,
  stale_beacon: 0.9,
  implausible_experience: 0.8,
  stale_version: 0.8,
}

/**
 * The rate limit for heartbeats from all peers together. A swarm of any size sends at most 20 a second, so a one-minute stall queues 1,200.
 */
export const TOTAL_HEARTBEAT_RATE = { perSecond: 50, burst: 1_200 }

/** Milliseconds between averaging rounds, and between checks for experience, while the learner is paused and no updates set the pace. */
export const HOLDING_PERIOD_MS = 200

/**
 * The number of heartbeats with which a credential (a peer's name and proof of the run's secret) is published after a peer joins. The first
 * may go out before gossip has a path to that peer, and another may be lost.
 */
export const CREDENTIAL_REPEATS = 3

/**
 * A credential is also published with every this many heartbeats (twice a minute in a small swarm), for peers that missed the earlier ones.
 */
export const CREDENTIAL_EVERY_HEARTBEATS = 15

/**
 * The rate limit for one peer's credentials. An honest peer sends at most one per heartbeat, and answers newcomers at most every
 * GREETING_DELAY_MS.
 */
export const CREDENTIAL_RATE = { perSecond: 10, burst: 60 }

/**
 * The most peers with a different secret that are warned about. Any peer can trigger that warning, and a few are enough to make the point.
 */
export const MAX_WRONG_SECRETS_REPORTED = 3

/**
 * The decay per heartbeat of the sums from which a peer's speed is estimated. About five heartbeats count, which is needed because steps
 * arrive a rollout at a time.
 */
export const PACE_FADING = 0.8

/**
 * Thresholds for deciding that one replica is far behind another (standings.ts). Gaps are measured in periods: one period is the progress
 * that a replica makes in `--period` updates.
 */
export const BEHIND = {
  /** The gap must exceed this many periods. Averaging closes a smaller gap as fast as a download would. */
  leastPeriods: 4,
  /**
   * If two replicas were never known to be in sync, the gap must also exceed this share of the leader's progress or `mostPeriods`,
   * whichever is less. The margin is needed because the counts in heartbeats are seconds old.
   */
  share: 0.1,
  mostPeriods: 500,
  /**
   * Since the replicas were last in sync, the leader must have made more than this many times the other's progress. Otherwise both have
   * learned something worth keeping, and they average.
   */
  gainTimes: 4,
  /** Peers count as out of contact after this many heartbeat periods without a heartbeat. A single lost heartbeat stays below the limit. */
  silentHeartbeats: 2.5,
  /**
   * A peer that is behind is ignored for at most this many heartbeats, because untrusted peers and early versions can catch up only by
   * averaging.
   */
  ignoredHeartbeats: 15,
  /** The most peers for which a checkpoint records when their replicas were last in sync with this one. Each takes about 150 bytes. */
  savedPeers: 32,
  /**
   * A slow peer raises its update count to that of the peers it averages with once it lags by this many periods. The value is below
   * `leastPeriods`, so that the peer never appears to be behind.
   */
  followedPeriods: 2,
}

/** How many peers that could not join are listed. New identities cost nothing, so they must not crowd out the peers that train. */
export const MAX_FAILED_JOINS = 16

/** The rate of warnings about peers that could not join: a few friends at once, and then one a minute. */
export const FAILED_JOIN_WARNINGS = { perSecond: 1 / 60, burst: 8 } as const
