/** Pure functions with which gate.ts checks the shape and the order of a gossiped parameter delta, or "change" (wire/change.ts). */
import { GrapevineError } from '../../../util/errors.ts'
import { type Change, decodeChange } from '../../../wire/change.ts'
import type { RemotePeer } from '../../membership/remote-peers.ts'
import type { Run } from '../../run/run.ts'
import { LATE_CHANGES } from './limits.ts'

/** The model's number of quantisation blocks, and the number of critic parameters that are sent outside the blocks. */
export interface BlockCounts {
  readonly count: number
  readonly critic: { readonly length: number }
}

/** Decodes a change. Returns null if `bytes` are malformed or do not fit this run's model. No honest peer sends such a message. */
export function openChange(bytes: Uint8Array, blocks: BlockCounts, run: Pick<Run, 'parameterCount' | 'normaliserSizes'>): Change | null {
  try {
    const change = decodeChange(bytes)
    // A change has `count` blocks from block `first` on, a range of the sender's parameters (`piece`), and its critic's last layer.
    const { first, count, piece, critic, normalisers } = change
    const isInside = first < blocks.count && count <= blocks.count && piece.length <= run.parameterCount
    const sizes = normalisers.map(({ mean }) => mean.length)
    return isInside && critic.length === blocks.critic.length && String(sizes) === String(run.normaliserSizes) ? change : null
  } catch (error) {
    if (error instanceof GrapevineError) return null
    throw error
  }
}

/**
 * Updates a sender's anti-replay window, or returns null if the change is a duplicate or too old. Bit i of `seen` is set if the message
 * numbered `sequence` - i has arrived. `incarnation` rises each time the sender restarts.
 */
export function withChange(
  last: RemotePeer['change'],
  { incarnation, sequence }: Pick<Change, 'incarnation' | 'sequence'>,
): RemotePeer['change'] {
  if (last === null || incarnation > last.incarnation) return { incarnation, sequence, seen: 1 }
  const behind = last.sequence - sequence
  if (incarnation < last.incarnation || behind >= LATE_CHANGES) return null
  if (behind < 0) return { incarnation, sequence, seen: (last.seen << Math.min(-behind, LATE_CHANGES)) | 1 }
  return (last.seen >> behind) & 1 ? null : { ...last, seen: last.seen | (1 << behind) }
}
