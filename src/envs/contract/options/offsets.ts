/**
 * Keeps the signal of an input that float32 would round away, such as a map coordinate of 5,334,000 ± 0.1. A fixed offset is subtracted in
 * float64 before the input becomes a float32. A new run's rehearsal chooses the offsets (rehearsal/coarse.ts), and the run's spaces and its
 * policies store them. grapevine_bridge/observations.py and grapevine/_offsets.py subtract them in Python.
 */

import type { Offsets } from '../../../ports/files.ts'
import type { SequenceFacts } from '../../../ports/policy.ts'
import { sequencesIn } from '../spans.ts'
import type { BoxSpace } from '../types.ts'

/** The name of the internal option (options.ts) that has the offsets. If it is present but empty, a rehearsal may choose none. */
export const OFFSETS = 'observation offsets'

export function offsetsIn(options: Readonly<Record<string, unknown>>): Offsets {
  return (options[OFFSETS] ?? []) as Offsets
}

/** Where an input lies in a flat observation. For a column of a Sequence, that is in its first row, and `sequence` is its index. */
function placeOf(input: number, sequences: readonly SequenceFacts[]): { readonly at: number; readonly sequence?: number } {
  let at = input
  for (const [sequence, { from, rows, columns }] of sequences.entries()) {
    if (at < from) break
    if (at < from + columns) return { at, sequence }
    at += rows * (columns + 1) - columns
  }
  return { at }
}

/** Subtracts the offsets in place from the flat observation `row`, and from the further rows of its Sequences. Padding stays 0. */
export function subtractOffsets(
  row: Float64Array,
  offsets: Offsets,
  sequences: readonly SequenceFacts[],
  beyond: readonly number[][] = [],
): Float64Array {
  for (const [input, offset] of offsets) {
    const { at, sequence } = placeOf(input, sequences)
    if (sequence === undefined) {
      row[at]! -= offset
      continue
    }
    const [{ from, rows, columns }, more = []] = [sequences[sequence]!, beyond[sequence]]
    for (let i = 0; i < rows && row[from + i * (columns + 1) + columns] !== 0; i++) row[at + i * (columns + 1)]! -= offset
    for (let i = at - from; i < more.length; i += columns) more[i]! -= offset
  }
  return row
}

/** The offset of each of a flat observation's `width` values, also in every row of a Sequence. */
export function flatOffsets(offsets: Offsets, sequences: readonly SequenceFacts[], width: number): Float64Array {
  const all = new Float64Array(width)
  for (const [input, offset] of offsets) {
    const { at, sequence = -1 } = placeOf(input, sequences)
    const { rows = 1, columns = 0 } = sequences[sequence] ?? {}
    for (let i = 0; i < rows; i++) all[at + i * (columns + 1)] = offset
  }
  return all
}

/** `space` without the bounds of the inputs that have an offset, since those bounds were rounded too. */
export function withOpenOffsets(space: BoxSpace, offsets: Offsets): BoxSpace {
  if (offsets.length === 0) return space
  const all = flatOffsets(offsets, sequencesIn(space), space.low.length)
  const opened = (bounds: Float32Array, open: number) => bounds.map((bound, i) => (all[i] === 0 ? bound : open))
  return { ...space, low: opened(space.low, Number.NEGATIVE_INFINITY), high: opened(space.high, Number.POSITIVE_INFINITY) }
}
