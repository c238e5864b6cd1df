/**
 * The Learner port in the caller's own thread, paced by an injected clock. Every update takes `updateMs` on that clock, however long it
 * really takes. The simulator runs peers this way on virtual time, so a slow peer is one with a larger `updateMs`. A gossip peer that
 * collects only a fraction of a rollout takes that fraction of `updateMs`.
 *
 * In gradient averaging, an iteration is divided into stages by its all-reduces. The first stage takes `updateMs` times this member's share
 * of the group's rollout, and the others take no time. If the member may collect its next rollout while it waits for the group (a policy
 * lag), that wait is deducted from the first stage, up to the fraction USUAL_COLLECTING of the stage.
 */

import { arrayMaths } from '../../engines/wasm/kernels/arrays.ts'
import {
  type Answers,
  ARRIVING,
  answer,
  answersOf,
  type CallAnswer,
  type CallArguments,
  CalledByName,
  type CallName,
  type PacedCore,
  withWaiting,
} from '../../learn/calls.ts'
import { IterationControl } from '../../learn/iteration-control.ts'
import { PROGRESS_INTERVAL_MS, USUAL_COLLECTING } from '../../learn/limits.ts'
import { ReachWaiters } from '../../learn/reach-waiters.ts'
import type { StepPace } from '../../learn/step-pace.ts'
import { WorkTime } from '../../learn/work-time.ts'
import type { Clock } from '../../ports/clock.ts'
import type { AllReduce, GroupAnswer, GroupCall, GroupOrder, GroupResult, Share } from '../../ports/group.ts'
import type { Learner, LearnerDescription, Progress } from '../../ports/learner.ts'
import { GrapevineError } from '../../util/errors.ts'

export interface Pace {
  /** Milliseconds of the clock per update. */
  readonly updateMs: number
  /**
   * The number of updates made in one timer callback (a slice), after `updateMs` has passed for each. A slice ends early at an update that
   * a caller of `reach` waits for.
   */
  readonly sliceUpdates: number
  /** Limits the rate of environment steps by delaying the next slice. If absent, there is no limit. */
  readonly steps?: Pick<StepPace, 'waitMs'>
  /**
   * True if the wait before a slice represents the time that the slice's updates take, as in a simulation. Averaging calls that arrive
   * during that wait then take effect after the slice, or after a gossip peer's rollout, as they do in a learner thread.
   */
  readonly isSimulated?: boolean
}

/** The learner calls that averaging makes. A simulated learner postpones these calls while it is busy with a slice. */
const OF_AVERAGING: readonly CallName[] = ['mix', 'mergeNormalisers', 'setRateFactor', 'setShrink', 'setDivision']

/**
 * The steps that a member collects in one iteration of its group, as a multiple of those that it collects per iteration when it is alone.
 */
function partOf({ share, growth = 1 }: Share): number {
  return share * growth
}

export class InlineLearner extends CalledByName implements Learner {
  readonly #failure = Promise.withResolvers<never>()
  readonly failed = this.#failure.promise
  readonly #core: PacedCore
  readonly #answers: Answers
  readonly #control: IterationControl
  readonly #clock: Clock
  readonly #pace: Pace
  readonly #listeners = new Set<(progress: Progress) => void>()
  readonly #waiters = new ReachWaiters()
  readonly #work = new WorkTime()
  /**
   * `sinceMs` is the time at which the last rollout in a group was complete. `ms` is how much of the next rollout's time counts as already
   * spent, because the member collected while it waited for the group.
   */
  #ahead = { sinceMs: 0, ms: 0 }
  /**
   * The arguments of the postponed averaging calls, by call name. Only the latest call of each name is kept, except that the entry for
   * `mix` (an averaging step) holds the sum of all postponed deltas.
   */
  readonly #waiting = new Map<CallName, CallArguments<CallName>>()
  /** The cached result of `progress`, valid until the core changes. Averaging asks for the progress several times for every message. */
  #progress: Progress | null = null
  #running = false
  #stopped = false
  #cancel: () => void = () => undefined
  #sliceStartMs = 0
  #reportedAtMs = Number.NEGATIVE_INFINITY
  #solvedReported = false

  constructor(core: PacedCore, clock: Clock, pace: Pace) {
    super()
    // Avoids an unhandled rejection. A caller that ignores `failed` still sees that the learner is paused.
    this.failed.catch(() => undefined)
    this.#core = core
    this.#clock = clock
    this.#pace = pace
    const pacer = { holding: () => !this.#running, run: () => this.#begin(), hold: () => this.#halt(), release: () => this.#release() }
    this.#control = new IterationControl(core)
    this.#answers = answersOf(core, pacer, (length) => new Float32Array(length))
    core.takeArrivalsWith?.(() => this.#applyPostponed(ARRIVING))
  }

  describe(): LearnerDescription {
    return this.#core.description
  }

  reach(updates: number, signal?: AbortSignal): Promise<Progress> {
    this.#requireAlive()
    signal?.throwIfAborted()
    if (!this.#running || this.#core.updates >= updates) return Promise.resolve(this.progress())
    const reached = this.#waiters.wait(updates, signal)
    this.#cancel()
    this.#schedule(this.#sliceStartMs)
    return reached
  }

  async inGroup(call: GroupCall, allReduce?: AllReduce): Promise<GroupResult | null> {
    let answer = await this.#stage(call)
    while (answer !== null && 'part' in answer) answer = await this.#stage({ kind: 'continue', total: await allReduce!(answer.part) })
    return answer
  }

  async #stage(order: GroupOrder): Promise<GroupAnswer | null> {
    this.#requireAlive()
    if (!this.#running) return null
    this.#cancel()
    this.#applyPostponed()
    this.#progress = null
    const orderedAtMs = this.#clock.now()
    const overlaps = order.kind === 'begin' && this.#control.isOn && this.#core.description.group?.collectsAhead
    this.#ahead.ms = overlaps ? Math.min(orderedAtMs - this.#ahead.sinceMs, USUAL_COLLECTING * partOf(order) * this.#pace.updateMs) : 0
    this.#work.collectedAhead(this.#ahead.ms)
    const answer = new Promise<GroupAnswer | null>((settle) =>
      this.#control.orderStage(order, (answered) => {
        if (order.kind !== 'continue') this.#ahead.sinceMs = this.#clock.now()
        settle(this.#work.staged(order, this.#clock.now() - orderedAtMs, answered))
      }),
    )
    this.#next()
    return answer
  }

  progress(): Progress {
    if (this.#progress?.holding !== !this.#running) this.#progress = this.#core.progress(!this.#running, null)
    return this.#progress
  }

  onProgress(listener: (progress: Progress) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  async stop(): Promise<void> {
    if (this.#stopped) return
    this.#halt()
    this.#stopped = true
    this.#listeners.clear()
    this.#core.dispose()
  }

  protected override async call<Name extends CallName>(name: Name, args: CallArguments<Name>): Promise<CallAnswer<Name>> {
    this.#requireAlive()
    const deltas = (this.#waiting.get('mix') ?? []) as Float32Array[]
    if (name === 'snapshot') return withWaiting(this.#answers.snapshot(), deltas) as CallAnswer<Name>
    const isBusy = this.#pace.isSimulated === true && this.#running && !this.#control.isOn
    // A snapshot includes postponed parameter deltas but not postponed optimiser moments, so an averaging step that carries moments is
    // applied at once.
    if (!isBusy || !OF_AVERAGING.includes(name) || (name === 'mix' && args[1] !== undefined)) return this.#answer(name, args)
    if (name !== 'mix') this.#waiting.set(name, args)
    else if (deltas[0]) arrayMaths().axpy(deltas[0], 1, args[0] as Float32Array)
    else this.#waiting.set(name, [(args[0] as Float32Array).slice()])
    return undefined as CallAnswer<Name>
  }

  #answer<Name extends CallName>(name: Name, args: CallArguments<Name>): CallAnswer<Name> {
    this.#progress = null
    return answer(this.#answers, name, args)
  }

  #applyPostponed(names: readonly string[] = OF_AVERAGING): void {
    for (const [name, args] of this.#waiting) {
      if (!names.includes(name)) continue
      this.#waiting.delete(name)
      this.#answer(name, args)
    }
  }

  #begin(): void {
    if (this.#running || this.#core.exhausted) return
    this.#running = true
    // If a restored state was already solved, that needs no immediate progress report.
    this.#solvedReported = this.#core.solved !== null
    this.#next()
  }

  #release(): void {
    const { stands } = this.#control
    this.#control.release()
    if (stands) this.#next()
  }

  #next(): void {
    const nowMs = this.#clock.now()
    const { collectsNext, stands, stage } = this.#control
    if (stands) return
    // A learner that may join a group waits for the step rate limit before its rollout instead of after it. The group then does not have to
    // wait for that limit when the learner joins.
    const next = this.#core.population ? 0 : (this.#core.member?.nextSteps(stage?.kind === 'begin' ? stage : null) ?? 0)
    this.#schedule(nowMs + (collectsNext ? (this.#pace.steps?.waitMs(nowMs, this.#core.steps, next) ?? 0) : 0))
  }

  /**
   * Schedules the slice that begins at `startMs`. The slice has `sliceUpdates` updates, or ends at the first update that a caller waits
   * for. That early end never cuts off updates whose time has already passed.
   */
  #schedule(startMs: number): void {
    if (this.#control.stands) return
    const { isOn, stage } = this.#control
    const share = stage?.kind === 'begin' ? partOf(stage) : stage === null ? (this.#core.rolloutFraction ?? 1) : 0
    const updateMs = share * this.#pace.updateMs - (stage === null ? 0 : this.#ahead.ms)
    const due = updateMs === 0 ? 0 : Math.floor((this.#clock.now() - startMs) / updateMs)
    const updates = isOn ? 1 : Math.min(this.#pace.sliceUpdates, Math.max(1, due, this.#waiters.next - this.#core.updates))
    this.#sliceStartMs = startMs
    this.#cancel = this.#clock.after(Math.max(0, startMs + updates * updateMs - this.#clock.now()), () => this.#slice(updates))
  }

  #slice(updates: number): void {
    this.#progress = null
    try {
      if (this.#control.stage !== null) this.#control.makeStage()
      else for (let i = 0; i < updates && !this.#core.exhausted; i++) this.#core.update()
      this.#applyPostponed()
    } catch (error) {
      this.#halt()
      this.#failure.reject(error)
      return
    }
    if (this.#core.exhausted) {
      this.#halt()
      return
    }
    this.#waiters.settle(this.#core.updates, this)
    this.#report(false)
    if (this.#running) this.#next()
  }

  #halt(): void {
    this.#cancel()
    this.#applyPostponed()
    this.#control.release()
    if (!this.#running) return
    this.#running = false
    this.#waiters.settle(Number.POSITIVE_INFINITY, this)
    this.#report(true)
  }

  #report(atOnce: boolean): void {
    const nowMs = this.#clock.now()
    const solvedNow = this.#core.solved !== null && !this.#solvedReported
    if (!atOnce && !solvedNow && nowMs - this.#reportedAtMs < PROGRESS_INTERVAL_MS) return
    this.#reportedAtMs = nowMs
    this.#solvedReported = this.#core.solved !== null
    if (this.#listeners.size === 0) return
    const progress = this.progress()
    for (const listener of [...this.#listeners]) listener(progress)
  }

  #requireAlive(): void {
    if (this.#stopped) throw new GrapevineError('stopped', 'local', 'The learner was stopped and takes no more calls.')
  }
}
