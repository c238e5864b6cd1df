/** Limits of sharing experience: each with its unit and the reason for its value. */

/** Updates between two exchanges of experience: an author's rollouts are used once in 20 updates at most, a hundred batches have room for all offered transitions. */
export const EXPERIENCE_PERIOD_UPDATES = { transitions: 100, rollout: 20 } as const

/** Exchanges of experience come so many times as seldom as averaging rounds may at most: once a second by default, of at most EXPERIENCE_PULLS messages of 256 KiB. */
export const EXPERIENCE_PACE = 5

/** Peers that are asked for experience at a time: as many as may fill the largest share, a fifth, at a twentieth each. */
export const EXPERIENCE_PULLS = 4

/** Questions for experience that one peer may ask, per second and at once: five times what it can use; the answer may have 256 KiB. */
export const EXPERIENCE_REQUEST_RATE = { perSecond: 5, burst: 20 }

/** Peers whose parts of rollouts are taken in, where rollouts are pooled: about as many as a peer is connected to. */
export const MAX_COLLECTORS = 20

/** Parts of rollouts that are kept for others: a rollout of their own holds no more. */
export const KEPT_PARTS = 32

/** Questions for parts that one peer may ask, per second and at once: a released peer asks one for each part, of which workers make several every PART_PACE_MS; below the limit for all requests. */
export const PART_REQUEST_RATE = { perSecond: 350, burst: 700 }

/** Least milliseconds between two turns in which a peer passes parts on: where they come faster, updates take the time, and sharing saves none. */
export const PART_PACE_MS = 10

/** Parts of each group of environments that a peer with workers passes on in a turn: one made during the pause, and one while it waits for the learner. */
export const PARTS_AT_ONCE = 2

/** Milliseconds that a question for the next part waits for it: far below the 5 s after which a silent peer is given up. */
export const PART_WAIT_MS = 1_000

/** Milliseconds until a peer that gave no answer is asked for parts again, and the most between two looks for peers that are new. */
export const COLLECTORS_PERIOD_MS = 500

/** Parts that the learner may not have looked at yet, as in the middle of a long update, before others are asked for no more: at most 16 MiB. */
export const MAX_PARTS_UNSEEN = 64

/**
 * The deadline of a question for a part: so many `times` the longest wait lately, of which the share `fading` is left after each answer, and `leastMs`,
 * which a busy machine stands still for. After the 5 s of other requests a part would be too old to learn from.
 */
export const PART_DEADLINE = { times: 2, fading: 0.9, leastMs: 250 } as const

/** Questions for a part that are repeated at once where they fail: a line that loses some seldom loses three in a row. */
export const QUICK_RETRIES = 2

/** Milliseconds over which a peer judges whether collecting together pays: as long as the learner remembers its times. */
export const SHARING_WINDOW_MS = 10_000

/** Windows in a row in which it did not, after which it is given up: longer than a peer needs to be missed, or to catch up. */
export const POOR_WINDOWS = 3

/** By how many poor rounds with a common start must outnumber good ones until a peer only averages: it finds its pace within twenty. */
export const POOR_ROUNDS = 50

/** Share of its time that a peer may wait in such rounds; they are sized for an eighth. */
export const MOST_WAITING = 0.25

/** Changes agree where r has come less than this share of the way from 1 to the number of peers: a longer step has next to nothing to gain. */
export const AGREEING_SHARE = 0.1

/** Weight of the last round in the r that is judged and shown. */
export const R_WEIGHT = 0.1

/**
 * Samples times epochs times parameters of a round from which a new run has such rounds by default: about 10 ms of a core. A message between two
 * processes takes a tenth of that.
 */
export const LEAST_ROUND_WORK = 20_000_000

/** Windows until it is tried again, doubling from two minutes to half an hour: tries then take a sixtieth of the time. */
export const FIRST_REST_WINDOWS = 12
export const LAST_REST_WINDOWS = 180

/** How many times sooner two peers must learn than one for `--share-experience auto` to have them pool rollouts: below, averaging does as much. */
export const LEAST_TIMES_SOONER = 1.3

/** How many times sooner two peers learn in rounds with a common start: where a run can have those, pooling must gain more. */
export const ROUNDS_TIMES_SOONER = 1.6

/** Milliseconds of a step from which peers pool rollouts by default: a rollout then takes half a second, far longer than its parts travel. */
export const LEAST_UNASKED_STEP_MS = 0.5

/**
 * Bytes a second to each other peer that `--share-experience auto` expects of a link between machines: 2 Mbit/s, four of which fit a home's upstream,
 * and with `--lan`, `--hosts` or `--rendezvous` 20 Mbit/s, four of which fit 100 Mbit/s Ethernet.
 */
export const MAX_SHARED_BYTES_PER_SECOND = { internet: 250_000, lan: 2_500_000 } as const

/** How many times sooner pooling must make a peer learn for it to go on: below, nobody would notice the other machine. */
export const LEAST_GAIN = 1.1
