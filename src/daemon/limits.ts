/** The limits of a daemon's start, shutdown, buffers and warnings. */

/**
 * The time for the ordered shutdown (leaving the swarm, stopping workers, flushing files), in milliseconds. The rest of the 2 s allowed
 * after the verdict that follows Ctrl-C is for the process to exit.
 */
export const STOP_TIMEOUT_MS = 1_500

/**
 * The extra time after STOP_TIMEOUT_MS, in milliseconds. A clean-up step that hangs is no longer waited for, and all remaining steps run at
 * once.
 */
export const STOP_GRACE_MS = 250

/**
 * A peer that knows of other peers warns after this many milliseconds without a message from any of them. After a power cut, machines take
 * about a minute to come back.
 */
export const ALONE_MS = 60_000

/** The timeout of `grapevine meet`, in milliseconds. The command line waits one second longer for its answer. */
export const MEET_MS = 4_000

/** The longest temporary ban, in seconds: ten years. For longer, use a permanent ban. */
export const MAX_BAN_SECONDS = 315_360_000

/** The longest reason for a ban, in characters: one line. */
export const MAX_BAN_WHY = 200

/** The shortest suffix that can name a peer id, in characters. 58^6 is about forty billion. */
export const MIN_PEER_SUFFIX = 6

/**
 * The number of events that are buffered until the run's id is known and its record file can be written. These are warnings during the
 * start, of which there are few.
 */
export const MAX_EARLY_EVENTS = 256

/** The number of events that may wait for a program to read them. That is enough for hours in a swarm that averages once a second. */
export const MAX_UNREAD_EVENTS = 10_000

/**
 * A run without a time limit gets a warning after this many steps without a finished episode. Steps count over all environments, so eight
 * environments with episodes of a thousand steps stay below this.
 */
export const ENDLESS_STEPS = 10_000

/** The thresholds for the warning that a run is not learning, and the values that the warning suggests. */
export const NOT_LEARNING = {
  /** The fewest episodes for the warning that the reward never varies. With fewer episodes, equal returns may be chance. */
  leastEpisodes: 8,
  /**
   * The fewest steps for the warning that the policy is no better than random and constant actions. Few tasks are learned in fewer steps,
   * so a shorter run gets that comparison only in its final summary.
   */
  leastSteps: 4_000,
  /** A run is judged once it has used this share of its step budget, or `mostSteps` steps if that comes first. */
  budgetShare: 0.5,
  mostSteps: 200_000,
  /** The share of continuous actions at their bounds that counts as saturated. An untrained policy has a third at the bounds of [-1, 1]. */
  atBounds: 0.75,
  /** The entropy below which a discrete policy counts as collapsed, in nats. At this value, one of two actions is taken 99 times in 100. */
  entropy: 0.05,
  /** The standard deviation below which a continuous policy counts as collapsed: a hundredth of the range [-1, 1]. */
  std: 0.02,
  /** The highest learning rate that is suggested: Stable-Baselines3's default for PPO and SAC. */
  safeLearningRate: 0.0003,
  /** The suggested time limit in steps, short enough for episodes to end in a short run. */
  timeLimit: 200,
} as const

/**
 * The connection's throughput is checked every LINE_CHECK_MS milliseconds. It counts as too slow if it carries less than LINE_SHARE_BORNE
 * of the bytes that the run wants to send.
 */
export const LINE_CHECK_MS = 10_000
export const LINE_SHARE_BORNE = 0.75

/**
 * Limits on a browser's HTTP request at the swarm's port: the size of its headers in bytes, and the time for it to arrive in milliseconds.
 */
export const MAX_TAB_HEADER_BYTES = 8_192
export const TAB_REQUEST_MS = 10_000

/**
 * The largest WebSocket message from a peer in a browser tab, in bytes. It need not hold a whole model, because parameters are sent in
 * pieces.
 */
export const MAX_TAB_MESSAGE_BYTES = 16_777_216

/**
 * The number of consecutive 100-episode windows in which a peer's returns must differ from all others' before a warning. Four windows give
 * three differences, the fewest from which the noise can be estimated.
 */
export const ODD_RETURN_WINDOWS = 4

/**
 * How far a peer's returns must be from the others', both in standard deviations of a window's mean and as a share of the returns. The
 * share is needed because replicas that average always differ a little.
 */
export const ODD_RETURN_DEVIATIONS = 5
export const ODD_RETURN_SHARE = 0.1

/**
 * The number of 100-episode windows whose mean return is kept per peer. That is enough to compare a peer with another that is fifty times
 * slower.
 */
export const RETURN_HISTORY_WINDOWS = 256

/** With one epsilon per environment, peers with fewer environments than this explore too differently for their returns to be compared. */
export const COMPARABLE_EPSILONS = 8

/**
 * How long a peer waits for the run's creator at the `--rendezvous` address, in milliseconds. It is long because a cluster's scheduler may
 * still be downloading the creator's container image.
 */
export const RENDEZVOUS_MS = 900_000

/**
 * A wait at the rendezvous is reported after this many milliseconds. The processes of one job normally start within seconds of each other.
 */
export const RENDEZVOUS_PATIENCE_MS = 15_000

/** The interval between attempts at the rendezvous, in milliseconds. It is short compared with a peer's start. */
export const RENDEZVOUS_POLL_MS = 250

/** The timeout of one connection attempt at the rendezvous, in milliseconds, in case a firewall drops it. */
export const RENDEZVOUS_CONNECT_MS = 3_000

/**
 * A program that listens at the rendezvous but does not answer as a peer for this many milliseconds is reported. Including the time that
 * this peer takes to start, the user then hears of it within 10 s.
 */
export const RENDEZVOUS_SILENCE_MS = 4_000

/**
 * The shortest interval between the policy snapshots that a report's animations play, in milliseconds. A snapshot is due whenever the step
 * count has grown by a fixed factor, which at first happens very often. The interval is short so that a run of one second still gets a
 * snapshot from its middle.
 */
export const SNAPSHOT_REST_MS = 100

/**
 * A peer whose event loop lags this many milliseconds counts as short of CPU time, because the lag uses up most of the time in which gossip
 * expects an acknowledgement.
 */
export const BUSY_LAG_MS = 100

/**
 * The numbers of `{index}` that one peer reserves. A peer rarely has this many instances, and one that trains with more takes several
 * blocks.
 */
export const INDEX_BLOCK = 200

/**
 * How long a peer waits for another process's check to free its block of `{index}`, in milliseconds, before it takes the next block. A slow
 * simulator needs about this long to start and reset.
 */
export const INDEX_CHECK_WAIT_MS = 60_000

/** How often a waiting peer tries that block again, in milliseconds. */
export const INDEX_CHECK_POLL_MS = 100
