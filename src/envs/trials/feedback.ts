/** What a policy in a trial sees behind each observation: its last action, that action's reward, and 1 where that ended an episode. All zero at first. */

/** Numbers behind the action: the reward and the end of an episode. */
export const OUTCOME_SIZE = 2

/** Writes `action`, whose first numbers are one of each of `choices`, over zeros from `at` on: choices one-hot, then the other numbers. */
export function writeAction(choices: readonly number[], action: ArrayLike<number>, out: Float32Array, at: number): void {
  for (let i = 0, to = at; i < action.length; to += choices[i++] ?? 1) {
    if (i < choices.length) out[to + action[i]!] = 1
    else out[to] = action[i]!
  }
}
