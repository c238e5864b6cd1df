/**
 * Replaces the sum tree for uniform replay: one flag per slot, set and drawn in constant time. A slot of priority 0 is never drawn, and
 * every other slot counts as 1. The saved state is that of a sum tree with these priorities.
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

  /** Does nothing, because the priorities of drawn slots stay equal. */
  setAll(): void {}

  /**
   * Draws one slot from each of `slots.length` equal strata of [0, `end`), which must contain all flagged slots. A draw that hits an
   * unflagged slot is repeated over the whole range, so every flagged slot stays equally likely. Throws `replay_empty`.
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

  /** Saves or restores the flags of the first `filled` slots. No later slot may be flagged. */
  state(fields: StateFields, filled = this.#flags.length): void {
    const leaves = leavesFor(this.#flags.length)
    const priorities = new Float64Array(fields.has('priorities', leaves) ? leaves : filled)
    priorities.set(this.#flags.subarray(0, filled))
    fields.array('priorities', priorities)
    fields.array('largest', Float64Array.of(this.largest))
    if (fields.restoring) for (let slot = 0; slot < filled; slot++) this.set(slot, priorities[slot]!)
  }
}
