/** A policy's actions are in the environment's units, so where the bounds have changed since training, it keeps acting within its own. */
import type { StatedSpaces } from '../../ports/files.ts'
import type { ActionBounds } from '../wrappers/actions.ts'
import type { WrapperUse } from '../wrappers/wrap.ts'

/** The bounds of `count` continuous actions, to six digits, or undefined if `spaces` does not state them. */
export function statedBounds(
  spaces: Pick<StatedSpaces, 'actionRange' | 'actionBounds'> | undefined,
  count: number,
): ActionBounds | undefined {
  const { actionRange = '', actionBounds } = spaces ?? {}
  if (actionBounds?.length === count) return actionBounds
  // A range that was shortened ends in a digest.
  if (actionRange.includes('#')) return undefined
  const runs = [...actionRange.matchAll(/(\S+) to ([^\s,]+)/g)].map(([, low, high]) =>
    Number.isFinite(Number(low) + Number(high)) ? ([Number(low), Number(high)] as const) : null,
  )
  return runs.length === count ? runs : runs.length === 1 ? Array(count).fill(runs[0]) : undefined
}

/** `wrappers` around an environment that seems to have the `bounds` of training. */
export function withinBounds(wrappers: readonly WrapperUse[], bounds: ActionBounds): readonly WrapperUse[] {
  return wrappers.some(({ id }) => id === 'boundAction') ? wrappers : [{ id: 'boundAction', options: { bounds } }, ...wrappers]
}
