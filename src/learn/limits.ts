/** The numeric limits of learners, each with its reason. */

/**
 * The most activations that a standalone policy may compute for one observation: four times the largest layer. This bounds the memory that
 * a policy file can demand.
 */
export const MAX_GRAPH_FLOATS = 16 * 1_048_576

/**
 * The most multiplications (rows x columns x the smaller of them) that orthogonal initialisation spends on one kernel: about 3 s. A 1024 x
 * 1024 kernel takes half of this.
 */
export const MAX_ORTHOGONAL_WORK = 2_147_483_648

/**
 * The largest replay buffer, 2 GiB: twenty million observations of a small task, or 300,000 of Atari. A larger size is
 * probably a mistake.
 */
export const MAX_REPLAY_BYTES = 2_048 * 1_048_576

/**
 * The highest priority of a transition, as a multiple of the buffer's mean priority (or of 1). It is enough for rare, important
 * transitions: one in ten thousand is then drawn in one of a hundred samples.
 */
export const MAX_PRIORITY_RATIO = 100

/**
 * The most observation bytes in one rollout (MAX_ROLLOUT_BYTES) and in a replay buffer (DEFAULT_REPLAY_BYTES) when their sizes are chosen
 * for an environment without a preset. A peer may use 2 GiB in total.
 */
export const MAX_ROLLOUT_BYTES = 256 * 1_048_576
export const DEFAULT_REPLAY_BYTES = 1_024 * 1_048_576

/**
 * The most steps in one rollout, over all environments. That is at least 1.75 GiB even with the smallest observations, and a thousand times
 * what tuned settings use.
 */
export const MAX_ROLLOUT_STEPS = 67_108_864

/** The episodes in the mean return that is reported and compared with the threshold, as in Gymnasium's definition of solved. */
export const EPISODE_WINDOW = 100

/**
 * The most returns among the last EPISODE_WINDOW that may be discarded as outliers, each caused by one absurd (erroneously huge) reward.
 * More would be no accident. Discarded returns do not count towards `solved`.
 */
export const MAX_ABSURD_RETURNS = 5

/** A return is an outlier if it is this many times as large as all others. The returns of a policy that solves a task differ by less. */
export const ABSURD_RETURN_RATIO = 10

/**
 * Returns that exceed both the threshold and all other returns by this factor are outliers even if there are more than MAX_ABSURD_RETURNS,
 * because parallel environments can meet the same absurd reward at once. The factor is high so that real returns are not taken for
 * outliers. As a result, six or more absurd returns of 17 to 100 times the threshold can still make a run count as solved.
 */
export const ABSURD_THRESHOLD_RATIO = 100

/**
 * The learner gives up after this many consecutive updates that are not finite. A single such update may come from an unlucky batch; ten
 * mean that the parameters are beyond repair.
 */
export const MAX_BAD_UPDATES = 10

/**
 * The half-life of old measurements in the share of a learner's time that goes into stepping environments. The share then adapts within
 * half a minute after a peer joins.
 */
export const COLLECTING_MEMORY_MS = 10_000

/** Milliseconds between two progress reports, so that a fast learner does not flood its listeners. */
export const PROGRESS_INTERVAL_MS = 100

/**
 * The steps after which an evaluation cuts off an episode that has no time limit: two years of one-minute steps, and about a minute of play
 * in Python.
 */
export const EVALUATION_EPISODE_STEPS = 1_100_000

/**
 * The episodes of each of the two evaluations beside training (greedy and sampled). The benchmarks' interim evaluations use as many, so the
 * figures are comparable.
 */
export const EVALUATION_EPISODES = 20

/** The parallel environments of an evaluation beside training, which play two episodes each. More would only be idle towards the end. */
export const EVALUATION_ROWS = 10

/** The vector steps after which an inline evaluation yields to other tasks: about a tenth of a millisecond for a small environment. */
export const EVALUATION_SLICE_STEPS = 32

/**
 * The rollouts that each actor thread may collect ahead of the learner: one is read while the next is written. More would only add policy
 * lag.
 */
export const ROLLOUTS_AHEAD = 2

/** The fewest steps in one rollout of Ape-X's actor threads. Waking the learner for every step would cost more than the step. */
export const THREAD_ROLLOUT_STEPS = 16

/**
 * The finished episodes that a worker thread can buffer before it waits for the learner: a hundredth of a second of the shortest episodes.
 */
export const EPISODES_AHEAD = 4_096

/**
 * How often a thread polls a 32-bit integer in shared memory before it sleeps in `Atomics.wait`. The polls take a few microseconds, about
 * as long as waking the thread would.
 */
export const SPINS_BEFORE_SLEEP = 200

/** The longest sleep in `Atomics.wait`. An actor then checks whether it should stop, and the learner checks for other work. */
export const SLEEP_MS = 20

/**
 * A3C's threads pass a gate to reach the shared parameters. A thread that stays inside for this many sleeps (half a second) counts as dead.
 * Inside, it only copies parameters and applies an update, which takes a millisecond.
 */
export const GATE_PATIENCE_SLEEPS = 25

/** How long A3C's threads update freely before the learner attends to requests, schedules and finished episodes. */
export const FREE_RUN_MS = 10

/** The most actor threads of one learner: the number of cores of a large machine. */
export const MAX_ACTORS = 256

/** The most parallel environments of an evaluation: enough for efficient batches, and few enough to share a hundred episodes evenly. */
export const MAX_EVALUATION_ROWS = 20

/**
 * The most observation parts that are shuffled separately to measure how much a policy relies on each; beyond this, neighbours are grouped.
 * Each part costs a whole evaluation.
 */
export const MAX_EXPLAINED_PARTS = 64

/**
 * To measure how much a policy relies on an observation part, that part is replaced by values from recorded observations. This is the most
 * that are recorded: enough for any distribution of one part. Large images are limited to 16 MiB instead.
 */
export const MAX_REMEMBERED_ROWS = 4_096
export const MAX_REMEMBERED_BYTES = 16 * 1_048_576

/**
 * With an experience share below 1, the largest share of a learner's samples that may come from all other peers (MAX_FOREIGN_SHARE) and
 * from any one sending peer (MAX_SENDER_SHARE). A dishonest peer controls at most one sample in twenty.
 */
export const MAX_FOREIGN_SHARE = 0.2
export const MAX_SENDER_SHARE = 0.05

/**
 * The most peers whose experience is kept; the one heard from least recently is dropped. Four peers at MAX_SENDER_SHARE already fill
 * MAX_FOREIGN_SHARE, so more peers take turns.
 */
export const MAX_FOREIGN_SENDERS = 16

/**
 * With a shared replay buffer, other peers' steps trigger updates just as a peer's own steps do. This is the most updates that they can add
 * between two of the peer's own rollouts. A learner that cannot keep up with all peers' environments then makes fewer updates per step.
 */
export const MAX_UPDATES_DUE = 64

/** The transitions kept per other peer. MAX_FOREIGN_BYTES bounds those of all peers together if observations are large. */
export const FOREIGN_TRANSITIONS = 1_024
export const MAX_FOREIGN_BYTES = 64 * 1_048_576

/**
 * The transitions offered to other peers at a time: the highest-priority ones among a few hundred. More would not be sampled before the
 * next offer arrives.
 */
export const OFFERED_TRANSITIONS = 64

/**
 * A reward from another peer is rejected if it exceeds this multiple of this peer's largest reward magnitude (or of 1, if that is larger).
 * Real rewards are not expected to be a thousand times larger than any seen so far.
 */
export const MAX_REWARD_RATIO = 1_000

/**
 * A learner with a steps-per-second limit runs faster after a delay to make up for it, but for no more than this much lost time. So a
 * hiccup is made up for, and a pause is not.
 */
export const MAX_CATCH_UP_MS = 1_000

/**
 * How many steps the fast environment workers of an off-policy algorithm may get ahead of a slow worker. More would give a larger policy
 * lag than actor threads have.
 */
export const AHEAD_STEPS = 64

/** The most bytes of later rollouts that fast workers may fill while a slow worker finishes. This limit matters for image observations. */
export const AHEAD_BYTES = 64 * 1_048_576

/**
 * The fraction of an iteration's time that is assumed to go into collecting where it is not measured: before a peer joins a group, and in a
 * simulation.
 */
export const USUAL_COLLECTING = 0.5
