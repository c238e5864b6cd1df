/**
 * Paces a learner whose peer trains in rounds with the other peers (`Learner.iterate`). In each round the learner makes the requested
 * iterations, reports its work, and waits until it is asked again or released. Before each iteration the update loop checks `stands`, which
 * is true while the learner must wait, and afterwards it calls `iterated`. If peers average their gradients in a group (`Learner.inGroup`),
 * an iteration is cut into stages at its all-reduces. While a `stage` is pending, the loop calls `makeStage` instead of making an
 * iteration.
 */
import type { GroupAnswer, GroupOrder } from '../ports/group.ts'
import type { RoundWork } from '../ports/learner.ts'
import type { PacedCore } from './calls.ts'

export type ControlledCore = Pick<
  PacedCore,
  'description' | 'steps' | 'scheduleSteps' | 'exhausted' | 'snapshot' | 'normalisers' | 'member'
>

interface Order extends Pick<RoundWork, 'start' | 'scheduleSteps'> {
  readonly stepsBefore: number
  readonly settle: (work: RoundWork | null) => void
}

export class IterationControl {
  readonly #core: ControlledCore
  /** The iterations left in this round, or null if the learner runs at its own pace. */
  #left: number | null = null
  #order: Order | null = null
  #stage: { readonly order: GroupOrder; readonly settle: (answer: GroupAnswer | null) => void } | null = null

  constructor(core: ControlledCore) {
    this.#core = core
  }

  get isOn(): boolean {
    return this.#left !== null
  }

  get stands(): boolean {
    return this.#left === 0 && this.#stage === null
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
    this.#left = 0
    this.#stage = { order, settle }
  }

  makeStage(): void {
    const { order, settle } = this.#stage!
    const answer = this.#core.member!.answer(order)
    this.#stage = null
    settle(answer)
  }

  /** Starts a round of `iterations` iterations. `settle` is called once: with the work, or with null if the learner is released first. */
  order(iterations: number, settle: Order['settle']): void {
    const { steps, scheduleSteps } = this.#core
    this.release()
    this.#order = { start: this.#parameters(), scheduleSteps, stepsBefore: steps, settle }
    this.#left = iterations
    if (iterations === 0) this.#handIn(this.#order)
  }

  iterated(): void {
    if (this.#order !== null && (--this.#left! === 0 || this.#core.exhausted)) this.#handIn(this.#order)
  }

  release(): void {
    this.#core.member?.finishAlone()
    this.#stage?.settle(null)
    this.#stage = null
    this.#order?.settle(null)
    this.#order = null
    this.#left = null
  }

  #handIn({ settle, stepsBefore, ...before }: Order): void {
    const core = this.#core
    const steps = core.steps - stepsBefore
    this.#order = null
    this.#left = 0
    settle({ ...before, end: this.#parameters(), steps, normalisers: core.normalisers().all })
  }

  #parameters(): Float32Array {
    const parameters = new Float32Array(this.#core.description.parameterCount)
    this.#core.snapshot({ parameters, target: null })
    return parameters
  }
}
