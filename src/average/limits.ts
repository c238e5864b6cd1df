/** Limits of averaging: each with its unit and the reason for its value. */

import type { ConsensusLevels } from '../ports/learner.ts'

/** Edges of a graph that peers average along: as text they take half of a manifest at most. */
export const MAX_GRAPH_EDGES = 2_500

/**
 * Most peers that each send their snapshots to all others, where the creator says how many there will be: a line at home carries no more. From there on
 * rounds get longer.
 */
export const BROADCAST_PEERS = 8

/** Peers whose snapshots, at five rounds a second, fill a processor core: with more, `broadcast` leaves no time to learn. */
export const MOST_BROADCAST_PEERS = 27

/** Peers among which one that is gone is missed within half a minute by its beacons alone, as with every partner rule but `groups`. */
export const MOST_PEERS_WITHOUT_GROUPS = 200

/**
 * Rounds in which a group of the rule `groups` comes to its mean; it has 2 to this power of peers. Groups of 8 leave of the distance what pairs drawn
 * in every round would, and peers that know different others lose more partners in larger ones.
 */
export const ROUNDS_OF_GROUP = 3

/**
 * A sketch farther from the swarm's median than this multiple of the median distance is left out of swarm estimates. Honest replicas of
 * one run lie within it; a fifth of invented ones just inside raise the estimate by at most two thirds.
 */
export const OUTLIER_RATIO = 3

/**
 * How many times farther from the swarm's median than the swarm is wide, or than it has come from the initial weights, a source peer's snapshot may
 * be. Beacons are up to four seconds older than a snapshot, in which a young swarm can double its way.
 */
export const FAR_RATIO = 3

/** A snapshot of more updates than the beacons tell of may have come farther in proportion, up to this factor: its version is its source peer's claim. */
export const MOST_HEAD_START = 4

/** Share of the initial weights' norm below which nothing is far: of a swarm that has hardly moved there is nothing to be far from. */
export const LEAST_FAR = 0.1

/**
 * Radius of clipping, in own moves between mixes. Replicas that moved independently since they were equal are root 2 moves apart, and snapshots of
 * different moments a little more. A wider radius would only give liars room.
 */
export const CLIP_FACTOR = 2

/** An author is far when its difference is clipped to this share or less, while FAR_MAJORITY of the others mixed lately are not clipped at all. */
export const FAR_FACTOR = 0.35
export const FAR_MAJORITY = 2 / 3

/** Mixes in which an author was far, less those in which it was not, that tell a liar from an honest peer whose last updates were long. */
export const FAR_STRIKES = 5

/** Other authors that must have been mixed lately before one of them is called far. */
export const FAR_LEAST_OTHERS = 2

/** Authors whose last factors are remembered for that. */
export const FAR_AUTHORS = 64

/**
 * Earlier places of the own replica that are kept: those less than PLACE_DENSITY times their stride of mixes ago, for strides of 1, 2, 4, ...
 * MAX_PLACE_STRIDE. That makes 28 places, 256 mixes back.
 */
export const PLACE_DENSITY = 8
export const MAX_PLACE_STRIDE = 32

/**
 * A peer that may only be late is compared with where it was this many mixes ago, or up to twice as many. It is late, and no liar, if since then it
 * was part of at most LATE_PACE of our mixes and has come at least LATE_WAY of our way. Peers that are less than four times slower are hardly ever
 * far. Noise moves the nearest place by up to 25 mixes. A peer that lags farther back every time still comes 0.35 of the way; a replayed snapshot
 * comes 0.25 of it at most, because the oldest places are forgotten.
 */
export const LATE_MIXES = 64
export const LATE_PACE = 0.25
export const LATE_WAY = 0.3

/**
 * A far peer is also late, and no liar, if it has come nearer: to this share of the distance that it had then. A laggard whose own radius holds it
 * back still comes a fifth of the way with each mix.
 */
export const NEARER = 0.9

/**
 * Own moves whose median is taken as the typical one, unless the latest is longer. The long moves of the first updates are forgotten after three
 * mixes.
 */
export const CLIP_MEMORY = 5

/**
 * Beside at least CROWD_LEAST others a difference counts for less where it is beyond this many times their median, and beyond our own last move. The
 * differences of honest peers that mixed with the same others vary by a factor of two. The median of three is right where one of them lies.
 */
export const CROWD_FACTOR = 3
export const CROWD_LEAST = 3

/** The radius doubles after this many mixes in a row clipped whole, from this many authors: one stranger alone cannot widen it. */
export const CLIP_PATIENCE_MIXES = 10
export const CLIP_PATIENCE_AUTHORS = 2

/** Widest radius in units of the patient one: 2^10, which a healed partition reaches after 100 mixes. */
export const MAX_CLIP_BOOST = 1_024

/**
 * Share of the votes that a trimmed mean drops at either end. That covers a fifth of hostile neighbours, and one more where chance brings it among
 * four.
 */
export const TRIMMED_SHARE = 0.25

/** Exponent of consensus control. The distance grows about in proportion to the period, so a half closes half of the gap (as ratios) each time. */
export const CONTROL_GAIN = 0.5

/** Largest factor by which the period changes at once: one odd estimate does not throw it off. */
export const CONTROL_MAX_STEP = 1.5

/** Rounds that peers which begin together may be apart. They meet by single steps; jumps would make two of them change places. */
export const FAR_SHIFT = 8

/**
 * The learning rate's factor rises at most by this from mix to mix, so that a crowd which comes and goes moves it by a quarter. Twice the rate takes
 * four mixes. A slower rise by a tenth costs A2C with 8 peers 2k of its 13k steps on CartPole.
 */
export const RATE_RISE = 1.25

/** For algorithms that were not measured: the levels of A2C, the most sensitive one that was. */
export const OTHER_CONSENSUS_LEVELS: ConsensusLevels = { target: 0.03, danger: 0.1 }

/**
 * In a run that programs of the users' train, whose algorithm is not known, replicas are too far apart from so many times what this peer moves by
 * itself between two mixes. Peers that learn independently and exchange with one other are apart by 1.4 times that. What the most sensitive
 * algorithms bear well is never too far.
 */
export const BEARABLE_MOVES = 5

/** Mixes over which the distance is smoothed, and after which the period may change again. */
export const CONSENSUS_MEMORY_MIXES = 5

/** Rounds that are looked at to tell whether they come evenly. */
export const EVEN_ROUNDS = 4

/**
 * Rounds are even while the longest time between two is at most this many times the shortest. A busy machine stretches even rounds this far; bursts
 * of updates differ more.
 */
export const EVEN_FACTOR = 2
