/**
 * Action masks, with 1 for an allowed action and 0 for a forbidden one. The network's output for a forbidden action is set to minus
 * infinity. Its probability and gradient are then exactly 0 and it is never chosen, so no other code needs to know about masks.
 */
import type { VectorEnvironment } from '../../envs/contract/types.ts'
import { requireLength } from '../../util/shapes.ts'

/** The number of flags in one action mask, or 0 if the environment has no masks. */
export function maskSize({ actionMasks, count }: Pick<VectorEnvironment, 'actionMasks' | 'count'>): number {
  return actionMasks === undefined ? 0 : actionMasks.observations.length / count
}

/** The lowest finite float32. */
const LOWEST = -3.4028234663852886e38

/**
 * Sets the `values` (logits or Q values, [n, m]) that `masks` [n, m] forbid to minus infinity. Allowed values are kept above minus
 * infinity.
 */
export function forbid(values: Float32Array, masks: Uint8Array): void {
  requireLength('masks', masks, values.length)
  for (let i = 0; i < values.length; i++) {
    if (masks[i] !== 1) values[i] = Number.NEGATIVE_INFINITY
    else if (values[i] === Number.NEGATIVE_INFINITY) values[i] = LOWEST
  }
}

/**
 * Returns `choice` if it is allowed, otherwise the last allowed one of the `count` values from `offset` on. Only rounding or NaN values can
 * lead to a forbidden choice.
 */
export function possible(values: Float32Array, offset: number, count: number, choice: number): number {
  if (values[offset + choice] !== Number.NEGATIVE_INFINITY) return choice
  let last = count - 1
  while (last > 0 && values[offset + last] === Number.NEGATIVE_INFINITY) last--
  return last
}
