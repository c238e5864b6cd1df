/** Limits on what is known of other peers and heard from them: beacons, addresses, trust: each with its unit and the reason for its value. */

/** Authors remembered; the least recently heard is forgotten first. 4096 states of about 2 KiB are 8 MiB. */
export const MAX_AUTHORS = 4096

/** Partners that stand for all where a median is taken in every round: that of 32 lies between the swarm's quartiles in 99 of 100 draws. */
export const SAMPLED_PARTNERS = 32

/** Frames accepted and not yet mixed; 64 of at most 1 MiB each bound the memory that strangers can make us hold. */
export const MAX_PENDING_FRAMES = 64

/** Time between beacons: at least 2 s, and 50 ms per peer known, so that a swarm of any size hears at most 20 beacons a second. */
export const BEACON_PERIOD_MS = 2_000
export const BEACON_PERIOD_PER_PEER_MS = 50

/**
 * The same for runs with partners in groups, whose peers count on each other less: at most 10 beacons a second are heard, as in a swarm of 20. They
 * learn from partners who is gone (missing.ts).
 */
export const CALM_BEACON_PERIOD_PER_PEER_MS = 100

/** Such a peer also makes so many rounds between two beacons, and looks every so many milliseconds: else a slow run spends more on beacons than on mixing. */
export const CALM_ROUNDS_PER_BEACON = 2
export const CALM_LOOK_MS = 500

/** It waits for its rounds at most so long for each peer that is there, and in all: a few peers have no witnesses, and a dashboard should move. */
export const CALM_LONGEST_PER_PEER_MS = 500
export const CALM_LONGEST_MS = 15_000

/** Peers that must have failed to reach another before it counts as silent: one alone may be at fault itself. */
export const MISSING_WITNESSES = 2

/** A peer that was called missing and answered is not called so again for this long: some peers behind NAT are never reached by all. */
export const EXCUSED_MS = 600_000

/** After a connection opens the next beacon follows this soon, so that both sides know each other at once. */
export const GREETING_DELAY_MS = 150

/** Beacons accepted per author: 1 per second on average, and at once those of a minute in which this peer or the network stood still. */
export const BEACON_RATE_PER_SECOND = 1
export const BEACON_BURST = 60

/** Own beacons at once, when many connect: released peers accept 5, and neither a delayed one nor the goodbye may be too many. */
export const OWN_BEACON_BURST = 3

/** A peer is `silent` after this many of its beacon periods without a word. */
export const SILENT_AFTER_PERIODS = 3

/** No swarm has had more rounds: one every 200 ms makes as many in 27 years. Claims above it count as this, and stay far from where counters end. */
export const MAX_EPOCH = 4_294_967_296

/** Digest and sketch in beacons are refreshed at most this often. */
export const SKETCH_PERIOD_MS = 2_000

/** Milliseconds between two of them for each parameter, where that is longer: copying, hashing and sketching then take about 3 % of a core. */
export const SKETCH_MS_PER_PARAMETER = 0.0005

/** An author counts in swarm estimates this long after its last accepted mix. */
export const RECENT_MIX_MS = 30_000

/** One dial of a join address: refused, another network or another version is known within this time. */
export const DIAL_TIMEOUT_MS = 5_000

/** One request of the state protocol; a range is at most 65,000 bytes, so even 64 KiB/s answers in 1 s. */
export const REQUEST_TIMEOUT_MS = 5_000

/** A peer that reaches others only through relays for so long tells its user: by then no direct connection will come about. */
export const RELAYED_ONLY_AFTER_MS = 10_000

/** Connections a peer opens by itself towards authors that it hears of. More come from others; gossip needs about 6. */
export const TARGET_CONNECTIONS = 8

/** Redialling known addresses: first delay, doubling up to the last, each with jitter of a half. */
export const REDIAL_FIRST_MS = 1_000
export const REDIAL_LAST_MS = 30_000

/** A peer that was connected in the last two minutes is dialled again after the first delay every time: a gap of the network, a restart. */
export const LOST_LATELY_MS = 120_000

/** Peers that are dialled at a time. Those that are gone take DIAL_TIMEOUT_MS each. */
export const REDIALS_AT_ONCE = 16

/** Milliseconds that one address of a peer has to itself before the next is tried beside it. [RFC 8305, section 5] */
export const DIAL_HEAD_START_MS = 250

/** Of two peers that could dial each other through a relay, the one with the higher id waits so long for the other: three rounds of punching. */
export const RELAYED_TURN_MS = 15_000

/** Addresses kept per author and in all. */
export const MAX_ADDRESSES_PER_AUTHOR = 8

/** Below this trust an author is muted: three frames in a row that no honest peer sends. */
export const MUTE_BELOW = 0.2

/** From this trust on a muted author is heard again: eight minutes after the third offence. */
export const UNMUTE_AT = 0.5

/** What an author's trust lacks halves in this time. */
export const TRUST_HALF_LIFE_MS = 600_000

/** What an offence leaves of its author's trust: a half, where no honest peer can have made the message. */
export const DEFAULT_PENALTY = 0.5

/**
 * Causes that weigh otherwise. What comes too often is dropped anyway, and only a flood of it mutes; what is over a limit that all share is
 * no single peer's fault; implausible rewards may be a great find; a peer that is far from all others for a while (average/limits.ts) lies or is lost, and is
 * muted; a source peer may be far from beacons that are old; two messages of one number are a lie or a restored backup.
 */
export const PENALTIES: Readonly<Record<string, number>> = {
  rate_limited: 0.999,
  rate_limited_total: 1,
  quota: 1,
  far: 0.17,
  far_donor: 0.7,
  stale_beacon: 0.9,
  implausible_experience: 0.8,
  stale_version: 0.8,
}

/** Beacons of all authors together, per second and at once: a swarm of any size sends at most 20 a second, which is 1,200 in a minute of standing still. */
export const TOTAL_BEACON_RATE = { perSecond: 50, burst: 1_200 }

/** Milliseconds between rounds, and between looks for experience, while the learner holds: no updates pace them then. */
export const HOLDING_PERIOD_MS = 200

/** Beacons that a credential goes out with after a peer came: the first may leave before gossip has a path to it, and one more may be lost. */
export const CREDENTIAL_REPEATS = 3

/** Otherwise it goes out with one beacon in so many, twice a minute in a small swarm: for a peer that missed all those. */
export const CREDENTIAL_EVERY_BEACONS = 15

/** Credentials accepted per author: an honest one sends one with a beacon, and answers at most every GREETING_DELAY_MS. */
export const CREDENTIAL_RATE = { perSecond: 10, burst: 60 }

/** Peers with another secret that are warned of: anybody can claim one, and a few tell the story. */
export const MAX_WRONG_SECRETS_TOLD = 3

/** What is left of an author's earlier steps and times in its pace after each beacon: about five beacons count, since steps come a rollout at a time. */
export const PACE_FADING = 0.8
