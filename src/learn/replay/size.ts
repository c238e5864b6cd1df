/** How much memory a replay buffer takes, known before one is created or its code is loaded. */
import { GrapevineError } from '../../util/errors.ts'
import { MAX_REPLAY_BYTES } from '../limits.ts'

/** The replay buffer options that determine its size. */
interface ReplaySize {
  readonly capacity: number
  readonly observationSize: number
  readonly bytes?: boolean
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
 * An upper bound on a replay buffer's bytes. A uniform buffer takes less, with one byte per slot in place of the sum tree. The infos that
 * hindsight replay may store (step-infos.ts) are not counted.
 */
export function replayBytes({ capacity, observationSize, bytes, maskSize = 0, actionWidth = 0, hindsight }: ReplaySize): number {
  // The 4-byte words per slot: reward, discount, next slot, hindsight replay's successor and reward difference, and each value of an
  // action.
  const words = (hindsight ? 5 : 3) + Math.max(actionWidth, 1)
  return capacity * (observationSize * (bytes ? 1 : 4) + maskSize + 4 * words) + sumTreeBytes(capacity)
}

/** Throws the GrapevineError `replay_memory` if a replay buffer would exceed MAX_REPLAY_BYTES. */
export function requireReplayFits(options: ReplaySize): void {
  const { capacity } = options
  const needed = replayBytes(options)
  if (needed > MAX_REPLAY_BYTES) {
    throw new GrapevineError(
      'replay_memory',
      'local',
      `A replay buffer of ${capacity} observations takes ${mebibytes(needed)} MiB, over the bound of ${mebibytes(MAX_REPLAY_BYTES)} MiB; lower replayCapacity (buffer_size), or set byteObservations where observations are whole numbers up to 255.`,
      { needed, bound: MAX_REPLAY_BYTES },
    )
  }
}

function mebibytes(bytes: number): number {
  return Math.ceil(bytes / 1_048_576)
}
