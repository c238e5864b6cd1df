/** Finds how many bytes the values of each large part of an observation need, from which the size of a replay buffer follows. */

import { CODINGS, type Coding, FLOATS } from '../../util/codings.ts'
import { BYTE_MAX } from '../contract/limits.ts'
import { axesOf, spansOf } from '../contract/spans.ts'
import type { BoxSpace } from '../contract/types.ts'

/** The observations that are examined. An environment rarely changes its type of values later, and a store would then widen itself. */
const EXAMINED_OBSERVATIONS = 8

/** Parts with fewer values hardly add to a buffer's size, and are not examined. */
const LEAST_VALUES = 64

export class ValueBytesWatch {
  readonly #parts
  #seen = 0

  constructor(space: BoxSpace) {
    this.#parts = spansOf(space).map(({ from, size, shape }, i) => {
      const high = space.high.subarray(from, from + size).reduce((a, b) => Math.max(a, b), 0)
      // The integers of a vector may be counts that grow later, unless its bounds rule that out.
      const mayGrow = high > BYTE_MAX && shape.length < 2 && axesOf(space, i).length < 2
      return size < LEAST_VALUES ? null : { from, size, high, codings: mayGrow ? [] : CODINGS.slice(0, FLOATS), varies: false }
    })
  }

  /** For each part, the bytes of one value, or null for a small part. A blank part proves nothing, so its bounds decide. */
  get valueBytes(): readonly (number | null)[] {
    return this.#parts.map((part) => part && (part.varies || part.high === BYTE_MAX ? (part.codings[0]?.bytes ?? 4) : 4))
  }

  /** Examines the first row of `observations`. */
  hear(observations: Float32Array): void {
    if (this.#seen++ >= EXAMINED_OBSERVATIONS) return
    for (const part of this.#parts) {
      if (part === null) continue
      const values = observations.subarray(part.from, part.from + part.size)
      part.varies ||= values.some((value) => value !== values[0])
      while (part.codings.length > 0 && !holdsAll(part.codings[0]!, values)) part.codings.shift()
    }
  }
}

function holdsAll({ bytes, lowest, divisor }: Coding, values: Float32Array): boolean {
  const highest = lowest + (1 << (8 * bytes)) - 1
  for (let i = 0; i < values.length; i++) {
    const whole = Math.round(values[i]! * divisor)
    if (whole < lowest || whole > highest || Math.fround(whole / divisor) !== values[i]) return false
  }
  return true
}
