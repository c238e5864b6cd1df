/**
 * Limits of the "gossip of changes", the averaging rule in which each peer publishes its parameter delta (its "change") once per round.
 *
 * A change is quantised in "blocks" of 64 values. Its message also carries a "piece", a contiguous range of the sender's parameters that
 * corrects the error from lost messages. A "step" is everything that one message adds to the receiver's parameters (its "replica"). A
 * "guest" is an untrusted peer. Sizes and distances are root mean squares.
 */

/**
 * How peers divide a rollout in proportion to their speeds (divider.ts).
 * - `sampleMs`: the shortest interval over which this peer measures its own speed.
 * - `timedMs`: another peer's speed is used once its heartbeats span this long.
 * - `speedRatio`: another peer's speed is clamped to within this factor of this peer's.
 * - `tolerance`, `steadyMs`: a change of speed must exceed this factor for this long, because resizing a rollout may restart episodes.
 * - `mostPeers`: the largest divisor of the rollout, unless the manifest gives one.
 */
export const DIVISION = { sampleMs: 500, timedMs: 3_000, speedRatio: 4, tolerance: 1.25, steadyMs: 6_000, mostPeers: 64 }

/**
 * The CPU budget for handling messages, which sets a minimum duration for a round.
 * - `cpuShare`: the fraction of a peer's CPU time that messages may take.
 * - `usualMs`, `valuesPerMs`: a message's estimated cost is `usualMs`, or 1 ms per `valuesPerMs` parameters if that is more.
 * - `believed`: the measured cost is clamped to within this factor of the estimate, because it includes other work of the main thread,
 *   such as heartbeats. Longer rounds would not lessen that work, and they learn less.
 * - `leastCore`: a learner that competes for the CPU is assumed to get at least this fraction of a core.
 */
export const MESSAGE = { cpuShare: 0.1, usualMs: 2, valuesPerMs: 200_000, believed: 2, leastCore: 0.2 }

/**
 * Congestion control of a peer's send rate, in bytes per millisecond. The rate starts at `first` (2 Mbit/s), and stays between `least` and
 * `most` (24 Mbit/s, within the receivers' rate limit). A round that uses most of the rate multiplies it by `firstRise` until the link is
 * first congested, and by `rise` afterwards. Congestion multiplies the rate by `fall`.
 */
export const RATE = { least: 4, first: 250, most: 3_000, firstRise: 1.5, rise: 1.03, fall: 0.7 }

/**
 * Forwarding of changes between peers that have no direct connection (forwarding.ts).
 * - `mostNeighbours`: a peer with more neighbours than this requests no forwarding.
 * - `askedMs`, `forgottenMs`: how often a peer renews its request, and when a request that is not renewed expires.
 * - `judgedMs`: how often a forwarder updates its rate limit per sender. By then, the senders have received the previous limit.
 * - `rise`, `fall`, `leastBytesPerMs`: the factors by which an update changes the rate limit, and the lowest limit.
 * - `warnedRounds`: a peer warns once a forwarder's limit has truncated this many of its changes.
 */
export const FORWARDING = {
  ...{ mostNeighbours: 12, askedMs: 1_000, forgottenMs: 10_000, judgedMs: 2_000 },
  ...{ rise: 1.05, fall: 0.8, leastBytesPerMs: 0.2, warnedRounds: 50 },
}

/**
 * The smallest fraction of the blocks that a message holds on a slow link. With fewer blocks, the header and the normaliser statistics
 * would make up most of a small model's message.
 */
export const LEAST_BLOCK_SHARE = 0.25

/**
 * The fraction of the parameters that all peers' pieces together cover in one round. The fraction rises from `usual` to `most` once the
 * distance between replicas exceeds the size of one change.
 */
export const REPAIR = { usual: 0.25, most: 1 }

/**
 * How far a received piece may move one parameter: `ofSize` times the size of this peer's own changes, or the median sender's distance from
 * this peer if that is more. A few parameters are often much further apart than the rest, so for a trusted sender that distance is
 * multiplied by `ofDistanceIfTrusted`. For the same reason, one piece that matches this peer's values lowers the sender's estimated
 * distance only by the factor `fading`.
 */
export const PULL = { ofSize: 0.5, ofDistanceIfTrusted: 8, fading: 0.9 }

/**
 * PopArt normalises a critic's output by the scale of the returns. If the last layer of a sender's critic is further than this from this
 * peer's, its averaging weight falls with the squared distance. A sender whose returns have not varied yet has a tiny return scale, which
 * makes its normalised layer huge. A step towards that layer would reach the learner under a different scale, and be overcorrected in every
 * round.
 */
export const FAR_CRITIC = 1

/**
 * Limits on the size of a received change, as multiples of the median sender's.
 * - `guest`, `trusted`: the largest scale of a block, by kind of sender. An honest peer that is first to find a reward reaches about 3.
 * - `lasting`: a guest's steps are scaled down if their average norm over several messages exceeds this multiple.
 * - `far`: `lasting` does not apply while most senders are more than this many usual steps away from this peer. Attackers can drive honest
 *   replicas about ten steps apart, which must not be enough to lift the limit.
 */
export const SIZE_TIMES = { guest: 2, trusted: 8, lasting: 1.3, far: 64 }

/**
 * When a guest's changes shrink, and when they are excluded (guard.ts). A sender's "drift" measures how consistently its steps point in
 * one direction: about 1 for noise, and 8 for a constant direction.
 * - `driftTimes`: a guest is excluded while its drift exceeds at least this multiple of the median sender's. Honest peers often reach 1.5.
 * - `pushSpan`: a guest's changes shrink over at most this last part of the way from the median drift to that limit. With opposition, they
 *   shrink over up to the whole way, so that a guest gains nothing by staying just below a limit.
 * - `opposition`: a guest is excluded while its opposition exceeds the median sender's by this much. Opposition is minus the cosine
 *   similarity of a sender's recent steps with this peer's and the swarm's, or with the sum of all steps so far: 0 if they agree or are
 *   unrelated, 1 if they are opposite. Honest peers correct each other, and often reach 0.2.
 * - `fading`: the decay per message of the sum of steps from which the drift is computed.
 * - `roundsApart`: a slow sender's sum decays as if one message arrived per this many rounds.
 * - `countFading`: the decay of the message counts per round.
 * - `lasting`: after this many consecutive excluded messages, a guest no longer counts when the rollout is divided.
 * - `warned`: after this many consecutive excluded messages, a warning names the guest.
 */
export const LEFT_OUT = {
  ...{ driftTimes: 1.6, pushSpan: 0.5, opposition: 0.3, fading: 0.97, countFading: 0.9 },
  ...{ roundsApart: 2, lasting: 5, warned: 20 },
}

/**
 * When a guest's rewards count as different (rewards.ts). A "contrast" is a distance of two means in standard deviations.
 * - `contrast`: the limit for the moving average of the rewards' contrast, in which each message has the `weight`. Two honest peers
 *   reach 0.36 on the small tasks.
 * - `mostContrast`: the most that one message counts.
 * - `likeContrast`: observations are alike if no input has a larger contrast.
 * - `paceTimes`: recent rewards span the same policies only if neither peer sends this many times the other's messages.
 * - `errors`: the pooled rewards must also differ by this many standard errors, where a whole episode counts as one sample. With
 *   `mostContrast` and `partEpisodes`, that takes at least four episodes.
 * - `partEpisodes`: this many episodes are not counted, because a sample may hold only a part of its first and its last one.
 * - `longestEpisodeSteps`: this many steps count as an episode, so that an environment whose episodes never end is judged too.
 */
export const REWARDS = {
  ...{ contrast: 0.5, weight: 0.2, mostContrast: 3, likeContrast: 1, paceTimes: 3 },
  ...{ errors: 4, partEpisodes: 2, longestEpisodeSteps: 10_000 },
}

/** A guest's messages are scaled down once they come faster than an honest peer's can, but this many may arrive at once. */
export const BURST_MESSAGES = 10

/**
 * The number of randomly sampled parameters on which the direction of a sender's changes is tracked. The sample is accurate to a few
 * percent, and takes 2 KiB per sender.
 */
export const SAMPLED_VALUES = 512

/**
 * The least scale of a tensor's changes, relative to the whole model's (tensor-scales.ts). A tensor that does not learn at all can then
 * still be repaired by guests' pieces.
 */
export const LEAST_TENSOR_SCALE = 0.02

/** The most senders over which a median is taken. Each sender costs one byte of memory per block. */
export const CROWD = 64

/**
 * The assumed size of a peer's changes before its first update, relative to its parameters' size. This is typical of PPO's first
 * iterations.
 */
export const FIRST_SIZE = 0.02

/** The weight of the newest change in the moving average of the size of a peer's changes. */
export const SIZE_WEIGHT = 0.2

/**
 * A change of more than this multiple of the usual size is not published. Such a jump does not come from training, but from a synchronous
 * group or a custom training loop that has replaced the parameters.
 */
export const JUMP_TIMES = 30

/** A change below this fraction of the parameters' size is only the float32 rounding error from adding other peers' changes. */
export const FLOAT_NOISE = 1e-6
