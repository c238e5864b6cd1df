/**
 * What takes the sum tree's place where priorities are all equal: a flag for each slot, set and drawn in constant time. A slot of priority 0 is never
 * drawn, and every other counts as 1. Its saved state is that of a sum tree with these priorities.
 */
import type { Random } from '../../ports/random.ts'
import { GrapevineError } from '../../util/errors.ts'
import { allocateShared } from '../../util/memory.ts'
import type { StateFields } from '../state.ts'
import { leavesFor } from './size.ts'

export class UniformSlots {
  readonly largest = 1
  /** Slots that can be drawn. */
  total = 0
  readonly #flags: Uint8Array

  constructor(capacity: number) {
    this.#flags = new Uint8Array(allocateShared(capacity))
  }

  get(slot: number): number {
    return this.#flags[slot]!
  }

  set(slot: number, priority: number): void {
    const flag = priority > 0 ? 1 : 0
    this.total += flag - this.#flags[slot]!
    this.#flags[slot] = flag
  }

  /** Of slots just drawn, whose priorities stay equal. */
  setAll(): void {}

  /**
   * One from each of `slots.length` equal parts of the slots before `end`, where all flags lie; a draw that meets no flag is repeated among all,
   * which leaves every flagged slot equally likely. Throws `replay_empty`.
   */
  sample(random: Random, slots: Int32Array, end: number): void {
    if (this.total === 0)
      throw new GrapevineError('replay_empty', 'local', 'Nothing can be drawn from a replay buffer without transitions.')
    const flags = this.#flags
    const part = end / slots.length
    for (let i = 0; i < slots.length; i++) {
      let slot = Math.floor((i + random.uniform()) * part)
      while (flags[slot] !== 1) slot = Math.floor(random.uniform() * end)
      slots[i] = slot
    }
  }

  state(fields: StateFields): void {
    const priorities = new Float64Array(leavesFor(this.#flags.length))
    priorities.set(this.#flags)
    fields.array('priorities', priorities)
    fields.array('largest', Float64Array.of(this.largest))
    if (fields.restoring) for (let slot = 0; slot < this.#flags.length; slot++) this.set(slot, priorities[slot]!)
  }
}
