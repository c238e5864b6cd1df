/**
 * The observations of a rollout, by row. They are either one array of floats, or a `FrameStore`, which keeps each frame of a camera once
 * and scales and stacks it when it is read. Both give the same bits.
 */

import type { CodedRows, EngineNetwork, StoredObservations } from '../../engines/engine.ts'
import { isCamera } from '../../envs/contract/spans.ts'
import type { BoxSpace } from '../../envs/contract/types.ts'
import { FrameStore } from '../frames/store.ts'

/** Smaller observations stay floats, because decoding them would take a noticeable part of the time that their network takes. */
const LEAST_STORED_VALUES = 257

/** Whether the rollouts of this wrapped observation space keep their frames in a `FrameStore`. */
export function storesFrames({ low, parts = [] }: BoxSpace): boolean {
  return low.length >= LEAST_STORED_VALUES && parts.some(isCamera)
}

/** The network that observations are read for. */
export type Reader = Pick<EngineNetwork, 'inputs' | 'select'>

/** The observations `rows` of `seen`, for the next passes of `network`. Stored frames are decoded by its GPU, if it has one. */
export function observationsOf(network: Reader, seen: ObservationRows, rows: Uint32Array): Float32Array {
  if (network.select && seen instanceof StoredRows) return network.select(seen, rows)
  const { inputs } = network
  for (let i = 0; i < rows.length; i++) seen.read(rows[i]!, inputs, i)
  return inputs.subarray(0, rows.length * seen.width)
}

export interface ObservationRows {
  readonly count: number
  readonly width: number
  /** Writes observation `row` to row `to` of `into`. */
  read(row: number, into: Float32Array, to: number): void
  /** The observations [from, to), for the next passes of `network`. */
  range(from: number, to: number, network: Reader): Float32Array
  copy(): ObservationRows
}

/** From this many floats on, a bulk copy of a row beats a loop. */
export const LONG_ROW = 64

export class FloatRows implements ObservationRows {
  readonly count: number
  readonly width: number
  readonly #values: Float32Array

  constructor(values: Float32Array, width: number) {
    this.#values = values
    this.width = width
    this.count = values.length / width
  }

  read(row: number, into: Float32Array, to: number): void {
    const [values, width] = [this.#values, this.width]
    if (width >= LONG_ROW) into.set(this.range(row, row + 1), to * width)
    else for (let k = 0; k < width; k++) into[to * width + k] = values[row * width + k]!
  }

  range(from: number, to: number): Float32Array {
    return this.#values.subarray(from * this.width, to * this.width)
  }

  copy(): FloatRows {
    return new FloatRows(this.#values.slice(), this.width)
  }
}

/** Step t of environment b is row t * `environments` + b. */
export class StoredRows implements ObservationRows, StoredObservations {
  version = 0
  readonly count: number
  readonly width: number
  readonly #space: BoxSpace
  readonly #environments: number
  #store: FrameStore

  constructor(space: BoxSpace, count: number, environments: number) {
    this.#space = space
    this.#environments = environments
    this.#store = new FrameStore(space, count)
    this.count = count
    this.width = this.#store.width
  }

  /** Stores all `observations`, from row `first` on. */
  write(first: number, observations: Float32Array): void {
    this.version++
    for (let i = 0; i < observations.length / this.width; i++)
      this.#store.write(first + i, observations, i, Math.max(-1, first + i - this.#environments))
  }

  read(row: number, into: Float32Array, to: number): void {
    this.#store.read(row, into, to)
  }

  range(from: number, to: number, network: Reader): Float32Array {
    const rows = Uint32Array.from({ length: to - from }, (_, i) => from + i)
    return observationsOf(network, this, rows)
  }

  coded(): CodedRows {
    return this.#store.coded(this.count)
  }

  copy(): StoredRows {
    const copy = new StoredRows(this.#space, this.count, this.#environments)
    const room = { inputs: new Float32Array(this.width) }
    for (let row = 0; row < this.count; row++) copy.write(row, this.range(row, row + 1, room))
    return copy
  }

  /** Takes over the first rows of `other` without copying them. The rows of `other` are then undefined until they are written again. */
  take(other: StoredRows): void {
    const spare = this.#store
    this.version++
    other.version++
    this.#store = other.#store
    other.#store = spare.slots >= other.count ? spare : new FrameStore(this.#space, other.count)
  }
}
