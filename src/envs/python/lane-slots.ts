/**
 * The two buffers (slots) in shared memory that alternately hold a Python worker's answers for one lane, the group of environments that one
 * request steps. The thread that reads a worker's answer writes the answer to `next`, checks it, and swaps the slots.
 */
import { endLost, finalsAgree } from './frames.ts'
import { RECOVERED_STEPS } from './limits.ts'
import { type BridgePlan, GOOD_STEPS, type LanePlan, SLOT } from './plan.ts'

export class LaneSlots {
  readonly #lane: LanePlan
  readonly #autoreset: boolean
  readonly #slots: readonly Uint8Array[]

  constructor({ shared, autoreset }: BridgePlan, lane: LanePlan) {
    this.#lane = lane
    this.#autoreset = autoreset
    this.#slots = lane.slots.map((at) => new Uint8Array(shared, at, lane.layout.maxBytes))
  }

  get next(): Uint8Array {
    return this.#slots[1 - this.#lane.words[SLOT]!]!
  }

  get last(): Uint8Array {
    return this.#slots[this.#lane.words[SLOT]!]!
  }

  /** Checks the `length` bytes in `next`. Returns what the worker did wrong, as a phrase for a message, or null for a valid answer. */
  whyInvalid(length: number): string | null {
    return finalsAgree(this.#lane.layout, this.next, length, this.#autoreset) ? null : 'answered with flags that make no sense'
  }

  /**
   * Makes the step in `next` the last answer. If `areAllLost` is true, `next` holds the result of a reset after a crash, and all running
   * episodes are reported as truncated.
   */
  completeStep(areAllLost: boolean): void {
    const { layout, words } = this.#lane
    const episodes = endLost(layout, this.next, this.last, this.#autoreset, areAllLost)
    // A process that completes an episode counts as recovered, so its earlier failures no longer count towards FAILURES_MAX.
    words[GOOD_STEPS] = episodes > 0 ? RECOVERED_STEPS : Math.min(RECOVERED_STEPS, words[GOOD_STEPS]! + 1)
    this.swap()
  }

  swap(): void {
    this.#lane.words[SLOT]! ^= 1
  }
}
