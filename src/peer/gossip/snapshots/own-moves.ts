/**
 * Measures how far a peer's own updates move it from one round to the next. That is the distance between its next snapshot and a reference:
 * the parameters after the last round's averaging, plus any deltas added since. Each outgoing snapshot and each averaging step costs one
 * pass over the parameters, in a helper thread if they are large. Calls are handled in order.
 */
import { addPass, distancePass } from '../../../average/threaded-passes.ts'
import type { Compute } from '../../../ports/workers.ts'
import { giveBack, reuseFloats } from '../../../util/memory.ts'
import { turns } from '../../../util/turns.ts'
import type { TakenSnapshot } from '../../run/snapshots.ts'

/** The replica after the last round's averaging step, plus any deltas added during the current round. */
export interface LastMix {
  readonly parameters: Float32Array
  /** When the snapshot for that averaging step was taken. It is -Infinity before the first step. */
  readonly takenAtMs: number
}

export class OwnMoves {
  readonly #compute: Compute
  readonly #wanted: boolean
  readonly #inTurn = turns()
  /** The parameters of the current `LastMix`, or null before `begin`. */
  #reference: Float32Array | null = null
  /** A reference that a caller of `before` may still be reading, so its memory must not be recycled. */
  #lent: Float32Array | null = null
  /** When the snapshot that the reference is based on was taken. */
  #takenAtMs = Number.NEGATIVE_INFINITY

  /** If `wanted` is false, the peer does not need the distances, and no reference is kept. */
  constructor(compute: Compute, wanted: boolean) {
    this.#compute = compute
    this.#wanted = wanted
  }

  /** `start` holds the parameters before this peer's first update. */
  begin(start: Float32Array): void {
    if (this.#wanted) this.#reference = start.slice()
  }

  /** The distance that this peer's own updates covered since the last round. Null if there is no reference. */
  measure({ parameters }: TakenSnapshot): Promise<number | null> {
    return this.#inTurn(async () => {
      const from = this.#reference
      return from === null ? null : this.#compute.pass(distancePass, { from, to: parameters }, parameters.byteLength)
    })
  }

  /** The reference for `snapshot`. Null if there is none, or if a later snapshot has already been averaged. */
  before(snapshot: TakenSnapshot): Promise<LastMix | null> {
    return this.#inTurn(async () => {
      if (this.#reference === null || this.#isLate(snapshot)) return null
      this.#lent = this.#reference
      return { parameters: this.#reference, takenAtMs: this.#takenAtMs }
    })
  }

  /**
   * Records that `delta`, computed from `snapshot`, was added to the replica. The delta is added to the existing reference if the round is
   * not over (`within`), or if a later snapshot has already been averaged. Otherwise it starts a new reference.
   */
  mixed(snapshot: TakenSnapshot, delta: Float32Array, within = false): Promise<void> {
    return this.#inTurn(async () => {
      const before = this.#reference
      if (before === null) return
      const goesOn = within || this.#isLate(snapshot)
      if (!goesOn) this.#takenAtMs = snapshot.takenAtMs
      const into = reuseFloats(delta.length)
      await this.#compute.pass(addPass, { to: goesOn ? before : snapshot.parameters, delta, into }, delta.byteLength)
      this.#reference = into
      if (before !== this.#lent) giveBack(before)
    })
  }

  #isLate(snapshot: TakenSnapshot): boolean {
    return snapshot.takenAtMs < this.#takenAtMs
  }
}
