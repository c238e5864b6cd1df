/**
 * A learner's saved state in shared memory: its thread writes it at update boundaries, and the main thread reads it at any time, also while the
 * learner is in the middle of a rollout that takes minutes. Two places are written in turns, so that one is always whole. Two words count the
 * states begun and the states done: state n lies in place n modulo 2, and a reader that sees state n + 2 begun reads again.
 *
 * Each field has memory of its own, made once. A field that has outgrown its memory gets more. The reader is told of new memory by a message, sent
 * before the state counts as done: it looks for messages after it has read how many are.
 */
import type { Room } from '../../../learn/state.ts'
import type { LearnerState, StateArray } from '../../../ports/replica.ts'

const BEGUN = 0
const DONE = 1
const WORDS = 2

interface Field {
  readonly name: string
  /** Of at least the field's length. */
  array: StateArray
  /** One word: the field's length in the last state; ABSENT where it has none. */
  readonly length: Int32Array
}

const ABSENT = -1

/** What the reader is told. */
export interface SharedState {
  readonly words: Int32Array
  readonly places: readonly [readonly Field[], readonly Field[]]
}

export class SharedStateWriter {
  readonly #words = words(WORDS)
  readonly #places = [new Map<string, Field>(), new Map<string, Field>()] as const
  readonly #tell: (state: SharedState) => void
  /** Whether there is memory that the reader does not know. */
  #changed = false

  constructor(tell: (state: SharedState) => void) {
    this.#tell = tell
  }

  /** `save` puts each field where it is told. Returns the bytes of the state. */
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
        // A field that has grown will grow again.
        const array = sharedArray(like, field === undefined ? length : 2 * length)
        field = { name, array, length: words(1) }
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
 * A copy of the last whole state, with the fields that are `wanted`; null before the first. `told`: what the last message said, which is looked for
 * at each call.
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

function words(count: number): Int32Array {
  return new Int32Array(new SharedArrayBuffer(count * Int32Array.BYTES_PER_ELEMENT))
}

function sharedArray(like: StateArray, length: number): StateArray {
  const Elements = like.constructor as new (buffer: SharedArrayBuffer) => StateArray
  return new Elements(new SharedArrayBuffer(length * like.BYTES_PER_ELEMENT))
}
