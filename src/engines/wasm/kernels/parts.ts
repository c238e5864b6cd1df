/**
 * How a large batch is cut into parts, which threads can take in any order. The parts depend on the batch alone, and their gradients are added in
 * their order, so the bits are the same for any number of threads.
 */

/** Rows from which a batch is cut into parts: below, waking another thread costs more than it saves. */
const SPLIT_FROM_ROWS = 1_024

/** Rows of a part at least: adding its gradient to the others then costs about a hundredth of computing it. */
const PART_ROWS_MIN = 256

/** Parts of a batch at most, and so threads: each has a gradient of its own, and one thread adds them all. */
export const PARTS_MAX = 16

export function partsOf(batch: number): number {
  return batch < SPLIT_FROM_ROWS ? 1 : Math.min(PARTS_MAX, Math.floor(batch / PART_ROWS_MIN))
}

/** The first row of `part`, which begins a chunk of `chunk` rows; the batch's end for the part after the last. */
export function firstRowOf(part: number, batch: number, chunk: number): number {
  return Math.min(batch, Math.floor((part * Math.ceil(batch / chunk)) / partsOf(batch)) * chunk)
}
