/**
 * Limits of parameter averaging.
 *
 * A "mix" is one averaging step, and a "replica" is one peer's copy of the parameters. A "sketch" is a short random projection of a
 * replica, from which distances can be estimated; every heartbeat carries one. The "consensus distance" is the root mean square distance of
 * the replicas from their mean. A received replica's difference from this peer's is scaled down to at most the "clip radius", and the "clip
 * factor" is that scale (1 if nothing is clipped).
 */

import type { ConsensusLevels } from '../ports/learner.ts'

/** The most edges in a partner graph. Written as text, this many edges fill at most half of a manifest. */
export const MAX_GRAPH_EDGES = 2_500

/**
 * The most peers that should all broadcast snapshots to each other at the full rate; a home Internet connection cannot carry more. If the
 * run's creator gives an expected number of peers, `broadcast` rounds get longer once the swarm exceeds this size.
 */
export const BROADCAST_PEERS = 8

/**
 * With this many peers at five rounds a second, processing snapshots fills one CPU core. With more, `broadcast` leaves no time to learn.
 */
export const MOST_BROADCAST_PEERS = 27

/**
 * The largest swarm in which missing heartbeats reveal a lost peer within half a minute. Only the partner rule `groups` (small partner sets
 * that change regularly) has another way to notice the loss.
 */
export const MOST_PEERS_WITHOUT_GROUPS = 200

/**
 * The rounds that a partner set of the rule `groups` needs to reach its mean. A set has 2^ROUNDS_OF_GROUP peers. Sets of 8 reduce the
 * consensus distance as much as new random pairs in every round do. In larger sets, peers with different peer lists disagree about their
 * partners more often.
 */
export const ROUNDS_OF_GROUP = 3

/**
 * A sketch is left out of swarm estimates if its distance from the median sketch exceeds this multiple of the median distance. Honest
 * replicas of one run stay within the limit. If a fifth of the sketches are forged to lie just inside it, the estimate rises by at most two
 * thirds.
 */
export const OUTLIER_RATIO = 3

/**
 * The snapshot that a joining peer receives from its source peer is implausible if its distance from the swarm's median exceeds this
 * multiple of both the swarm's spread and the swarm's distance from the initial weights. The margin is needed because heartbeats are up to
 * four seconds older than the snapshot, and in that time a young swarm can double its distance from the initial weights.
 */
export const FAR_RATIO = 3

/**
 * A snapshot with more updates than the heartbeats report may be proportionally farther from the initial weights, up to this factor. The
 * factor is capped because the source peer's update count cannot be verified.
 */
export const MOST_HEAD_START = 4

/**
 * A lower bound on the distance that FAR_RATIO multiplies, as a fraction of the initial weights' norm. Without it, every snapshot would
 * look far from a swarm that has hardly moved.
 */
export const LEAST_FAR = 0.1

/**
 * The clip radius, as a multiple of the distance that this peer's own updates cover between two averaging steps. Two replicas that start
 * equal and train independently end up sqrt(2) such distances apart, and slightly more if their snapshots are taken at different times. A
 * wider radius would only help dishonest peers.
 */
export const CLIP_FACTOR = 2

/**
 * A sender counts as far if its clip factor is at most FAR_FACTOR, while a fraction FAR_MAJORITY of the other recent senders are not
 * clipped at all.
 */
export const FAR_FACTOR = 0.35
export const FAR_MAJORITY = 2 / 3

/**
 * A sender is reported as suspicious at this many strikes. It gains a strike for each averaging step in which it is far, and loses one for
 * each in which it is not. Several are required because an honest peer can be far after a few large updates.
 */
export const FAR_STRIKES = 5

/** A sender can count as far only if this peer has recently averaged with at least this many other senders. */
export const FAR_LEAST_OTHERS = 2

/** The most senders for which the history of clip factors and strikes is kept. */
export const FAR_SENDERS = 64

/**
 * Which sketches of this peer's past parameters are kept. The sketch from averaging step m is kept for PLACE_DENSITY times its stride in
 * steps, where the stride is the largest power of two that divides m, at most MAX_PLACE_STRIDE. That keeps 28 sketches, reaching 256 steps
 * back.
 */
export const PLACE_DENSITY = 8
export const MAX_PLACE_STRIDE = 32

/**
 * These limits tell a slow peer from a dishonest one. A far peer is compared with its own state of LATE_MIXES to 2 LATE_MIXES averaging
 * steps ago. It counts as merely slow if, since then, it took part in at most the fraction LATE_PACE of this peer's averaging steps, and
 * advanced along this peer's past trajectory by at least the fraction LATE_WAY of those steps.
 *
 * LATE_PACE is a quarter because a peer that is less than four times slower is rarely far at all. LATE_MIXES must be well above 25, because
 * noise shifts the nearest point of the trajectory by up to that many steps. LATE_WAY lies between two cases. An honest peer that falls
 * steadily further behind still advances by 0.35 of the steps. An attacker that repeats one old snapshot appears to advance by at most 0.25
 * of them, because the oldest points of the trajectory are discarded.
 */
export const LATE_MIXES = 64
export const LATE_PACE = 0.25
export const LATE_WAY = 0.3

/**
 * A peer whose replica is far from this peer's counts as slow rather than dishonest if it sends rarely (LATE_PACE) and its distance has
 * shrunk to this fraction of its earlier distance. Even a slow peer that is held back by its own clip radius closes a fifth of the gap in
 * each averaging step.
 */
export const NEARER = 0.9

/**
 * How many recent rounds set the clip radius. The radius follows the median distance that this peer's own updates covered in them, or the
 * latest distance if that is larger. The large distances at the start of training therefore stop counting after three averaging steps.
 */
export const CLIP_MEMORY = 5

/**
 * With at least CROWD_LEAST other senders, a difference is scaled down if its norm exceeds both CROWD_FACTOR times their median norm and
 * the distance that this peer's own updates covered in the last round. The differences of honest peers that average with the same partners
 * vary by a factor of two. Three is the smallest number whose median withstands one dishonest peer.
 */
export const CROWD_FACTOR = 3
export const CROWD_LEAST = 3

/**
 * The clip radius doubles after CLIP_PATIENCE_MIXES consecutive averaging steps in which every difference was clipped. The differences must
 * come from at least CLIP_PATIENCE_SENDERS senders, so that one untrusted peer cannot widen the radius.
 */
export const CLIP_PATIENCE_MIXES = 10
export const CLIP_PATIENCE_SENDERS = 2

/**
 * The largest factor by which repeated doubling can widen the clip radius. After a partition heals, 2^10 is reached in 100 averaging steps.
 */
export const MAX_CLIP_BOOST = 1_024

/**
 * The fraction of the votes that a trimmed mean drops at each end. A vote is one peer's value for a coordinate. A quarter tolerates a swarm
 * in which a fifth of the peers are hostile, and still drops one hostile vote if there are only four votes.
 */
export const TRIMMED_SHARE = 0.25

/**
 * The exponent in the controller of the averaging period. The consensus distance is roughly proportional to the period, so 0.5 closes half
 * of the gap to the target, on a log scale, with each adjustment.
 */
export const CONTROL_GAIN = 0.5

/** The largest factor by which one adjustment changes the averaging period, so that a single bad estimate does little harm. */
export const CONTROL_MAX_STEP = 1.5

/**
 * Peers align their round numbers in order to compute the same partners. A newly arrived peer closes a gap of up to this many rounds by one
 * per round, and otherwise jumps straight to the others' number. Peers that start together can be this far apart, and if two of them both
 * jumped they would only swap round numbers.
 */
export const FAR_SHIFT = 8

/**
 * The largest factor by which the learning-rate multiplier rises per averaging step. The multiplier grows with the number of peers. Peers
 * that stay for only one step thus raise it by at most a quarter, and doubling it takes four steps. A slower rise of 1.1 costs A2C with 8
 * peers 2,000 of the 13,000 steps that it needs on CartPole.
 */
export const RATE_RISE = 1.25

/**
 * The target for the relative consensus distance, and the level at which learning suffers, for algorithms that were not measured. The
 * values are those of A2C, the most sensitive of the measured algorithms.
 */
export const OTHER_CONSENSUS_LEVELS: ConsensusLevels = { target: 0.03, danger: 0.1 }

/**
 * With a custom training loop, whose algorithm is unknown, replicas count as too far apart beyond this multiple of the distance that this
 * peer's own updates cover between two averaging steps. Peers that learn independently and average in pairs are 1.4 times that distance
 * apart. A distance below OTHER_CONSENSUS_LEVELS.target never counts as too far.
 */
export const BEARABLE_MOVES = 5

/** The number of averaging steps over which the consensus distance is smoothed, and between two adjustments of the period. */
export const CONSENSUS_MEMORY_MIXES = 5

/** The number of recent rounds that are checked for even spacing. */
export const EVEN_ROUNDS = 4

/**
 * Rounds count as evenly spaced if the longest interval is at most this multiple of the shortest. A busy machine causes this much jitter;
 * bursts of updates cause more.
 */
export const EVEN_FACTOR = 2
