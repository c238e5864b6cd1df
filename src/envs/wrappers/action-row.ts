/** The form in which a policy sees its last action, for the wrapper lastAction and for trained policies. */

/**
 * `choices` has the number of options of each discrete component. `bounds` has, for each continuous action, the values in the environment's
 * units that become -1 and 1, or null for an action that is not scaled.
 */
export interface ActionRow {
  readonly choices: readonly number[]
  readonly bounds: readonly (readonly [number, number] | null)[]
}

export function actionRowSize({ choices, bounds }: ActionRow): number {
  return choices.reduce((sum, n) => sum + n, bounds.length)
}

/** Writes an `action` in the environment's units to `out`: its discrete components one-hot, and then the continuous ones. */
export function writeActionRow({ choices, bounds }: ActionRow, action: ArrayLike<number>, out: Float32Array): void {
  out.fill(0)
  let at = 0
  for (let i = 0; i < choices.length; at += choices[i++]!) out[at + action[i]!] = 1
  for (let i = 0; i < bounds.length; i++) {
    const [low, high] = bounds[i] ?? [-1, 1]
    out[at + i] = (2 * action[choices.length + i]! - low - high) / (high - low || 1)
  }
}
