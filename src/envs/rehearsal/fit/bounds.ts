/**
 * Lets a policy act in an environment whose action bounds have changed since training. The policy's actions are in the environment's units,
 * so the policy keeps acting within the bounds that it was trained with.
 */
import type { StatedSpaces } from '../../../ports/files.ts'
import type { StoredSpace } from '../../../ports/policy.ts'
import type { ActionBounds } from '../../wrappers/actions.ts'
import type { WrapperUse } from '../../wrappers/wrap.ts'

/**
 * Reads the bounds of `count` continuous actions from a stored description of the spaces, to six digits. Returns undefined if `spaces` does
 * not state the bounds.
 */
export function statedBounds(
  spaces: Pick<StatedSpaces, 'actionRange' | 'actionBounds'> | undefined,
  count: number,
): ActionBounds | undefined {
  const { actionRange = '', actionBounds } = spaces ?? {}
  if (actionBounds?.length === count) return actionBounds
  // A long `actionRange` is cut off and ends in "#" and a digest, so its bounds cannot be read.
  if (actionRange.includes('#')) return undefined
  const runs = [...actionRange.matchAll(/(\S+) to ([^\s,]+)/g)].map(([, low, high]) =>
    Number.isFinite(Number(low) + Number(high)) ? ([Number(low), Number(high)] as const) : null,
  )
  return runs.length === count ? runs : runs.length === 1 ? Array(count).fill(runs[0]) : undefined
}

/** Whether the environment takes any action, and clips it to the bounds of this space. */
export function isClipped(action: StoredSpace | undefined): boolean {
  return action?.kind === 'Box' && action.clipped === true
}

/**
 * Adds the wrapper boundAction as the innermost of `wrappers`, unless it is already listed. The other wrappers then see `bounds`, the
 * action bounds of training.
 */
export function withinBounds(wrappers: readonly WrapperUse[], bounds: ActionBounds): readonly WrapperUse[] {
  return wrappers.some(({ id }) => id === 'boundAction') ? wrappers : [{ id: 'boundAction', options: { bounds } }, ...wrappers]
}
