/**
 * Carries policies from the learner to actors, in `actors + 2` shared parameter buffers (slots), of which one is current. The learner
 * writes only to a slot that is neither current nor held. An actor marks the current slot as held, checks that it is still current, and
 * keeps it for one rollout. Each actor holds at most one slot, so a free one always exists, and a dead actor's slot can be released on its
 * behalf.
 *
 * The shared buffer begins with 32-bit words: the current slot (-1 before the first), then for each actor the slot that it holds (-1 for
 * none).
 */
import { type Arena, copyArena } from '../../../engines/engine.ts'
import { waitWhile } from './waiting.ts'

const CURRENT = 0
const HELD = 1
const NONE = -1

/** The number of slots: one current, one to write, and one per actor. */
export function policySlotCount(actors: number): number {
  return actors + 2
}

/** Allocates and initialises the shared buffer. */
export function policySlotBuffer(actors: number): SharedArrayBuffer {
  const buffer = new SharedArrayBuffer(versionsOffset(actors) + policySlotCount(actors) * Float64Array.BYTES_PER_ELEMENT)
  new Int32Array(buffer, 0, HELD + actors).fill(NONE)
  return buffer
}

export interface HeldPolicy {
  readonly arena: Arena
  /** The learner's update count for this policy. */
  readonly version: number
}

export class PolicySlots {
  readonly #arenas: readonly Arena[]
  readonly #words: Int32Array
  readonly #versions: Float64Array

  /** `arenas` has `policySlotCount` entries, which must be the same in every thread. */
  constructor(arenas: readonly Arena[], buffer: SharedArrayBuffer) {
    const actors = arenas.length - 2
    this.#arenas = arenas
    this.#words = new Int32Array(buffer, 0, HELD + actors)
    this.#versions = new Float64Array(buffer, versionsOffset(actors), arenas.length)
  }

  /** For the learner: copies `parameters` into a free slot, and makes that slot current. */
  publish(parameters: Arena, version: number): void {
    const slot = this.#free()
    copyArena(this.#arenas[slot]!, parameters)
    this.#versions[slot] = version
    Atomics.store(this.#words, CURRENT, slot)
    Atomics.notify(this.#words, CURRENT)
  }

  /**
   * For an actor: holds the current policy, which stays unchanged until `release`. If there is none yet, waits briefly and returns null.
   */
  hold(actor: number): HeldPolicy | null {
    for (;;) {
      const slot = Atomics.load(this.#words, CURRENT)
      if (slot === NONE) {
        waitWhile(this.#words, CURRENT, NONE)
        return null
      }
      Atomics.store(this.#words, HELD + actor, slot)
      // If the slot is no longer current, the learner may already be overwriting it, so try again.
      if (Atomics.load(this.#words, CURRENT) !== slot) continue
      return { arena: this.#arenas[slot]!, version: this.#versions[slot]! }
    }
  }

  release(actor: number): void {
    Atomics.store(this.#words, HELD + actor, NONE)
  }

  #free(): number {
    const current = Atomics.load(this.#words, CURRENT)
    // An actor may briefly hold a stale slot, until it sees that the slot is not current. So repeat the search until one is free.
    for (;;) {
      for (let slot = 0; slot < this.#arenas.length; slot++) if (slot !== current && !this.#isHeld(slot)) return slot
    }
  }

  #isHeld(slot: number): boolean {
    for (let i = HELD; i < this.#words.length; i++) if (Atomics.load(this.#words, i) === slot) return true
    return false
  }
}

/** The byte offset of the versions, aligned to 8 because they are doubles. */
function versionsOffset(actors: number): number {
  return Math.ceil(((HELD + actors) * Int32Array.BYTES_PER_ELEMENT) / 8) * 8
}
