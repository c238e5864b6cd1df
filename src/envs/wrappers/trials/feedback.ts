/**
 * A trial is several episodes on one variant of an environment, which the policy sees as one episode (meta-RL, see trials.ts). In a trial,
 * feedback is appended to each observation: the last action, its reward, and a 1 if that action ended an episode. The feedback is all zeros
 * at the start of a trial.
 */

/** The number of feedback values after the action: the reward and the end-of-episode flag. */
export const OUTCOME_SIZE = 2

/**
 * Writes `action` to `out`, which must be zero from `at` on: the discrete components one-hot (their sizes are `choices`), then the
 * continuous ones.
 */
export function writeAction(choices: readonly number[], action: ArrayLike<number>, out: Float32Array, at: number): void {
  for (let i = 0, to = at; i < action.length; to += choices[i++] ?? 1) {
    if (i < choices.length) out[to + action[i]!] = 1
    else out[to] = action[i]!
  }
}
