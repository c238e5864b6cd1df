/**
 * A learner's saved state in shared memory. The learner thread writes it between updates, and the main thread can read it at any time, even
 * during a rollout that takes minutes.
 *
 * Two buffers ("places") are written alternately, so one is always complete. Two counters hold the number of states begun and completed.
 * State n is in buffer n modulo 2, and a reader retries if it finds that state n + 2 has been begun.
 *
 * Each field has its own memory, which is reallocated only if the field outgrows it. The writer announces new memory in a message before it
 * counts the state as complete, and the reader checks for messages after it has read that counter.
 */

import type { Room } from '../../../learn/state.ts'
import type { LearnerState, StateArray } from '../../../ports/replica.ts'
import { sharedWords } from '../../../util/threads/shared.ts'

const BEGUN = 0
const DONE = 1
const WORDS = 2

interface Field {
  readonly name: string
  /** The field's memory, which may be longer than its content. */
  array: StateArray
  /** One Int32: the field's length in this buffer's state, or ABSENT if that state lacks the field. */
  readonly length: Int32Array
}

const ABSENT = -1

/** The message that tells the reader where the shared memory is. */
export interface SharedState {
  /** The two counters, at the indices BEGUN and DONE. */
  readonly words: Int32Array
  readonly places: readonly [readonly Field[], readonly Field[]]
}

export class SharedStateWriter {
  readonly #words = sharedWords(WORDS)
  readonly #places = [new Map<string, Field>(), new Map<string, Field>()] as const
  readonly #tell: (state: SharedState) => void
  /** Whether memory was allocated that the reader has not been told about. */
  #changed = false

  constructor(tell: (state: SharedState) => void) {
    this.#tell = tell
  }

  /** Publishes a state. `save` writes each field into the array that `room` returns for it. Returns the state's size in bytes. */
  write(save: (room: Room) => void): number {
    const number = (Atomics.load(this.#words, DONE) + 1) | 0
    Atomics.store(this.#words, BEGUN, number)
    const place = this.#places[(number & 1) as 0 | 1]
    for (const { length } of place.values()) length[0] = ABSENT
    let bytes = 0
    save((name, like, length) => {
      bytes += length * like.BYTES_PER_ELEMENT
      let field = place.get(name)
      if (field === undefined || field.array.length < length) {
        this.#changed = true
        // A field that has grown once is likely to grow again, so allocate twice its length.
        const array = sharedArray(like, field === undefined ? length : 2 * length)
        field = { name, array, length: sharedWords(1) }
        place.set(name, field)
      }
      field.length[0] = length
      return field.array.subarray(0, length)
    })
    if (this.#changed) this.#tell({ words: this.#words, places: [[...this.#places[0].values()], [...this.#places[1].values()]] })
    this.#changed = false
    Atomics.store(this.#words, DONE, number)
    return bytes
  }
}

/**
 * Returns a copy of the last complete state with the `wanted` fields, or null if there is none yet. `told` must check for new messages from
 * the writer on each call, and return the latest one.
 */
export function readSharedState(told: () => SharedState | null, wanted: (name: string) => boolean = () => true): LearnerState | null {
  const words = told()?.words
  if (words === undefined) return null
  for (;;) {
    const number = Atomics.load(words, DONE)
    if (number === 0) return null
    const state: Record<string, StateArray> = {}
    for (const { name, array, length } of told()!.places[(number & 1) as 0 | 1])
      if (length[0] !== ABSENT && wanted(name)) state[name] = array.slice(0, length[0])
    if (((Atomics.load(words, BEGUN) - number) | 0) < 2) return state
  }
}

/** Returns the last complete state as views of the shared memory. This is safe only if the writer waits until the reader has finished. */
export function viewSharedState({ words, places }: SharedState): LearnerState {
  const present = places[(Atomics.load(words, DONE) & 1) as 0 | 1].filter(({ length }) => length[0] !== ABSENT)
  return Object.fromEntries(present.map(({ name, array, length }) => [name, array.subarray(0, length[0])]))
}

function sharedArray(like: StateArray, length: number): StateArray {
  const Elements = like.constructor as new (buffer: SharedArrayBuffer) => StateArray
  return new Elements(new SharedArrayBuffer(length * like.BYTES_PER_ELEMENT))
}
