/**
 * Carries one actor's rollouts to the learner: a ring buffer of ROLLOUTS_AHEAD slots in shared memory, with one writer and one reader. A
 * full ring makes its actor wait. All rings of one learner share two words (32-bit integers accessed with Atomics): the next arrival
 * number, and a count of committed rollouts, on which the learner waits.
 *
 * A ring's own words are: rollouts written, rollouts read, each slot's arrival number, and each slot's flag for having infos. The infos are
 * in a table after the rollouts, with one entry per row.
 */

import { InfoTable, infoTableBytes } from '../../../envs/contract/infos/table.ts'
import { ROLLOUTS_AHEAD } from '../../limits.ts'
import { Experience, type ExperienceShape, experienceBytes } from '../experience.ts'
import { waitWhile } from './waiting.ts'

/** Indices of the words that all rings share. */
const NUMBERS = 0
export const ARRIVALS = 1
export const SHARED_WORDS = 2

const WRITTEN = 0
const READ = 1
const ARRIVED = 2
const HAS_INFOS = ARRIVED + ROLLOUTS_AHEAD
const WORDS = HAS_INFOS + ROLLOUTS_AHEAD
const HEAD_BYTES = Math.ceil((WORDS * Int32Array.BYTES_PER_ELEMENT) / 8) * 8

export function ringBytes(shape: ExperienceShape): number {
  return HEAD_BYTES + ROLLOUTS_AHEAD * experienceBytes(shape) + infoTableBytes(ROLLOUTS_AHEAD * shape.steps * shape.environments)
}

export class ExperienceRing {
  readonly #words: Int32Array
  readonly #arrivals: Int32Array
  readonly #places: readonly Experience[]
  /** The rows per rollout. */
  readonly #rows: number
  readonly #infos: InfoTable

  /**
   * `buffer` has ringBytes(shape) bytes, and `arrivals` has SHARED_WORDS words. `firstRow` is the index of the actor's first environment.
   */
  constructor(shape: ExperienceShape, firstRow: number, buffer: SharedArrayBuffer, arrivals: Int32Array) {
    const bytes = experienceBytes(shape)
    this.#words = new Int32Array(buffer, 0, WORDS)
    this.#arrivals = arrivals
    this.#places = Array.from({ length: ROLLOUTS_AHEAD }, (_, i) => new Experience(shape, firstRow, buffer, HEAD_BYTES + i * bytes))
    this.#rows = shape.steps * shape.environments
    this.#infos = new InfoTable(ROLLOUTS_AHEAD * this.#rows, buffer, HEAD_BYTES + ROLLOUTS_AHEAD * bytes)
  }

  /** For the actor: the slot for the next rollout. If the ring is full, waits briefly and returns null. */
  next(): Experience | null {
    const written = Atomics.load(this.#words, WRITTEN)
    const read = Atomics.load(this.#words, READ)
    if (((written - read) | 0) < ROLLOUTS_AHEAD) return this.#places[place(written)]!
    waitWhile(this.#words, READ, read)
    return null
  }

  /** For the actor: marks the rollout in the slot from `next` as complete. */
  commit(): void {
    const written = Atomics.load(this.#words, WRITTEN)
    const at = place(written)
    const { finalInfos } = this.#places[at]!
    this.#words[HAS_INFOS + at] = Math.sign(finalInfos.size)
    if (finalInfos.size > 0) for (let row = 0; row < this.#rows; row++) this.#infos.set(at * this.#rows + row, finalInfos.get(row))
    this.#words[ARRIVED + at] = Atomics.add(this.#arrivals, NUMBERS, 1)
    Atomics.store(this.#words, WRITTEN, (written + 1) | 0)
    Atomics.add(this.#arrivals, ARRIVALS, 1)
    Atomics.notify(this.#arrivals, ARRIVALS)
  }

  /** For the learner: the arrival number of the oldest unread rollout, or null if there is none. */
  get oldest(): number | null {
    const read = Atomics.load(this.#words, READ)
    if (Atomics.load(this.#words, WRITTEN) === read) return null
    return this.#words[ARRIVED + place(read)]!
  }

  /** For the learner: the oldest unread rollout, which must exist. It stays unchanged until `release`. */
  peek(): Experience {
    const at = place(Atomics.load(this.#words, READ))
    const experience = this.#places[at]!
    experience.finalInfos.clear()
    if (this.#words[HAS_INFOS + at] === 0) return experience
    for (let row = 0; row < this.#rows; row++) {
      const info = this.#infos.get(at * this.#rows + row)
      if (info !== undefined) experience.finalInfos.set(row, info)
    }
    return experience
  }

  /** For the learner: frees the oldest rollout's slot. */
  release(): void {
    Atomics.add(this.#words, READ, 1)
    Atomics.notify(this.#words, READ)
  }
}

/** Counters wrap at 32 bits; ROLLOUTS_AHEAD divides 2^32. */
function place(count: number): number {
  return (count >>> 0) % ROLLOUTS_AHEAD
}
