/** Limits of rounds and of what is mixed: each with its unit and the reason for its value. */

/** Authors whose normalisers are merged with our own, and for how long after they were last heard. */
export const MAX_NORMALISER_AUTHORS = 64
export const NORMALISER_AGE_MS = 600_000

/** Largest frame that goes through gossip at all. libp2p's gossip drops anything over 4 MiB without an error. */
export const MAX_GOSSIP_FRAME_BYTES = 1_048_576

/**
 * A peer takes the swarm's epoch in one step only so long after its first round: five beacons of every peer in a small swarm, so that a single liar
 * is outvoted by then; later it moves by one a round, whatever it hears.
 */
export const ARRIVING_MS = 10_000

/**
 * Mixes in a round of a peer that goes its own way, its own round included: each costs it a snapshot. With A2C and a period of 40, eight peers need
 * 21 thousand steps for CartPole where there is one, 19 thousand where there are two, four or eight, and 18 thousand in lock step; four leave
 * attackers the least.
 */
export const MIXES_PER_ROUND = 4

/**
 * Milliseconds after which a round of `broadcast` comes in a run that programs of the users' train, though none of them has made an update: rollouts
 * take minutes there, and what others learned meanwhile is ready when the next update is. With the other strategies whoever has learned comes by itself.
 */
export const PROGRAM_ROUND_MS = 2_000

/**
 * A moment of another peer's optimiser counts for a difference of at most so many times the norm of the own one, unless the robust rule is `none`.
 * Moments of peers that learn alike are within 2; the first squares of a joiner are a thousandth of the others', and come up in four rounds.
 */
export const MOMENT_REACH = 10

/** Own rounds for which an author that was mixed counts as a peer to the learning rate: partners at random come back within them. */
export const RATE_MEMORY_ROUNDS = 10

/** Longest period that `--period auto` comes to by itself, in updates: minutes of a slow learner, which is as long as a joiner should wait for a mix. */
export const MOST_AUTO_PERIOD_UPDATES = 10_000

/** Times by which rounds with a common start shorten rollouts at most: an eighth learned worse than a quarter on Reacher and on MinAtar. */
export const MAX_SPLIT = 4

/** Samples below which they do not shorten a minibatch: the optimiser's step would then cost more than the samples' gradient. */
export const LEAST_SPLIT_BATCH = 128
