/**
 * Orders the pairwise exchanges of weights with the partners that the partner rule assigns in each round. A proposal for a round waits
 * until this peer has finished all earlier rounds, so that all peers meet their partners in the same order. A proposal that is too many
 * rounds ahead is not queued, because its turn would come too late.
 */
import type { PeerId } from '../../../../ports/network.ts'
import { setLatest } from '../../../../util/latest.ts'
import { MAX_PAIRS_ANSWERED, MAX_ROUNDS_WAITED } from './limits.ts'

export class PairTurns {
  readonly #onOver: () => void
  /** For each partner, the round of its last proposal that this peer completed. */
  readonly #answered = new Map<PeerId, number>()
  /**
   * The last finished round; the first round is 1. A round also counts as finished if its exchange was completed before this peer began it.
   */
  #over = 0

  /** `onOver` is called whenever a round finishes. */
  constructor(onOver: () => void) {
    this.#onOver = onOver
  }

  /** Whether `partner` has already completed an exchange with us for round `epoch` or a later one. */
  hasAnswered(partner: PeerId, epoch: number): boolean {
    return (this.#answered.get(partner) ?? Number.NEGATIVE_INFINITY) >= epoch
  }

  /** Records a completed exchange that `partner` proposed. `paired` is true if the partner rule pairs the two of us in that round. */
  answered(partner: PeerId, epoch: number, paired: boolean): void {
    setLatest(this.#answered, partner, epoch, MAX_PAIRS_ANSWERED)
    if (paired && epoch === this.#over + 1) this.#next(epoch)
  }

  /** Records that this peer has finished round `epoch`. */
  roundOver(epoch: number): void {
    for (const [partner, answered] of this.#answered) if (answered <= epoch) this.#answered.delete(partner)
    if (epoch > this.#over) this.#next(epoch)
  }

  /** When an exchange for round `epoch` can begin: `now`, `soon` (after this peer's earlier rounds), or `far` (too late to wait for). */
  turnOf(epoch: number): 'now' | 'soon' | 'far' {
    if (epoch <= this.#over + 1) return 'now'
    return epoch <= this.#over + 1 + MAX_ROUNDS_WAITED ? 'soon' : 'far'
  }

  #next(over: number): void {
    this.#over = over
    this.#onOver()
  }
}
