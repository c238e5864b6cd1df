/**
 * Stores one episode's info per slot, in one block of bytes. The block can be saved, or shared between one writing thread and a reader that
 * knows which slots are written. The first column is `is_success`; the others are assigned permanently to the first names that appear.
 *
 * Layout: sums over the episode f64[slots, COLUMNS], last values f64[slots, COLUMNS], zero-padded names u16[COLUMNS,
 * INFO_NAME_CHARACTERS_MAX], presence flags u8[slots, COLUMNS].
 */
import type { EpisodeInfo, InfoMetrics } from '../../../ports/info.ts'
import { INFO_NAME_CHARACTERS_MAX, INFO_NAMES_MAX } from '../limits.ts'
import { SUCCESS, SUM_PREFIX } from './read.ts'

const COLUMNS = 1 + INFO_NAMES_MAX
const NAMES_BYTES = COLUMNS * INFO_NAME_CHARACTERS_MAX * Uint16Array.BYTES_PER_ELEMENT

/** The presence flags of a cell with a last value, and of one that also has a sum. */
const [LAST, SUMMED] = [1, 2]

export function infoTableBytes(slots: number): number {
  return slots * COLUMNS * Float64Array.BYTES_PER_ELEMENT + lastValuesBytes(slots)
}

/** The length of `InfoTable.bytes`. */
export function lastValuesBytes(slots: number): number {
  return slots * COLUMNS * (Float64Array.BYTES_PER_ELEMENT + 1) + NAMES_BYTES
}

export class InfoTable {
  /** The table without its sums. Overwrite these bytes only in a new table, because column names are cached. */
  readonly bytes: Uint8Array
  readonly sums: Float64Array
  readonly #values: Float64Array
  readonly #characters: Uint16Array
  readonly #isPresent: Uint8Array
  /** A cache of the column names that have been decoded so far. */
  readonly #names = [SUCCESS]

  /** `buffer` must have `infoTableBytes(slots)` bytes from `offset` on, and `offset` must be a multiple of 8. */
  constructor(slots: number, buffer: ArrayBufferLike = new ArrayBuffer(infoTableBytes(slots)), offset = 0) {
    const cells = slots * COLUMNS
    this.sums = new Float64Array(buffer, offset, cells)
    const start = offset + this.sums.byteLength
    this.bytes = new Uint8Array(buffer, start, lastValuesBytes(slots))
    this.#values = new Float64Array(buffer, start, cells)
    this.#characters = new Uint16Array(buffer, start + this.#values.byteLength, COLUMNS * INFO_NAME_CHARACTERS_MAX)
    this.#isPresent = this.bytes.subarray(-cells)
  }

  /** Replaces the metrics of `slot`. `info` must be a result of `readInfo`. */
  set(slot: number, info: EpisodeInfo | undefined): void {
    const first = slot * COLUMNS
    this.#isPresent.fill(0, first, first + COLUMNS)
    if (info === undefined) return
    for (const [name, value] of Object.entries(info)) {
      const column = name.startsWith(SUM_PREFIX) ? null : this.#columnOf(name)
      if (column === null) continue
      this.#values[first + column] = value
      const sum = info[SUM_PREFIX + name]
      this.sums[first + column] = sum ?? 0
      this.#isPresent[first + column] = sum === undefined ? LAST : SUMMED
    }
  }

  get(slot: number): EpisodeInfo | undefined {
    const entries: [string, number][] = []
    for (let column = 0, at = slot * COLUMNS; column < COLUMNS; column++, at++) {
      if (this.#isPresent[at] !== 0) entries.push([this.#name(column), this.#values[at]!])
      if (this.#isPresent[at] === SUMMED) entries.push([SUM_PREFIX + this.#name(column), this.sums[at]!])
    }
    return entries.length === 0 ? undefined : Object.fromEntries(entries)
  }

  /**
   * Each metric's mean over the slots that have it, and the mean of its sums if all those slots have one. At most INFO_NAMES_MAX metrics
   * are returned, so `is_success` may displace the last name.
   */
  means(): InfoMetrics {
    const entries: [string, number][] = []
    const sums: [string, number][] = []
    for (let column = 0; column < COLUMNS && entries.length < INFO_NAMES_MAX; column++) {
      const { sum, count } = this.#total(column)
      if (count === 0) continue
      entries.push([this.#name(column), sum / count])
      const summed = this.#total(column, this.sums, SUMMED)
      if (summed.count === count) sums.push([this.#name(column), summed.sum / count])
    }
    const success = entries[0]?.[0] === SUCCESS ? { successRate: entries.shift()![1] } : {}
    const infoSums = sums.length === 0 ? {} : { infoSums: Object.fromEntries(sums) }
    return entries.length === 0 ? success : { ...success, info: Object.fromEntries(entries), ...infoSums }
  }

  /** The sum of `is_success`, and the number of slots that have it. */
  successes(): { readonly sum: number; readonly count: number } {
    return this.#total(0)
  }

  /** Each slot's `is_success`, or 0 where it is missing. */
  eachSuccess(): Float64Array {
    return new Float64Array(this.#isPresent.length / COLUMNS).map(
      (_, slot) => this.#isPresent[slot * COLUMNS]! * this.#values[slot * COLUMNS]!,
    )
  }

  #total(column: number, values = this.#values, least = LAST): { readonly sum: number; readonly count: number } {
    let [sum, count] = [0, 0]
    for (let at = column; at < this.#isPresent.length; at += COLUMNS) {
      if (this.#isPresent[at]! < least) continue
      sum += values[at]!
      count++
    }
    return { sum, count }
  }

  /** The column of `name`. A new name takes a free column; returns null if none is left. */
  #columnOf(name: string): number | null {
    for (let column = 0; column < COLUMNS; column++) {
      const known = this.#name(column)
      if (known === '') for (let i = 0; i < name.length; i++) this.#characters[column * INFO_NAME_CHARACTERS_MAX + i] = name.charCodeAt(i)
      if (known === '' || known === name) return column
    }
    return null
  }

  /** The name of a column, or the empty string if the column is free. */
  #name(column: number): string {
    const first = column * INFO_NAME_CHARACTERS_MAX
    this.#names[column] ||= String.fromCharCode(...this.#characters.subarray(first, first + INFO_NAME_CHARACTERS_MAX).filter(Boolean))
    return this.#names[column]
  }
}
