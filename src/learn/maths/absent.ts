/**
 * Helpers for batches in which some rows are steps of absent agents: agents of a multi-agent environment that have not entered the episode
 * yet, or have left it. `absent` [n] has a 1 for each such row, or is null if there are none. Those rows keep their position, so that
 * shapes and recurrent sequences stay intact, but add nothing to a loss, a gradient or a statistic.
 */
import { standardise } from './returns.ts'

/** The elements of `values` [n] in the rows of agents that were present: a copy, or `values` itself where all were. */
export function ofPresent(values: Float32Array, absent: Uint8Array | null): Float32Array {
  return absent?.includes(1) ? values.filter((_, row) => absent[row] === 0) : values
}

/** `standardise` over the rows of present agents; the others are left as they are. */
export function standardisePresent(values: Float32Array, absent: Uint8Array | null): void {
  const present = ofPresent(values, absent)
  standardise(present)
  if (present === values) return
  for (let row = 0, at = 0; row < values.length; row++) if (absent![row] === 0) values[row] = present[at++]!
}
