/** Limits of sharing experience: each with its unit and the reason for its value. */

/** Updates between two exchanges of experience: an author's rollouts are used once in 20 updates at most, a hundred batches have room for all offered transitions. */
export const EXPERIENCE_PERIOD_UPDATES = { transitions: 100, rollout: 20 } as const

/** Exchanges of experience come so many times as seldom as averaging rounds may at most: once a second by default, of at most EXPERIENCE_PULLS messages of 256 KiB. */
export const EXPERIENCE_PACE = 5

/** Peers that are asked for experience at a time: as many as may fill the largest share, a fifth, at a twentieth each. */
export const EXPERIENCE_PULLS = 4

/** Requests for experience that one peer may make, per second and at once: five times what it can use; the answer may have 256 KiB. */
export const EXPERIENCE_REQUEST_RATE = { perSecond: 5, burst: 20 }

/** Peers whose parts of rollouts are taken in, where rollouts are pooled: about as many as a peer is connected to. */
export const MAX_COLLECTORS = 20

/** Parts of rollouts that are kept for others: a rollout of their own holds no more. */
export const KEPT_PARTS = 32

/** Requests for parts that one peer may make, per second and at once: a released peer makes one for each part, of which workers make several every PART_PACE_MS; below the limit for all requests. */
export const PART_REQUEST_RATE = { perSecond: 350, burst: 700 }

/** Least milliseconds between two turns in which a peer passes parts on: where they come faster, updates take the time, and sharing saves none. */
export const PART_PACE_MS = 10

/** Parts of each group of environments that a peer with workers passes on in a turn: one made during the pause, and one while it waits for the learner. */
export const PARTS_AT_ONCE = 2

/** Milliseconds that a request for the next part waits for it: far below the 5 s after which a silent peer is given up. */
export const PART_WAIT_MS = 1_000

/** Milliseconds until a peer that gave no answer is asked for parts again, and the most between two looks for peers that are new. */
export const COLLECTORS_PERIOD_MS = 500

/** Parts that the learner may not have looked at yet, as in the middle of a long update, before others are asked for no more: at most 16 MiB. */
export const MAX_PARTS_UNSEEN = 64

/**
 * The deadline of a request for a part: so many `times` the longest wait lately, of which the share `fading` is left after each answer, and `leastMs`,
 * which a busy machine stands still for. After the 5 s of other requests a part would be too old to learn from.
 */
export const PART_DEADLINE = { times: 2, fading: 0.9, leastMs: 250 } as const

/** Requests for a part that are repeated at once where they fail: a link that loses some seldom loses three in a row. */
export const QUICK_RETRIES = 2

/** Milliseconds over which a peer judges whether sharing rollouts pays: as long as the learner remembers its times. */
export const SHARING_WINDOW_MS = 10_000

/** Windows in a row in which it did not, after which it is given up: longer than a peer needs to be missed, or to catch up. */
export const POOR_WINDOWS = 3
