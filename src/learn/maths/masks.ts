/**
 * Action masks: which choices an environment allows (1) and which not (0). What a network says of a choice that is not allowed becomes minus
 * infinity. From there on its probability and its gradient are exactly 0, and no choice falls on it, so that nothing else needs to know of masks.
 */
import type { VectorEnvironment } from '../../envs/types.ts'
import { requireLength } from '../../util/shapes.ts'

/** Flags of one action mask; 0: every choice is always allowed. */
export function maskSize({ actionMasks, count }: Pick<VectorEnvironment, 'actionMasks' | 'count'>): number {
  return actionMasks === undefined ? 0 : actionMasks.observations.length / count
}

/** The lowest finite float32. */
const LOWEST = -3.4028234663852886e38

/** Makes those of `values` (logits or Q values, [n, m]) minus infinity that `masks` [n, m] do not allow, and only those. */
export function forbid(values: Float32Array, masks: Uint8Array): void {
  requireLength('masks', masks, values.length)
  for (let i = 0; i < values.length; i++) {
    if (masks[i] !== 1) values[i] = Number.NEGATIVE_INFINITY
    else if (values[i] === Number.NEGATIVE_INFINITY) values[i] = LOWEST
  }
}

/** `choice`, where it is not forbidden; else the last of the `count` choices from `offset` on that is not: what rounding or broken values led to. */
export function possible(values: Float32Array, offset: number, count: number, choice: number): number {
  if (values[offset + choice] !== Number.NEGATIVE_INFINITY) return choice
  let last = count - 1
  while (last > 0 && values[offset + last] === Number.NEGATIVE_INFINITY) last--
  return last
}
