/**
 * Measures where each input of an observation lies during a rehearsal's random steps, and how it moves. An input is an element of a vector
 * part, or a column of a Sequence. Images are left out.
 */

import { presentRows, strideOf } from '../contract/columns.ts'
import { spansOf } from '../contract/spans.ts'
import type { VectorBuffers, VectorEnvironment } from '../contract/types.ts'

/** A part with more inputs than this counts as an image. */
const MOST_INPUTS = 16_384

/** `low` and `high` cover all agents and rows. The other values follow the first agent, and the first row of a Sequence. */
export interface Level {
  readonly part: number
  /** The index of the element or column within its part. */
  readonly index: number
  /** The input's number in the whole observation, as `Offsets` count. */
  readonly input: number
  low: number
  high: number
  first: number
  /** How often the value differed from the one before it. */
  changes: number
  /** How many of those changes were within an episode. */
  moves: number
  /** The sizes of the smallest and the largest move. */
  leastMove: number
  mostMove: number
  /** Whether all episodes began with the same value. */
  beginsAlike: boolean
}

export interface Levels {
  readonly inputs: readonly Readonly<Level>[]
  /** The length that all episodes had, or infinity if they had no common length or too few ended. */
  readonly episodeSteps: number
}

export class LevelWatch {
  readonly #vector: VectorEnvironment
  readonly #parts
  readonly #lengths: number[] = []
  #steps = 0

  constructor(vector: VectorEnvironment) {
    this.#vector = vector
    let next = 0
    this.#parts = spansOf(vector.observationSpace).flatMap(({ kind, from, size, rows }, part) => {
      const length = rows?.isSequence ? rows.columns : size
      next += length
      if (kind !== 'vector' || length > MOST_INPUTS) return []
      const inputs = Array.from({ length }, (_, index) => unseen(part, index, next - length + index))
      return { from, sequence: rows?.isSequence ? rows : null, inputs, last: new Float32Array(length).fill(Number.NaN) }
    })
  }

  get levels(): Levels {
    const inputs = this.#parts.flatMap((part) => part.inputs).filter(({ low, high }) => low <= high)
    const isFixed = this.#lengths.length > 1 && new Set(this.#lengths).size === 1
    return { inputs, episodeSteps: isFixed ? this.#lengths[0]! : Number.POSITIVE_INFINITY }
  }

  hearReset(observations: Float32Array): void {
    this.#steps = 0
    this.#see(observations, true)
  }

  hearStep({ observations, terminated, truncated }: VectorBuffers): void {
    this.#steps++
    if ((terminated[0]! | truncated[0]!) === 0) this.#see(observations, false)
    else {
      this.#lengths.push(this.#steps)
      this.hearReset(observations)
    }
  }

  #see(observations: Float32Array, begins: boolean): void {
    const { observationSpace, count, team } = this.#vector
    for (let agent = 0; agent < count; agent++) {
      if (team?.present[agent] === 0) continue
      for (const { from, sequence, inputs, last } of this.#parts) {
        const start = agent * observationSpace.low.length + from
        const [rows, stride] = sequence === null ? [1, 0] : [presentRows(observations, start, sequence), strideOf(sequence)]
        for (let row = 0; row < rows; row++)
          for (const input of inputs) {
            const value = observations[start + row * stride + input.index]!
            input.low = Math.min(input.low, value)
            input.high = Math.max(input.high, value)
            if (agent > 0 || row > 0) continue
            follow(input, last[input.index]!, value, begins)
            last[input.index] = value
          }
      }
    }
  }
}

function unseen(part: number, index: number, input: number): Level {
  const far = Number.POSITIVE_INFINITY
  return {
    part,
    index,
    input,
    low: far,
    high: -far,
    first: Number.NaN,
    changes: 0,
    moves: 0,
    leastMove: far,
    mostMove: 0,
    beginsAlike: true,
  }
}

function follow(input: Level, before: number, value: number, begins: boolean): void {
  if (Number.isNaN(before)) {
    input.first = value
    return
  }
  if (begins && value !== input.first) input.beginsAlike = false
  if (value === before) return
  input.changes++
  if (begins) return
  input.moves++
  input.leastMove = Math.min(input.leastMove, Math.abs(value - before))
  input.mostMove = Math.max(input.mostMove, Math.abs(value - before))
}
