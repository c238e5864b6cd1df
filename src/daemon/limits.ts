/** Limits of one process: its start, its end, what it keeps and tells: each with its unit and the reason for its value. */

/** Leaving: goodbye, workers, flush, one after the other; the rest of the 2 s that Ctrl-C may take is for the process to end. */
export const STOP_TIMEOUT_MS = 1_500

/** What hangs until then may hang on: everything after it is undone at once, within this time. */
export const STOP_GRACE_MS = 250

/** A peer that knows others and hears none of them for this long learns alone: after a power cut machines take about a minute to come back. */
export const ALONE_MS = 60_000

/** Reaching a peer that a person named; the command line waits for an answer a second longer. */
export const MEET_MS = 4_000

/** Longest ban with an end, in seconds: ten years; beyond, one without an end is meant. */
export const MAX_BAN_SECONDS = 315_360_000

/** Cause of a ban, in characters: one line. */
export const MAX_BAN_WHY = 200

/** Characters at the end of a peer id that name it: 58^6 is forty billion. */
export const MIN_PEER_SUFFIX = 6

/** Events that wait until the run they belong to is known: warnings of a start, of which there are a few. */
export const MAX_EARLY_EVENTS = 256

/** Events of a peer that wait for a program to read them: hours of a swarm that averages once a second. */
export const MAX_UNREAD_EVENTS = 10_000

/** Steps without the end of an episode after which a run whose episodes nothing limits is told of: long games take a thousand in each of eight environments. */
export const ENDLESS_STEPS = 10_000

/** When a run counts as not learning, and what is suggested then. */
export const NOT_LEARNING = {
  /** A run of fewer steps only tries whether things work. */
  leastSteps: 2_000,
  /** Fewer equal returns may be chance. */
  leastEpisodes: 8,
  /** A run is judged from this share of its budget on, or from `mostSteps` if that is sooner. */
  budgetShare: 0.5,
  mostSteps: 200_000,
  /** Share of continuous actions; an untrained policy has a third at the bounds of [-1, 1]. */
  atBounds: 0.75,
  /** Nats: one of two actions is taken 99 times in 100. */
  entropy: 0.05,
  /** Of a continuous policy: a hundredth of the range [-1, 1]. */
  std: 0.02,
  /** Stable-Baselines3's default for PPO and SAC. */
  safeLearningRate: 0.0003,
  /** Steps: few enough for episodes to end in a short run. */
  timeLimit: 200,
} as const

/** Milliseconds between two looks at what the line carries, and the share of what there is to send below which it is too slow for the run. */
export const LINE_CHECK_MS = 10_000
export const LINE_SHARE_BORNE = 0.75

/** Of a request for the page of tabs: headers in bytes, and how long they may take to come. */
export const MAX_TAB_HEADER_BYTES = 8_192
export const TAB_REQUEST_MS = 10_000

/** Of one message of a tab, in bytes: what libp2p writes in one turn is a piece of a snapshot. */
export const MAX_TAB_MESSAGE_BYTES = 16_777_216

/** Windows of 100 episodes in a row in which a peer's returns must lie apart from all others': three differences are the least that show chance. */
export const ODD_RETURN_WINDOWS = 4

/** How far apart, in standard deviations of a window's mean, and as a share of the returns: replicas that average differ a little, and steadily. */
export const ODD_RETURN_DEVIATIONS = 5
export const ODD_RETURN_SHARE = 0.1

/** Windows that are kept of each peer: enough to compare it with one that is fifty times slower. */
export const RETURN_HISTORY_WINDOWS = 256

/** Environments of a peer with an epsilon for each, below which peers explore too differently for their returns to be compared. */
export const COMPARABLE_EPSILONS = 8

/** How long a peer waits for the creator at `--rendezvous`: a scheduler may still be pulling its image. */
export const RENDEZVOUS_MS = 900_000

/** Processes of one job start within seconds of each other, so a longer wait is reported. */
export const RENDEZVOUS_PATIENCE_MS = 15_000

/** Between two attempts: short beside the start of a peer. */
export const RENDEZVOUS_POLL_MS = 250

/** For one attempt, where a firewall drops it. */
export const RENDEZVOUS_CONNECT_MS = 3_000

/** A listener that answers no greeting for this long is reported: with the start of a peer, within 10 s. */
export const RENDEZVOUS_SILENCE_MS = 4_000

/** Milliseconds between two snapshots for reports at least: steps double quickly at first, and a run of one second still has a middle. */
export const SNAPSHOT_REST_MS = 100
