/** Limits of rounds with a common start: each with its unit and the reason for its value. */

/** Share of a round's length that a peer waits for others beyond its end: twice the usual wait, which a forwarded message takes, stays within it. */
export const DEADLINE_SHARE = 1 / 3

/** A round lasts at least this many times the median wait that peers report: waiting then takes an eighth of the time. */
export const WAITS_PER_ROUND = 7

/** Most iterations in a round on a slow link: beyond that, the peers' changes are mostly the same. */
export const MOST_WORK = 16

/** The smallest fraction of an iteration that a slow or late peer makes. */
export const LEAST_WORK = 1 / 8

/** Work stays as it is while the wanted amount is within this share of it: each change allocates a rollout. */
export const WORK_TOLERANCE = 0.03

/** Work within this share of one iteration is rounded to one: the measured times of equal machines differ by as much. */
export const WHOLE_TOLERANCE = 0.08

/** Weight of the last round in the running means of times: a peer follows a change of speed within a few rounds, and ignores one slow round. */
export const TIME_WEIGHT = 0.2

/** A measured time counts as at most this many times its running mean: a stall says little about the next round. */
export const MOST_TIME_RISE = 2

/** Rounds after its last message for which a peer still counts as taking part. */
export const MATE_ROUNDS = 4

/** How far, in rounds, a start may lag behind the most advanced one and still be averaged with it; one that lags more is replaced. */
export const LAG_ROUNDS = 2

/** Largest contribution that goes through gossip, which keeps every message for seconds. Larger ones are announced there and pulled. */
export const MAX_GOSSIP_CONTRIBUTION_BYTES = 262_144

/** Contributions kept per peer, including this one: a peer is at most one round ahead of one that it waits for. */
export const KEPT_CONTRIBUTIONS = 2

/**
 * Pulling a contribution. A lost request is repeated within the round's deadline: the first attempt may take `times` the longest recent pull,
 * which decays by `fading` per pull, and at least `leastMs`, for which a busy machine may stall. The last may take `mostMs`, in case the link
 * has become slower.
 */
export const PULL = { attempts: 3, times: 2, fading: 0.9, leastMs: 100, mostMs: 60_000 } as const

/** Milliseconds between two checks for trusted peers that are ready for rounds. */
export const LOOK_PERIOD_MS = 100

/** By how many poor rounds with a common start must outnumber good ones until a peer only averages: it finds its pace within twenty. */
export const POOR_ROUNDS = 50

/** Weight of the last round in the r that is judged and shown. */
export const R_WEIGHT = 0.1
