/**
 * Entry of the learner thread: owns the replica, collects and updates, and between two updates does what the main thread asked for.
 * While it holds, and between two rounds with a common start, it sleeps on the mailbox; else it never waits for the main thread.
 * Progress goes out at most every 100 ms, and at once when
 * `solved` is first set, a hold begins, or the learner fails.
 *
 * An update may take minutes. So the thread leaves its state in shared memory between updates: before it answers a call, so that whatever the main
 * thread was told is in what it finds there, and else every LEAVE_EVERY_MS, or as often as its size allows.
 */

import { setImmediate as nextTurn } from 'node:timers/promises'
import { receiveMessageOnPort, workerData } from 'node:worker_threads'
import { rankKernels } from '../../../engines/wasm/builds.ts'
import { watchCalls } from '../../../envs/python/life/instances.ts'
import { inheritDescriptions } from '../../../envs/python/tasks/description.ts'
import { type Answers, answer, answersOf } from '../../../learn/calls.ts'
import { CollectingTime } from '../../../learn/collecting-time.ts'
import { createLearner, type LearnerCore } from '../../../learn/learner.ts'
import { Leash } from '../../../learn/leash.ts'
import { PROGRESS_INTERVAL_MS } from '../../../learn/limits.ts'
import { isCollectedTogether } from '../../../learn/sharing/sharing.ts'
import { StepPace } from '../../../learn/step-pace.ts'
import type { GroupAnswer } from '../../../ports/group.ts'
import type { Progress, RoundWork } from '../../../ports/learner.ts'
import type { LearnerState } from '../../../ports/replica.ts'
import { type LearningSide, learningSide } from '../agents/learning-side.ts'
import { actorThreads } from '../learner/actor-threads.ts'
import {
  type LearnerMessage,
  type LearnerReply,
  type LearnerThreadData,
  MAY_COMPILE,
  MESSAGES,
  type ThreadCall,
  type ThreadCallName,
} from '../learner/learner-protocol.ts'
import { RolloutWatch } from '../learner/rollout-watch.ts'
import { SharedStateWriter } from '../learner/shared-state.ts'
import { LEARNER_NICENESS, LEAVE_EVERY_MS, LEFT_BYTES_PER_MS } from '../limits.ts'
import { registerOwn } from '../modules/own-network.ts'
import { standBehind } from '../priority.ts'
import { inheritKernelRanking, shareKernelRanking } from '../threads/kernel-ranking.ts'
import { threadCpuMs } from '../threads/thread-cpu.ts'
import { plainError } from '../threads/thread-errors.ts'

const { port, mailbox } = workerData as LearnerThreadData

/** A call of `reach`. */
interface Waiter {
  readonly updates: number
  readonly id: number
}

/** Calls after which the learner's state is another one. */
const CHANGING: readonly ThreadCallName[] = ['mix', 'mergeNormalisers', 'takeStart', 'adopt', 'restoreState']

/** Calls whose answer is the learner's state, so that it need not be left beside it. */
const TELLING: readonly ThreadCallName[] = ['snapshot', 'saveState']

class LearnerThread {
  readonly #core: LearnerCore
  readonly #answers: Answers
  readonly #leash: Leash
  readonly #pace: StepPace
  readonly #watch: RolloutWatch
  readonly #agents: LearningSide | null
  readonly #times = new CollectingTime()
  readonly #left = new SharedStateWriter((shared) => post({ kind: 'shared', shared }))
  readonly #together: boolean
  #handled = 0
  #holding = true
  #stopping = false
  #reportedAtMs = 0
  #reportedUpdates = 0
  #solvedReported = false
  /** Whether the state is another one than was left last. */
  #changed = true
  #leaveAtMs = 0
  #waiters: readonly Waiter[] = []
  /** The smallest number of updates that somebody waits for. */
  #nextReach = Number.POSITIVE_INFINITY

  /** `agents`: null where nobody else acts. */
  constructor(core: LearnerCore, pace: StepPace, watch: RolloutWatch, agents: LearningSide | null) {
    this.#core = core
    this.#agents = agents
    this.#pace = pace
    this.#watch = watch
    watch.onProgress = (steps) => this.#report(steps)
    const { experience } = core.description
    this.#together = experience !== undefined && isCollectedTogether(experience)
    const pacer = { holding: () => this.#holding, run: () => this.#run(), hold: () => this.#hold(), release: () => this.#leash.release() }
    this.#leash = new Leash(core)
    this.#answers = answersOf(core, pacer, sharedVector)
  }

  /** Runs until asked to stop. */
  async live(): Promise<void> {
    const core = this.#core
    post({
      kind: 'ready',
      description: core.description,
      kernels: shareKernelRanking(),
      progress: this.#progress(),
    })
    standBehind(LEARNER_NICENESS)
    while (!this.#stopping) {
      if (Atomics.load(mailbox, MESSAGES) !== this.#handled) this.#drain()
      else if (this.#holding || this.#leash.stands) this.#rest()
      else if (!this.#leash.collectsNext || !this.#early()) {
        this.#agents?.tell()
        if (this.#leash.stage !== null) this.#leash.makeStage()
        else if (this.#together) this.#timedUpdate()
        else core.update()
        this.#changed = true
        this.#leash.iterated()
        if (core.exhausted) this.#hold()
        else if (!core.member?.isIterating) await this.#afterUpdate()
      }
    }
  }

  /** A call that made no update collected; of one that did, what its environments took. */
  #timedUpdate(): void {
    const [startedAtMs, updates, steppedMs] = [performance.now(), this.#core.updates, this.#watch.steppingMs]
    this.#core.update()
    const ms = performance.now() - startedAtMs
    const learned = this.#core.updates > updates
    const collectingMs = learned ? this.#watch.steppingMs - steppedMs : ms
    this.#times.collected(collectingMs)
    if (learned) this.#times.learned(ms - collectingMs)
  }

  #rest(): void {
    this.#agents?.rest(this.#holding)
    Atomics.wait(mailbox, MESSAGES, this.#handled)
    this.#agents?.rest(false)
  }

  /** Whether the next update would come too soon; if so, it has waited until then, or until somebody asks for something. */
  #early(): boolean {
    const nowMs = performance.now()
    const waitMs = this.#pace.waitMs(nowMs, this.#core.steps)
    if (waitMs === 0) return false
    Atomics.wait(mailbox, MESSAGES, this.#handled, waitMs)
    // Steps that are held back are slow steps.
    this.#times.collected(performance.now() - nowMs)
    return true
  }

  async #afterUpdate(): Promise<void> {
    const core = this.#core
    const nowMs = performance.now()
    if (core.updates >= this.#nextReach) this.#settleWaiters(core.updates)
    if (nowMs >= this.#leaveAtMs) this.#leave()
    this.#watch.begun(nowMs)
    const solvedNow = core.solved !== null && !this.#solvedReported
    // A shared rollout is learned from just after its last part was reported, and the next part may wait for its program for ever.
    const isLastNews = this.#agents !== null && this.#together && core.updates > this.#reportedUpdates
    if (!solvedNow && !isLastNews && nowMs - this.#reportedAtMs < PROGRESS_INTERVAL_MS) return
    this.#report()
    // Native finalisers and the inspector live on the event loop: it gets a turn as often as there is progress.
    await nextTurn()
  }

  #drain(): void {
    this.#handled = Atomics.load(mailbox, MESSAGES)
    for (let packet = receiveMessageOnPort(port); packet !== undefined; packet = receiveMessageOnPort(port)) {
      const message = packet.message as Exclude<LearnerMessage, { kind: 'build' }>
      if (message.kind === 'call') this.#answer(message.id, message.call)
      else this.#stop()
    }
  }

  #answer(id: number, { name, args }: ThreadCall): void {
    if (name === 'reach') {
      this.#waiters = [...this.#waiters, { updates: args[0], id }]
      this.#settleWaiters(this.#holding ? Number.POSITIVE_INFINITY : this.#core.updates)
      return
    }
    if (name === 'inGroup') {
      const settle = (value: GroupAnswer | null) =>
        post({ kind: 'answer', id, value, progress: this.#core.member?.isIterating ? null : this.#progress() })
      if (this.#holding) settle(null)
      else this.#leash.orderStage(args[0], settle)
      return
    }
    if (name === 'iterate') {
      this.#iterate(id, args[0])
      return
    }
    try {
      const value = answer(this.#answers, name, args)
      if (CHANGING.includes(name) || (name === 'search' && value === 'better')) this.#changed = true
      if (!TELLING.includes(name)) this.#leave()
      // What was saved is handed over, not copied again.
      const handedOver = name === 'saveState' ? Object.values(value as LearnerState).map(({ buffer }) => buffer as ArrayBuffer) : []
      post({ kind: 'answer', id, value, progress: this.#progress() }, handedOver)
    } catch (error) {
      post({ kind: 'refused', id, error: plainError(error) })
    }
  }

  #iterate(id: number, iterations: number): void {
    const settle = (value: RoundWork | null) => {
      const handedOver = value === null ? [] : [value.start, value.end].map(({ buffer }) => buffer as ArrayBuffer)
      post({ kind: 'answer', id, value, progress: this.#progress() }, handedOver)
    }
    if (this.#holding) settle(null)
    else this.#leash.order(iterations, settle)
  }

  #stop(): void {
    this.#stopping = true
    this.#core.dispose()
  }

  #run(): void {
    this.#holding = this.#core.exhausted
    // Whoever restored a solved learner knows it.
    this.#solvedReported = this.#core.solved !== null
    this.#watch.begun(performance.now())
  }

  #hold(): void {
    if (this.#holding) return
    this.#holding = true
    this.#leash.release()
    this.#leave()
    this.#settleWaiters(Number.POSITIVE_INFINITY)
    this.#report()
  }

  /** Leaves the state to the main thread, unless it is there already. What cannot be saved is left out. */
  #leave(): void {
    if (!this.#changed) return
    this.#changed = false
    try {
      const bytes = this.#left.write((room) => this.#core.saveState({ replay: false }, room))
      this.#leaveAtMs = performance.now() + Math.max(LEAVE_EVERY_MS, bytes / LEFT_BYTES_PER_MS)
    } catch {
      // An environment of one's own may fail to save itself; a checkpoint tells of it.
    }
  }

  /** Answers everybody who waits for at most `updates`. */
  #settleWaiters(updates: number): void {
    if (this.#waiters.some((waiter) => waiter.updates <= updates)) this.#leave()
    const left: Waiter[] = []
    for (const waiter of this.#waiters) {
      if (waiter.updates > updates) {
        left.push(waiter)
        continue
      }
      const progress = this.#progress()
      post({ kind: 'answer', id: waiter.id, value: progress, progress })
    }
    this.#waiters = left
    this.#nextReach = left.reduce((least, waiter) => Math.min(least, waiter.updates), Number.POSITIVE_INFINITY)
  }

  /** `within`: steps made in the update under way; null: none is. */
  #report(within: number | null = null): void {
    // What an update brought is told at once where its rollout was told of.
    this.#reportedAtMs = within === null ? performance.now() : Number.NEGATIVE_INFINITY
    this.#solvedReported = this.#core.solved !== null
    this.#reportedUpdates = this.#core.updates
    post({ kind: 'progress', progress: this.#progress(within) })
  }

  #progress(within: number | null = null): Progress {
    const progress = this.#core.progress(this.#holding, threadCpuMs(), within)
    const { share } = this.#times
    return share === null ? progress : { ...progress, collecting: share }
  }
}

function post(reply: LearnerReply, handedOver: readonly ArrayBuffer[] = []): void {
  port.postMessage(reply, handedOver)
}

function sharedVector(length: number): Float32Array {
  return new Float32Array(new SharedArrayBuffer(length * Float32Array.BYTES_PER_ELEMENT))
}

try {
  inheritKernelRanking()
  Atomics.wait(mailbox, MAY_COMPILE, 0)
  // Nearly every run uses the kernels, so they are measured while the settings are not known yet.
  if (Atomics.load(mailbox, MESSAGES) === 0) rankKernels()
  Atomics.wait(mailbox, MESSAGES, 0)
  const { settings, before, descriptions } = receiveMessageOnPort(port)!.message as Extract<LearnerMessage, { kind: 'build' }>
  inheritDescriptions(descriptions)
  await registerOwn(settings)
  // Only environments of one's own can hang without anybody noticing.
  const watch = new RolloutWatch(settings.modules.length === 0 ? null : mailbox)
  watchCalls(() => watch.called())
  const core = await createLearner(settings, undefined, actorThreads(settings.actors), watch, before)
  const agents = await learningSide(settings, core)
  await new LearnerThread(core, new StepPace(settings.maxStepsPerSecond ?? null), watch, agents).live()
} catch (error) {
  post({ kind: 'failed', error: plainError(error) })
} finally {
  port.close()
}
