/**
 * Lets a user's training loop take part in rounds with a common start, in which all peers train from the same parameters and then combine
 * their changes. The loop reports to the daemon after updates, and each such report (a "boundary") gets an answer. Rounds work only if
 * every boundary ends an iteration. The answer to the boundary that ends a round is withheld until the next round begins; the previous
 * answer has told the loop to wait for it.
 */
import { type ControlledCore, IterationControl } from '../../../learn/iteration-control.ts'
import type { RoundWork } from '../../../ports/learner.ts'

/**
 * Sends an answer to the loop. `waits` tells the loop to block for the next answer. `waited` says that the loop is blocked on this answer,
 * so its parameters can be replaced.
 */
type Answer = (waits: boolean, waited: boolean) => void

export class ProgramRounds {
  readonly #control: IterationControl
  readonly #answer: Answer
  #isOwed = false
  #waits = false

  constructor(core: ControlledCore, answer: Answer) {
    this.#control = new IterationControl(core)
    this.#answer = answer
  }

  async iterate(iterations: number): Promise<RoundWork | null> {
    const work = new Promise<RoundWork | null>((settle) => this.#control.order(iterations, settle))
    this.#answerOwed()
    return work
  }

  /** Handles a boundary. It is answered at once, unless it ends a round; then the answer waits for the next round. */
  boundary(endsIteration: boolean): void {
    if (endsIteration) this.#control.iterated()
    else this.#control.release()
    if (this.#control.stands) this.#isOwed = true
    else this.#say(false)
  }

  release(): void {
    this.#control.release()
    this.#answerOwed()
  }

  #answerOwed(): void {
    if (this.#isOwed) this.#say(this.#waits)
  }

  #say(waited: boolean): void {
    this.#isOwed = false
    this.#waits = this.#control.isOn
    this.#answer(this.#waits, waited)
  }
}
