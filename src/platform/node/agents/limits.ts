/** Limits of agents: programs that step themselves while the learner learns from what they tell. */

/** Steps that an agent may be ahead of the learner: two seconds of a loop of 60 a second, and few of a rollout, so that hardly any was made by an older policy. */
export const AHEAD_STEPS = 128

/** Milliseconds that each step of a loop which is faster than the learner waits for it at most; then it goes unheard. An update of PPO takes some 50. */
export const AHEAD_WAIT_MS = 100

/** Milliseconds between two looks whether the learner has caught up, where nothing may block. */
export const AHEAD_POLL_MS = 2

/** Steps of other agents that wait for the end of an episode before it is cut off: a quarter of a rollout. */
export const WAITING_STEPS = 256

/** Parameters from which on a forward pass in plain TypeScript takes more than a millisecond. */
export const LARGE_NETWORK_PARAMETERS = 50_000

/** Share of a learner's time that telling its policy may take, where it updates after each step. */
export const TELLING_SHARE = 0.1
