/** How much memory a replay buffer takes, known before one is created or its code is loaded. */
import { GrapevineError } from '../../util/errors.ts'
import { MAX_REPLAY_BYTES } from '../limits.ts'

/** The replay buffer options that determine its size. */
interface ReplaySize {
  readonly capacity: number
  /** The memory of one stored observation, in which each frame counts once (learn/frames). */
  readonly observationBytes: number
  readonly maskSize?: number
  readonly actionWidth?: number
  /** Truthy with hindsight replay. */
  readonly hindsight?: unknown
}

/** Leaves of a sum tree of this capacity: the next power of two. */
export function leavesFor(capacity: number): number {
  let leaves = 1
  while (leaves < capacity) leaves *= 2
  return leaves
}

/** Bytes that a sum tree of this capacity takes. */
export function sumTreeBytes(capacity: number): number {
  return 2 * leavesFor(capacity) * Float64Array.BYTES_PER_ELEMENT
}

/**
 * The bytes of a full replay buffer. A uniform buffer takes less, with one byte per slot in place of the sum tree. The infos that
 * hindsight replay may store (step-infos.ts) are not counted.
 */
export function replayBytes({ capacity, observationBytes, maskSize = 0, actionWidth = 0, hindsight }: ReplaySize): number {
  // The 4-byte words per slot: reward, discount, next slot, hindsight replay's successor and reward difference, and each value of an
  // action.
  const words = (hindsight ? 5 : 3) + Math.max(actionWidth, 1)
  return capacity * (observationBytes + maskSize + 4 * words) + sumTreeBytes(capacity)
}

/** Throws the GrapevineError `replay_memory` if a replay buffer would exceed MAX_REPLAY_BYTES. */
export function requireReplayFits(options: ReplaySize): void {
  const { capacity } = options
  const needed = replayBytes(options)
  if (needed > MAX_REPLAY_BYTES) {
    // The sum tree of a smaller buffer takes at most four float64 for each observation.
    const most = Math.floor(MAX_REPLAY_BYTES / ((needed - sumTreeBytes(capacity)) / capacity + 4 * Float64Array.BYTES_PER_ELEMENT))
    throw new GrapevineError(
      'replay_memory',
      'local',
      `A replay buffer of ${capacity} observations takes ${mebibytes(needed)} MiB, over the bound of ${mebibytes(MAX_REPLAY_BYTES)} MiB; lower replayCapacity (buffer_size) to ${most} or less.`,
      { needed, bound: MAX_REPLAY_BYTES },
    )
  }
}

function mebibytes(bytes: number): number {
  return Math.ceil(bytes / 1_048_576)
}
