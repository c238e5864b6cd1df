/**
 * Rollouts of one actor on their way to the learner: a ring of ROLLOUTS_AHEAD in shared memory with one writer and one reader. A full ring holds
 * its actor back. All rings of one learner share two words: numbers of arrival given out, and rollouts that can be read, at which the learner wakes.
 *
 * Words of a ring: rollouts written, rollouts read, then for each place the number at which its rollout arrived, then for each whether it
 * has infos. Those lie in a table behind the rollouts, a slot for each row.
 */

import { InfoTable, infoTableBytes } from '../../../envs/infos/table.ts'
import { ROLLOUTS_AHEAD } from '../../limits.ts'
import { Experience, type ExperienceShape, experienceBytes } from '../experience.ts'
import { waitWhile } from './waiting.ts'

/** Of the words that all rings share. */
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
  /** Of one rollout. */
  readonly #rows: number
  readonly #infos: InfoTable

  /** `buffer`: ringBytes(shape); `arrivals`: SHARED_WORDS words; `firstRow`: the number of the actor's first environment. */
  constructor(shape: ExperienceShape, firstRow: number, buffer: SharedArrayBuffer, arrivals: Int32Array) {
    const bytes = experienceBytes(shape)
    this.#words = new Int32Array(buffer, 0, WORDS)
    this.#arrivals = arrivals
    this.#places = Array.from({ length: ROLLOUTS_AHEAD }, (_, i) => new Experience(shape, firstRow, buffer, HEAD_BYTES + i * bytes))
    this.#rows = shape.steps * shape.environments
    this.#infos = new InfoTable(ROLLOUTS_AHEAD * this.#rows, buffer, HEAD_BYTES + ROLLOUTS_AHEAD * bytes)
  }

  /** The actor's: the place to write the next rollout to; null: all are full, after a wait. */
  next(): Experience | null {
    const written = Atomics.load(this.#words, WRITTEN)
    const read = Atomics.load(this.#words, READ)
    if (((written - read) | 0) < ROLLOUTS_AHEAD) return this.#places[place(written)]!
    waitWhile(this.#words, READ, read)
    return null
  }

  /** The actor's: the rollout that `next` gave a place to is complete. */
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

  /** The learner's: the number at which the oldest rollout arrived; null where there is none. */
  get oldest(): number | null {
    const read = Atomics.load(this.#words, READ)
    if (Atomics.load(this.#words, WRITTEN) === read) return null
    return this.#words[ARRIVED + place(read)]!
  }

  /** The learner's: the oldest rollout, where there is one; it stays as it is until `release`. */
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

  /** The learner's: the oldest rollout was used, its place may be written again. */
  release(): void {
    Atomics.add(this.#words, READ, 1)
    Atomics.notify(this.#words, READ)
  }
}

/** Counters wrap at 32 bits; ROLLOUTS_AHEAD divides 2^32. */
function place(count: number): number {
  return (count >>> 0) % ROLLOUTS_AHEAD
}
