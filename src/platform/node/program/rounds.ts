/**
 * A training loop in rounds with a common start. Only a loop whose boundaries each end an iteration takes part. The answer to the boundary that ends
 * a round is kept back until the next one begins; the answer before it has told the loop to wait for that.
 */
import { Leash, type LeashedCore } from '../../../learn/leash.ts'
import type { RoundWork } from '../../../ports/learner.ts'

/** `waits`: the loop is to wait for the next answer. `waited`: it has for this one, so its parameters can be replaced. */
type Answer = (waits: boolean, waited: boolean) => void

export class ProgramRounds {
  readonly #leash: Leash
  readonly #answer: Answer
  #marksIterations = false
  #isOwed = false
  #waits = false

  constructor(core: LeashedCore, answer: Answer) {
    this.#leash = new Leash(core)
    this.#answer = answer
  }

  async iterate(iterations: number): Promise<RoundWork | null> {
    if (!this.#marksIterations) return null
    const work = new Promise<RoundWork | null>((settle) => this.#leash.order(iterations, settle))
    this.#answerOwed()
    return work
  }

  /** Answers it, now or when the round is over. */
  boundary(endsIteration: boolean): void {
    this.#marksIterations = endsIteration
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
