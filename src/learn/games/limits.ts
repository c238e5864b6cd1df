/** Moves against the fixed opponent for each move of self-play. They need no backward pass, so they take a few per cent of the time. */
export const SCORED_SHARE = 1 / 16

/** Moves of the games against the fixed opponent that are played at a time, while learning waits: 20 games of chess have 7,000. */
export const MOST_SCORED_MOVES = 1_000

/** Moves against snapshots for each move of self-play; half as many, because two networks act in them. */
export const RATED_SHARE = 1 / 32

/** Steps before the first snapshot is rated: an earlier one would only be noise around the untrained network. */
export const FIRST_SNAPSHOT_STEPS = 10_000

/** Snapshots that a policy is rated against at most. [PufferLib] */
export const MAX_SNAPSHOTS = 16

/** Bytes of all snapshots together, beyond which fewer are kept: every checkpoint holds them. */
export const MAX_POOL_BYTES = 32 * 1_048_576

/** Games against each snapshot: with 16 of them, a rating has a standard error of about 15 points. */
export const RATING_GAMES = 40

/** Games against the snapshot that did best, which tell whether it was luck: enough to see a score of 42 %. */
export const REMATCH_GAMES = 160

/** Standard errors by which a policy must lose that rematch; one that is as good does so once in 40 times. */
export const LOST_BY_ERRORS = 2

/** One in so many environments plays against a snapshot that beats the policy. [OpenAI Five, arXiv 1912.06680] */
export const RIVAL_EVERY_ROWS = 5

/**
 * Standard errors within which a later checkpoint of a game counts as equal to the best. Returns against a fixed opponent level off long before
 * learning does, and the highest of them is then only the luckiest.
 */
export const EQUAL_WITHIN_ERRORS = 2
