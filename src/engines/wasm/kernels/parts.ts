/**
 * Splits a large batch into parts, which threads can process in any order. The split depends only on the batch, and the parts' gradients
 * are added in a fixed order, so results are bit-identical for any number of threads.
 */

/** The smallest batch that is split. For a smaller one, waking another thread costs more than it saves. */
const SPLIT_FROM_ROWS = 1_024

/** The fewest rows in a part. At this size, adding a part's gradient to the total costs about a hundredth of computing it. */
const PART_ROWS_MIN = 256

/** The most parts per batch, and so the most threads. Each part has its own gradient, and a single thread adds them all. */
export const PARTS_MAX = 16

export function partsOf(batch: number): number {
  return batch < SPLIT_FROM_ROWS ? 1 : Math.min(PARTS_MAX, Math.floor(batch / PART_ROWS_MIN))
}

/** The first row of `part`, which is a multiple of `chunk`. For the part after the last, returns `batch`. */
export function firstRowOf(part: number, batch: number, chunk: number): number {
  return Math.min(batch, Math.floor((part * Math.ceil(batch / chunk)) / partsOf(batch)) * chunk)
}
