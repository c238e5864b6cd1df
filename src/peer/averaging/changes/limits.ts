/** Limits of the gossip of changes. */

/**
 * How gossip peers divide a rollout. Speeds are measured over at least `sampleMs`, and another peer's counts after `timedMs` of heartbeats.
 * It is believed within the factor `speedRatio` of this peer's. The division follows only changes beyond the factor `tolerance` that last
 * `steadyMs`, because a new size may restart episodes, and counts at most `mostPeers`.
 */
export const DIVISION = { sampleMs: 500, timedMs: 3_000, speedRatio: 4, tolerance: 1.25, steadyMs: 6_000, mostPeers: 64 }

/**
 * Messages may take `cpuShare` of the CPU time that a peer gets. Until it is measured, a message is taken to cost `usualMs`, or a millisecond
 * for each `valuesPerMs` parameters. The measurement includes other work of the main thread, so it is believed within the factor `believed`.
 * A learner that waits for a core counts as having at least `leastCore` of one.
 */
export const MESSAGE = { cpuShare: 0.1, usualMs: 2, valuesPerMs: 200_000, believed: 2, leastCore: 0.2 }

/**
 * The bytes per millisecond that a peer sends: 2 Mbit/s at `first`, and at `most` 24 Mbit/s, which is within what receivers accept. The other
 * values are factors for one round. `firstRise` holds until the link is first congested.
 */
export const RATE = { least: 4, first: 250, most: 3_000, firstRise: 1.5, rise: 1.03, fall: 0.7 }

/**
 * A peer with at most `mostNeighbours` repeats its requests for forwarding every `askedMs`, and a forwarder drops a request after
 * `forgottenMs`. Every `judgedMs`, by which time the authors have heard their last allowance, the forwarder changes it by the factor `rise`
 * or `fall`. A peer warns when a forwarder has cut `warnedRounds` of its changes short.
 */
export const FORWARDING = {
  ...{ mostNeighbours: 12, askedMs: 1_000, forgottenMs: 10_000, judgedMs: 2_000 },
  ...{ rise: 1.05, fall: 0.8, leastBytesPerMs: 0.2, warnedRounds: 50 },
}

/** A message has at least this share of the blocks. Below it, the statistics and the header would be most of a small model's message. */
export const LEAST_BLOCK_SHARE = 0.25

/** The share of the parameters that all pieces of a round cover. It rises once replicas are more than one change apart. */
export const REPAIR = { usual: 0.25, most: 1 }

/**
 * A piece moves a value by at most `ofSize` of this peer's own changes, or by the median sender's distance. A few values are often much
 * further apart than the rest, so a trusted piece may move them `ofDistanceIfTrusted` times that far. For the same reason, one piece that
 * agrees lowers its sender's distance only by the factor `fading`.
 */
export const PULL = { ofSize: 0.5, ofDistanceIfTrusted: 8, fading: 0.9 }

/**
 * The further a normalised critic's last layer lies beyond this distance, the less it pulls. A sender whose own returns have not varied yet
 * has tiny units, in which its layer is huge. A step towards it would reach the learner in other units, and be overcorrected in every round.
 */
export const FAR_CRITIC = 1

/**
 * A block is bounded at this multiple of the median sender's. An honest peer that is first to find a reward has about three. Over several
 * messages, a guest's whole steps may be `lasting` times as long as the median sender's. That limit is lifted while most senders are `far`
 * steps away. Liars can drive honest replicas about ten steps apart, and must not lift it that way.
 */
export const SIZE_TIMES = { guest: 2, trusted: 8, lasting: 1.3, far: 64 }

/**
 * A guest is left out while its drift is `driftTimes` the median sender's, or its opposition, a cosine, exceeds that sender's by
 * `opposition`. Drifts fade by `fading` with each message. Its messages beyond `countTimes` the median sender's are dropped, and that
 * count fades by `countFading` with each round. A slow sender's drift fades as if it sent every `roundsApart` rounds.
 * After `lasting` messages in a row, a guest no longer gets a part of the rollout, and after `warned` it is named. The median of
 * only three peers is uncertain, so they allow `driftTimesOfThree`. A guest that always pushes one way reaches a drift of 8.
 */
export const LEFT_OUT = {
  ...{ driftTimes: 1.4, opposition: 0.12, fading: 0.97, countTimes: 3, countFading: 0.9 },
  ...{ driftTimesOfThree: 2, roundsApart: 2, lasting: 5, warned: 20 },
}

/**
 * The conflict above which an only guest is left out. A guest with the opposite reward passes 1 within
 * about 20 messages, and goes on to 10. Honest peers reach 3 once they have nothing left to learn, so each agreeing message adds `rise`.
 * The guest stays out for `leastLeftOut` messages, and while its replica is more than `farChanges` of this peer's changes away.
 */
export const ONLY_GUEST = { first: 1, rise: 0.03, most: 4, leastLeftOut: 100, farChanges: 3 }

/** The parameters by which a sender is judged. They give its drift to within a few percent, and take 2 KiB for each sender. */
export const SAMPLED_VALUES = 512

/** The most senders over which a median is taken. Each takes a byte for every block. */
export const CROWD = 64

/** Until a peer has learned, its changes are taken to be this share of its parameters' size, as is usual in PPO's first iterations. */
export const FIRST_SIZE = 0.02

/** The weight of the newest change in the running size of a peer's changes. */
export const SIZE_WEIGHT = 0.2

/** A move of this many usual changes is no learning: a group's state or a training loop has replaced the parameters. */
export const JUMP_TIMES = 30

/** A change below this share of the parameters' size is only what float32 rounded when other peers' changes were added. */
export const FLOAT_NOISE = 1e-6
