/**
 * Limits of self-play in two-player games. Progress is measured in extra games: against a fixed opponent, such as a random player, and
 * against earlier snapshots of the policy, which give an Elo rating.
 */
/**
 * The moves played against the fixed opponent per move of self-play. They need no backward pass, so they take a few per cent of the time.
 */
export const SCORED_SHARE = 1 / 16

/** About the most moves against the fixed opponent in one batch of games, during which learning waits. 20 games of chess have 7,000. */
export const MOST_SCORED_MOVES = 1_000

/** The moves played against snapshots per move of self-play: half of SCORED_SHARE, because two networks act in these games. */
export const RATED_SHARE = 1 / 32

/** The steps before the first snapshot is rated. An earlier snapshot would differ from the untrained network only by noise. */
export const FIRST_SNAPSHOT_STEPS = 10_000

/** The most snapshots that a policy is rated against. [PufferLib] */
export const MAX_SNAPSHOTS = 16

/** The most bytes of all snapshots together, because every checkpoint holds them. Fewer snapshots of a large network are kept. */
export const MAX_POOL_BYTES = 32 * 1_048_576

/** The games against each snapshot. With 16 snapshots, a rating has a standard error of about 15 points. */
export const RATING_GAMES = 40

/**
 * The games of a rematch against the snapshot that did best against the policy, to rule out luck. That many games can tell a score of 42 %
 * from an even one.
 */
export const REMATCH_GAMES = 160

/**
 * A rematch counts as lost if the policy's mean return is this many standard errors below 0. An equally strong policy loses by that much
 * once in 40 times.
 */
export const LOST_BY_ERRORS = 2

/** One in this many environments plays against a snapshot that beats the policy. [OpenAI Five, arXiv 1912.06680] */
export const RIVAL_EVERY_ROWS = 5

/**
 * A later checkpoint of a game counts as equal to the best if its return is within this many standard errors. Returns against a fixed
 * opponent level off long before learning does, and the highest return is then only the luckiest.
 */
export const EQUAL_WITHIN_ERRORS = 2
