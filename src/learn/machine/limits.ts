/** Limits of the plan by which a peer uses its machine, each with its unit and reason. */

/** Milliseconds of a step from which on workers pay: about what one exchange with a worker costs. */
export const WORKER_STEP_MS = 0.1

/** CPU milliseconds of one exchange with a worker, on both sides and with the policy's pass. */
export const EXCHANGE_CPU_MS = 0.1

/** Milliseconds of steps that a worker is given at a time at least, so that exchanges stay the smaller part of its work. */
export const WORKER_SHARE_MS = 0.2

/** Most workers of one vector: what a Python bridge takes. */
export const MAX_WORKERS = 128

/** Times the manifest's environments that a peer may run: with more, few episodes end early in a run, and a replay buffer holds only their beginnings. */
export const WIDENINGS = [1, 2, 4, 8]

/** Steps of each environment in a widened rollout at least: with lambda 0.95, generalised advantages have 86% of their weight within them. */
export const MIN_STRETCH_STEPS = 32

/** The same where rollouts also shrink because the swarm has grown: what eight peers leave of the usual 128. */
export const MIN_SHRUNK_STRETCH_STEPS = 16

/** How many times as fast an iteration must become for more environments to be worth their memory and their start. */
export const WIDENING_GAIN = 1.25

/** Bytes of all workers up to which an environment that mostly waits gets more of them than the manifest has environments: the peer stays below 1 GB. */
export const WAITING_WORKERS_BYTES = 600 * 1_048_576

/** How many times the workers that `maxStepsPerSecond` needs are started: updates take time too, and workers come in whole numbers. */
export const PACE_HEADROOM = 4
