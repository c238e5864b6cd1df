/**
 * Lets a user's training loop take part in rounds with a common start. This works only if each boundary that the loop reports ends an
 * iteration. The answer to the boundary that ends a round is withheld until the next round begins; the previous answer has told the loop to
 * wait for it.
 */
import { Leash, type LeashedCore } from '../../../learn/leash.ts'
import type { RoundWork } from '../../../ports/learner.ts'

/**
 * Sends an answer to the loop. `waits` tells the loop to block for the next answer. `waited` says that the loop is blocked on this answer,
 * so its parameters can be replaced.
 */
type Answer = (waits: boolean, waited: boolean) => void

export class ProgramRounds {
  readonly #leash: Leash
  readonly #answer: Answer
  #isOwed = false
  #waits = false

  constructor(core: LeashedCore, answer: Answer) {
    this.#leash = new Leash(core)
    this.#answer = answer
  }

  async iterate(iterations: number): Promise<RoundWork | null> {
    const work = new Promise<RoundWork | null>((settle) => this.#leash.order(iterations, settle))
    this.#answerOwed()
    return work
  }

  /** Handles a boundary. It is answered at once, unless it ends a round; then the answer waits for the next round. */
  boundary(endsIteration: boolean): void {
    if (endsIteration) this.#leash.iterated()
    else this.#leash.release()
    if (this.#leash.stands) this.#isOwed = true
    else this.#say(false)
  }

  release(): void {
    this.#leash.release()
    this.#answerOwed()
  }

  #answerOwed(): void {
    if (this.#isOwed) this.#say(this.#waits)
  }

  #say(waited: boolean): void {
    this.#isOwed = false
    this.#waits = this.#leash.isOn
    this.#answer(this.#waits, waited)
  }
}
