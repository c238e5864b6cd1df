/** Limits of the plan by which a peer uses its machine. */

/**
 * Workers (processes or threads that step environments) pay off for steps of at least this duration, which is about the cost of one round
 * trip to a worker.
 */
export const WORKER_STEP_MS = 0.1

/** The CPU time of one round trip to a worker, on both sides and including the policy's forward pass. */
export const EXCHANGE_CPU_MS = 0.1

/** The time of a forward pass on a few rows, per parameter. Such a pass mostly waits for the weights to come from memory. */
export const FORWARD_MS_PER_PARAMETER = 1e-6

/** The least stepping time that a worker is given per request, so that the round trips stay the smaller part of its work. */
export const WORKER_SHARE_MS = 0.2

/** The most workers of one vector environment, which is the Python bridge's limit. */
export const MAX_WORKERS = 128

/**
 * The factors by which a peer may multiply the number of environments in the run's manifest (its shared settings). With more, each would
 * advance so slowly that few episodes would end early in a run, and a replay buffer would hold only their beginnings.
 */
export const WIDENINGS = [1, 2, 4, 8]

/**
 * The fewest steps per environment in a rollout with more environments than the manifest's. With lambda 0.95 and gamma 0.99, generalised
 * advantages have 86% of their weight within this many steps.
 */
export const MIN_STRETCH_STEPS = 32

/** The fewest steps per environment if rollouts also shrink because the swarm has grown: the usual 128 steps divided among eight peers. */
export const MIN_SHRUNK_STRETCH_STEPS = 16

/** The speed-up of an iteration that more environments must bring to be worth their memory and start-up time. */
export const WIDENING_GAIN = 1.25

/**
 * An environment that mostly waits may get more workers than the manifest has environments, up to this much memory for all workers. The
 * peer then stays below 1 GB.
 */
export const WAITING_WORKERS_BYTES = 600 * 1_048_576

/**
 * With `maxStepsPerSecond`, this many times the workers needed for that pace are started, because updates take time too and workers come in
 * whole numbers.
 */
export const PACE_HEADROOM = 4
