/**
 * Limits of sharing experience. With sampled experience, peers exchange a small selection of their data now and then. With shared replay,
 * each peer sends all that it collects, in "parts" of a few steps.
 */

/**
 * The updates between two exchanges of sampled experience. One other peer may supply at most a twentieth of a learner's samples. So its
 * rollouts are used at most once in 20 updates, and it takes up to 100 batches to use all the transitions of one exchange.
 */
export const EXPERIENCE_PERIOD_UPDATES = { transitions: 100, rollout: 20 } as const

/**
 * The shortest interval between exchanges of sampled experience, as a multiple of the shortest averaging period. By default that is once a
 * second, with at most EXPERIENCE_PULLS messages of 256 KiB.
 */
export const EXPERIENCE_PACE = 5

/**
 * The number of peers asked for experience at a time. Each may supply a twentieth of a learner's samples and all together a fifth, so four
 * are enough.
 */
export const EXPERIENCE_PULLS = 4

/** The rate limit for one peer's requests for experience, each of which can return 256 KiB. It is five times what an honest peer needs. */
export const EXPERIENCE_REQUEST_RATE = { perSecond: 5, burst: 20 }

/** With shared replay, the most peers whose parts are fetched. It is about the number of connections that a peer keeps. */
export const MAX_COLLECTORS = 20

/** The most parts kept for other peers to fetch. They take at most 8 MiB. */
export const KEPT_PARTS = 32

/** The rate limit for one peer's requests for parts. It is below the network's limit on a peer's requests of all kinds. */
export const PART_REQUEST_RATE = { perSecond: 350, burst: 700 }

/**
 * The shortest interval at which a peer offers new parts, in milliseconds. If parts come faster than this, updates dominate the
 * time and sharing saves none.
 */
export const PART_PACE_MS = 10

/**
 * How many parts a peer with several environment workers offers at a time. One is collected during the pause of PART_PACE_MS, and one while
 * the peer waits for its learner's answer. A peer that steps n times the run's number of environments offers n times as many.
 */
export const PARTS_AT_ONCE = 2

/** Milliseconds for which a request is held until the next part is ready. It is far below the 5 s timeout for a silent peer. */
export const PART_WAIT_MS = 1_000

/** Milliseconds until an unresponsive peer is asked for parts again. It is also the longest interval between checks for new peers. */
export const COLLECTORS_PERIOD_MS = 500

/**
 * The most received parts that may be queued for the learner, as during a long update, before fetching pauses. They take at most 16 MiB.
 */
export const MAX_PARTS_UNSEEN = 64

/**
 * The timeout of a request for parts is `times` the longest recent wait, which decays by `fading` per response. It is at least `leastMs`,
 * because a busy machine can stall for that long. If a lost request were repeated only after the usual 5 s timeout, the sender may no
 * longer keep its parts.
 */
export const PART_DEADLINE = { times: 2, fading: 0.9, leastMs: 250 } as const

/** How many failed requests for parts are retried immediately. A lossy link rarely loses three in a row. */
export const QUICK_RETRIES = 2

/**
 * Milliseconds over which a peer judges whether shared replay helps. The learner's measure of the time that it spends collecting covers
 * the same span.
 */
export const SHARING_WINDOW_MS = 10_000

/**
 * Sharing stops after this many consecutive windows in which it did not help. That is longer than it takes to notice a lost peer, or for a
 * slow one to catch up.
 */
export const POOR_WINDOWS = 3
