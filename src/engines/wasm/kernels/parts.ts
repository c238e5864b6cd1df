/**
 * Splits a large batch into parts, which threads can process in any order. The split depends only on the batch, and the parts' gradients
 * are added in a fixed order, so results are bit-identical for any number of threads. The exception is `partsOfSmall`.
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

/** The least parameters times rows in a part of a small batch, a few hundred microseconds of work, and the fewest rows in such a part. */
const SMALL_PART = { work: 4_000_000, rows: 64 }

/**
 * The most parts of a batch that is too small for `partsOf` to split, which are several if the network is large. Such a batch is split only
 * while threads share it, which changes the rounding of its gradient. So deterministic engines do not split it.
 */
export function partsOfSmall(batch: number, parameters: number): number {
  return Math.max(1, Math.floor(Math.min(PARTS_MAX, batch / SMALL_PART.rows, (batch * parameters) / SMALL_PART.work)))
}

/** The first row of `part`, which is a multiple of `chunk`. For the part after the last, returns `batch`. */
export function firstRowOf(part: number, batch: number, chunk: number, parts = partsOf(batch)): number {
  return Math.min(batch, Math.floor((part * Math.ceil(batch / chunk)) / parts) * chunk)
}
