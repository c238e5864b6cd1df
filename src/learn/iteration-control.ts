/**
 * Paces a learner whose peer averages gradients in a group (`Learner.inGroup`). An iteration is cut into stages at its all-reduces. The
 * update loop waits while `stands` is true, which means that the group has not ordered the next stage yet. While a `stage` is pending, the
 * loop calls `makeStage` instead of running a whole iteration.
 */
import type { GroupAnswer, GroupOrder } from '../ports/group.ts'
import type { PacedCore } from './calls.ts'

export class IterationControl {
  readonly #core: Pick<PacedCore, 'member'>
  /** False while the learner runs at its own pace. */
  isOn = false
  #stage: { readonly order: GroupOrder; readonly settle: (answer: GroupAnswer | null) => void } | null = null

  constructor(core: Pick<PacedCore, 'member'>) {
    this.#core = core
  }

  get stands(): boolean {
    return this.isOn && this.#stage === null
  }

  get stage(): GroupOrder | null {
    return this.#stage?.order ?? null
  }

  /** Whether the next iteration or stage steps the environments. */
  get collectsNext(): boolean {
    return this.#stage === null || this.#stage.order.kind === 'begin'
  }

  /** Queues one stage of a group iteration. `settle` is called once: with the answer, or with null if the learner is released first. */
  orderStage(order: GroupOrder, settle: (answer: GroupAnswer | null) => void): void {
    if (!this.stands) this.release()
    this.isOn = true
    this.#stage = { order, settle }
  }

  makeStage(): void {
    const { order, settle } = this.#stage!
    const answer = this.#core.member!.answer(order)
    this.#stage = null
    settle(answer)
  }

  release(): void {
    this.#core.member?.finishAlone()
    this.#stage?.settle(null)
    this.#stage = null
    this.isOn = false
  }
}
