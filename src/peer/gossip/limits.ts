/** Limits of averaging rounds. */

/** The most peers whose normaliser statistics are merged with ours. */
export const MAX_NORMALISER_SENDERS = 64

/**
 * The largest parameter frame (a peer's encoded weights) that is gossiped, in bytes. libp2p's gossipsub silently drops anything over 4 MiB.
 */
export const MAX_GOSSIP_FRAME_BYTES = 1_048_576

/**
 * Every gossiped change carries its sender's normaliser statistics whole. Above this many bytes they would leave the change too little of
 * MAX_GOSSIP_FRAME_BYTES, or none, so a new run exchanges snapshots instead.
 */
export const MAX_CHANGE_NORMALISER_BYTES = 1_000_000

/**
 * For this long after its first round, a peer may jump directly to the swarm's round number. In a small swarm that covers five heartbeats
 * from every peer, enough to outvote a single dishonest one. Afterwards its round number is corrected by at most one per round.
 */
export const ARRIVING_MS = 10_000

/**
 * The averaging steps per `broadcast` round, including the step that ends the round. Each step costs a snapshot. There is only one in lock
 * step, where a simulation makes all peers average at the same instant. With A2C and a period of 40, eight peers solve CartPole in 21,000
 * steps with one averaging step per round, 19,000 with two, four or eight, and 18,000 in lock step. Four gives attackers the least
 * influence.
 */
export const MIXES_PER_ROUND = 4

/**
 * With a custom training loop, a `broadcast` round starts after this many milliseconds even without an update. Such a loop's rollouts can
 * take minutes, and this way other peers' progress is already there at its next update. With the other strategies, the peer that has made
 * updates starts the exchange.
 */
export const PROGRAM_ROUND_MS = 2_000

/**
 * The difference from another peer's optimiser moment is clipped to this multiple of the norm of our own, unless the robust rule is `none`.
 * The moments of peers that train alike are within a factor of 2. A new peer's second moments start at a thousandth of the others', and
 * catch up in four rounds.
 */
export const MOMENT_REACH = 10

/**
 * For this many rounds after averaging with a peer, that peer counts towards the number of peers by which the learning rate is raised
 * (scaler.ts). Randomly chosen partners recur within that time.
 */
export const RATE_MEMORY_ROUNDS = 10

/**
 * The longest period that `--period auto` can reach, in updates. That is minutes for a slow learner, and a joining peer should not wait
 * longer to be averaged.
 */
export const MOST_AUTO_PERIOD_UPDATES = 10_000

/**
 * An untrusted peer's normaliser statistics are clamped to this many of the median peer's standard deviations. The means of honest peers lie
 * within one standard deviation.
 */
export const GUEST_DEVIATIONS = 3

/** The clamp for an input that the median peer sees as constant. It only keeps the pooled statistics finite. */
export const MOST_UNSCALED = 1e12

/** The share by which the weight of an untrusted peer's statistics can rise or fall with one message. */
export const GUEST_FADING = 0.1
