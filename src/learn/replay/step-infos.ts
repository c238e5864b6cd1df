/**
 * Stores the encoded `info` of each step in a replay buffer, because hindsight replay passes it to `compute_reward`. The infos are in a
 * ring of bytes that is allocated with the first info. If infos are long, the ring overwrites them before the replay buffer overwrites
 * their steps.
 */
import { MAX_GOAL_INFO_BYTES } from '../../envs/javascript/adapting/goal-infos.ts'
import { allocateShared } from '../../util/memory.ts'
import { numberField, type StateFields, usedField } from '../state.ts'

/** The largest size of the ring: a million steps with about ten numbers each. */
const MAX_RING_BYTES = 256 * 1_048_576

const NO_INFO = new Uint8Array(0)

interface Ring {
  readonly bytes: Uint8Array
  /** For each slot, the total bytes written before its info. `lengths` has the length of that info. */
  readonly starts: Float64Array
  readonly lengths: Int32Array
}

export class StepInfos {
  readonly #capacity: number
  #ring: Ring | null = null
  #written = 0

  constructor(capacity: number) {
    this.#capacity = capacity
  }

  set(slot: number, info: Uint8Array): void {
    if (info.length === 0 && this.#ring === null) return
    const { bytes, starts, lengths } = this.#allocated()
    const room = bytes.length - (this.#written % bytes.length)
    // An info is never split at the end of the ring.
    if (info.length > room) this.#written += room
    bytes.set(info, this.#written % bytes.length)
    starts[slot] = this.#written
    lengths[slot] = info.length
    this.#written += info.length
  }

  /** A view of the slot's info, valid until the next `set`. Null if the info has been overwritten. */
  get(slot: number): Uint8Array | null {
    if (this.#ring === null || this.#ring.lengths[slot] === 0) return NO_INFO
    const { bytes, starts, lengths } = this.#ring
    const from = starts[slot]! % bytes.length
    return this.#written - starts[slot]! > bytes.length ? null : bytes.subarray(from, from + lengths[slot]!)
  }

  state(fields: StateFields, filled: number): void {
    if (fields.restoring ? !fields.has('written') : this.#ring === null) return
    const { bytes, starts, lengths } = this.#allocated()
    usedField(fields, 'starts', starts, filled)
    usedField(fields, 'lengths', lengths, filled)
    this.#written = numberField(fields, 'written', this.#written)
    fields.array('bytes', bytes.subarray(0, this.#written))
  }

  #allocated(): Ring {
    const capacity = this.#capacity
    this.#ring ??= {
      bytes: new Uint8Array(allocateShared(Math.min(capacity * MAX_GOAL_INFO_BYTES, MAX_RING_BYTES))),
      starts: new Float64Array(allocateShared(capacity * Float64Array.BYTES_PER_ELEMENT)),
      lengths: new Int32Array(allocateShared(capacity * Int32Array.BYTES_PER_ELEMENT)),
    }
    return this.#ring
  }
}
