/** Limits for agents: user programs that run their own environment loop and send their steps to the learner. */

/**
 * The number of steps that agents may be ahead of the learner. This is two seconds at 60 steps a second, and a small part of a rollout, so
 * few steps come from an outdated policy.
 */
export const AHEAD_STEPS = 128

/**
 * The longest that a step waits for a slower learner, in milliseconds. After that, the step is not learned from. A PPO update takes about
 * 50 ms.
 */
export const AHEAD_WAIT_MS = 100

/** The interval between checks whether the learner has caught up, in milliseconds. */
export const AHEAD_POLL_MS = 2

/**
 * Episodes reach the learner one at a time, so the steps of concurrent episodes are buffered. Once this many are buffered, the episode that
 * is being sent is truncated. This number is a quarter of a rollout.
 */
export const WAITING_STEPS = 256

/** The share of the learner's time that publishing the policy may take. This matters for algorithms that update after every step. */
export const PUBLISHING_SHARE = 0.1
