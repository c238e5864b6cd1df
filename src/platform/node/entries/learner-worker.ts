/**
 * Entry point of the learner thread, which owns the replica, collects rollouts and makes updates. It handles the main thread's calls
 * between updates; a gossip peer also applies averaging calls within an iteration. It sleeps on the mailbox (a shared counter of messages)
 * while it is paused, and while it waits for the other peers of its group and has no steps left to collect in advance. Otherwise it never
 * waits for the main thread. After updates it reports progress at most every PROGRESS_INTERVAL_MS, and at once when `solved` is first set
 * or a pause begins.
 *
 * An update may take minutes, so the thread publishes its state in shared memory between updates. It does so before it answers a call, so
 * that the published state is never older than an answer. Otherwise it publishes every PUBLISH_EVERY_MS, or less often if the state is
 * large.
 *
 * A peer may divide its learner among several threads (shards). This file then describes the leading shard. The other shards' threads have
 * the same entry point, but run the loop in shards/follower.ts.
 */

import { setImmediate as nextTurn } from 'node:timers/promises'
import { receiveMessageOnPort, workerData } from 'node:worker_threads'
import { rankKernels } from '../../../engines/wasm/builds.ts'
import { watchCalls, whileIdle } from '../../../envs/host/life/instances.ts'
import { IDLE_EXIT_POLL_MS } from '../../../envs/host/life/limits.ts'
import { dedicateThread } from '../../../envs/loading/records/guard.ts'
import { loadBridgeAhead } from '../../../envs/python/life/bridge-thread.ts'
import { hasTemplate } from '../../../envs/python/life/template.ts'
import { inheritDescriptions } from '../../../envs/python/tasks/description.ts'
import { type Answers, ARRIVING, answer, answersOf } from '../../../learn/calls.ts'
import { CollectingTime } from '../../../learn/collecting-time.ts'
import { IterationControl } from '../../../learn/iteration-control.ts'
import { createLearner } from '../../../learn/learner.ts'
import type { LearnerCore } from '../../../learn/learner-core.ts'
import { PROGRESS_INTERVAL_MS } from '../../../learn/limits.ts'
import { withNewEpisodes } from '../../../learn/new-episodes.ts'
import { WorkTime } from '../../../learn/work-time.ts'
import type { GroupAnswer, GroupOrder } from '../../../ports/group.ts'
import type { Progress } from '../../../ports/learner.ts'
import type { LearnerState } from '../../../ports/replica.ts'
import { drain } from '../../../util/threads/shared.ts'
import { plainError } from '../../../util/threads/thread-errors.ts'
import { type LearningSide, learningSide } from '../agents/learning-side.ts'
import { actorThreads } from '../learner/actor-threads.ts'
import {
  CURRENT,
  LAST_MIX_FIELD,
  type LearnerMessage,
  type LearnerReply,
  type LearnerThreadData,
  MAY_COMPILE,
  MESSAGES,
  REDUCED,
  type ThreadCall,
  type ThreadCallName,
} from '../learner/learner-protocol.ts'
import { RolloutWatch } from '../learner/rollout-watch.ts'
import { readPart, writePart } from '../learner/shared-part.ts'
import { SharedStateWriter } from '../learner/shared-state.ts'
import { ThreadTempo } from '../learner/thread-tempo.ts'
import { threadWaiting } from '../learner/waiting.ts'
import { ACTOR_HANG_MS, LEARNER_NICENESS, PUBLISH_EVERY_MS, PUBLISHED_BYTES_PER_MS } from '../limits.ts'
import { registerOwn } from '../own-network.ts'
import { lowerPriority } from '../priority.ts'
import { follow } from '../shards/follower.ts'
import { SharedLink } from '../shards/shared-link.ts'
import { inheritKernelRanking, shareKernelRanking } from '../threads/kernel-ranking.ts'
import { threadCpuMs, threadQueuedMs } from '../threads/thread-cpu.ts'

const { port, mailbox } = workerData as LearnerThreadData

/** Calls that change the learner's state. */
const CHANGING: readonly ThreadCallName[] = ['mix', 'mergeNormalisers', 'raiseVersion', 'adopt', 'restoreState']

/** Calls that return the learner's state, so the state need not also be published in shared memory. */
const RETURNING_STATE: readonly ThreadCallName[] = ['snapshot', 'saveState']

type Message = Exclude<LearnerMessage, { kind: 'build' }>
type CallMessage = Extract<Message, { kind: 'call' }>

class LearnerThread {
  readonly #core: LearnerCore
  readonly #answers: Answers
  readonly #control: IterationControl
  readonly #tempo: ThreadTempo
  readonly #watch: RolloutWatch
  readonly #agents: LearningSide | null
  readonly #link: SharedLink | undefined
  readonly #times = new CollectingTime()
  readonly #work = new WorkTime()
  readonly #stateWriter = new SharedStateWriter((shared) => post({ kind: 'shared', shared }))
  readonly #sharesReplay: boolean
  /** The id of the last group call that asked for an all-reduce, and the shared memory that holds the contribution and then the total. */
  #reducing: { readonly id: number; readonly buffer: SharedArrayBuffer } | null = null
  #handled = 0
  #holding = true
  #stopping = false
  #reportedAtMs = 0
  #reportedUpdates = 0
  #solvedReported = false
  /** The id of the last `mix` call (averaging step) that was applied, or -1 if there was none. */
  #lastMix = -1
  /** The answers to the calls handled since the last update. They are posted together, so that the state is published only once for all. */
  readonly #answered: { readonly id: number; readonly name: ThreadCallName; readonly value: unknown }[] = []
  /** Messages that were read from the port in the middle of an iteration, and are handled when the iteration ends. */
  readonly #postponed: Message[] = []
  #publishAtMs = 0
  /** The update count that each pending `reach` waits for, by the id of the call. */
  readonly #waiters = new Map<number, number>()

  /** `agents` is null unless a user's program runs the environment loop itself and sends its steps to this learner. */
  constructor(core: LearnerCore, tempo: ThreadTempo, watch: RolloutWatch, agents: LearningSide | null, link: SharedLink | undefined) {
    this.#link = link
    this.#core = core
    this.#agents = agents
    this.#tempo = tempo
    this.#watch = watch
    watch.onProgress = (steps) => this.#report(steps + (link?.followersSteps ?? 0))
    const { experience } = core.description
    this.#sharesReplay = experience?.kind === 'transitions' && experience.together === true
    const pacer = { holding: () => this.#holding, run: () => this.#run(), hold: () => this.#hold(), release: () => this.#control.release() }
    this.#control = new IterationControl(core)
    this.#answers = answersOf(core, pacer, sharedVector)
    core.takeArrivalsWith(() => this.#takeArrivals())
  }

  /** Runs until asked to stop. */
  async live(): Promise<void> {
    const core = this.#core
    while (!this.#stopping) {
      if (Atomics.load(mailbox, MESSAGES) !== this.#handled) this.#drain()
      else if (this.#holding) this.#sleep()
      else if (this.#control.stands) this.#awaitGroup()
      else if (!this.#control.collectsNext || !this.#sleptForRateLimit()) {
        this.#agents?.publishPolicy()
        if (this.#control.stage !== null) this.#control.makeStage()
        else if (this.#sharesReplay) this.#timedUpdate()
        else core.update()
        Atomics.store(mailbox, CURRENT, 0)
        if (core.exhausted) this.#hold()
        else if (!core.member?.isIterating) await this.#afterUpdate()
      }
    }
  }

  /**
   * Runs `update` and splits its time into collecting and learning. If the call made no update, all of its time counts as collecting;
   * otherwise only the time spent in environment steps does.
   */
  #timedUpdate(): void {
    const startedAtMs = performance.now()
    const updates = this.#core.updates
    const steppedMs = this.#watch.steppingMs
    this.#core.update()
    const ms = performance.now() - startedAtMs
    const learned = this.#core.updates > updates
    const collectingMs = learned ? this.#watch.steppingMs - steppedMs : ms
    this.#times.collected(collectingMs)
    if (learned) this.#times.learned(ms - collectingMs)
  }

  /**
   * While the learner waits for its group, makes one vector step of the next rollout, so that the environments are not idle during an
   * all-reduce. Sleeps if no step can be collected in advance.
   */
  #awaitGroup(): void {
    const beganAtMs = performance.now()
    if (this.#core.member?.collectAhead()) this.#work.collectedAhead(performance.now() - beganAtMs)
    else this.#sleep(this.#tempo.waitMs() || undefined)
  }

  #sleep(mostMs?: number): void {
    this.#agents?.setPaused(this.#holding)
    while (Atomics.wait(mailbox, MESSAGES, this.#handled, mostMs ?? IDLE_EXIT_POLL_MS) === 'timed-out' && mostMs === undefined) whileIdle()
    this.#agents?.setPaused(false)
  }

  /** Enforces the step rate limit. If the next update is not due yet, sleeps until it is or until a message arrives, and returns true. */
  #sleptForRateLimit(): boolean {
    const nowMs = performance.now()
    const waitMs = this.#tempo.waitMs(this.#core.steps)
    if (waitMs === 0) return false
    Atomics.wait(mailbox, MESSAGES, this.#handled, waitMs)
    // Time spent waiting for the rate limit counts as collecting, as if the steps were slow.
    this.#times.collected(performance.now() - nowMs)
    return true
  }

  async #afterUpdate(): Promise<void> {
    const core = this.#core
    // Apply the averaging steps that have arrived first, so that the state published below includes them.
    if (Atomics.load(mailbox, MESSAGES) !== this.#handled) this.#drain()
    if (this.#stopping) return
    const nowMs = performance.now()
    this.#settleWaiters(core.updates)
    if (nowMs >= this.#publishAtMs) this.#publishState()
    this.#watch.begun(nowMs)
    const solvedNow = core.solved !== null && !this.#solvedReported
    // If a user's program supplies the steps and the replay is shared, report each update at once. A later report may never come, because
    // the next call of `update` waits for that program's steps.
    const mayBeLastReport = this.#agents !== null && this.#sharesReplay && core.updates > this.#reportedUpdates
    if (!solvedNow && !mayBeLastReport && nowMs - this.#reportedAtMs < PROGRESS_INTERVAL_MS) return
    this.#report()
    // Yield to the event loop after each progress report, so that native finalisers and the inspector can run.
    await nextTurn()
  }

  #drain(): void {
    this.#handled = Atomics.load(mailbox, MESSAGES)
    // Handle the result of an all-reduce before the messages. A `release` call among those messages must take effect last, so that it frees
    // the learner from its group.
    if (Atomics.exchange(mailbox, REDUCED, 0) === 1)
      this.#orderStage(this.#reducing!.id, { kind: 'continue', total: readPart(this.#reducing!.buffer) })
    for (const message of this.#postponed.splice(0)) this.#handle(message)
    drain(port, (message: Message) => this.#handle(message))
    this.#postAnswers()
    if (this.#stopping) this.#core.dispose()
    else this.#settleWaiters(this.#holding ? Number.POSITIVE_INFINITY : this.#core.updates)
  }

  /**
   * Applies the averaging calls (ARRIVING) that have come in during an iteration, and postpones all other messages. The mailbox still
   * counts all these messages as unhandled, so `#drain` runs after the iteration and posts the answers.
   */
  #takeArrivals(): void {
    for (const message of this.#takeCalls((call) => ARRIVING.includes(call.name))) this.#handle(message)
  }

  /** Returns the unhandled calls that are `wanted`, oldest first, and postpones all other messages. */
  #takeCalls(wanted: (call: ThreadCall) => boolean): CallMessage[] {
    const messages = this.#postponed.splice(0)
    drain(port, (message: Message) => messages.push(message))
    const taken: CallMessage[] = []
    for (const message of messages) {
      if (message.kind === 'call' && wanted(message.call)) taken.push(message)
      else this.#postponed.push(message)
    }
    return taken
  }

  /**
   * Called while the thread waits for its environment in the middle of an iteration. It answers requests for the state with the replay
   * buffer, which the published state lacks, and postpones all other messages. The state is that of a learner that begins new episodes.
   */
  saveWhileWaiting(): void {
    const core = this.#core
    if (core.member !== null || core.population !== null) return
    for (const { id } of this.#takeCalls((call) => call.name === 'saveState' && call.args[0].replay)) {
      const state = { ...withNewEpisodes(core.saveState({ replay: true }), 1), [LAST_MIX_FIELD]: Float64Array.of(this.#lastMix) }
      post({ kind: 'answer', id, value: state, progress: null }, buffersOf(state))
    }
  }

  #handle(message: Message): void {
    if (message.kind === 'call') this.#answer(message.id, message.call)
    else this.#stopping = true
  }

  #postAnswers(): void {
    const answered = this.#answered.splice(0)
    if (answered.some(({ name }) => !RETURNING_STATE.includes(name))) this.#publishState()
    for (const [i, { id, name, value }] of answered.entries()) {
      const handedOver = name === 'saveState' ? buffersOf(value as LearnerState) : []
      post({ kind: 'answer', id, value, progress: i === 0 ? this.#progress() : null }, handedOver)
    }
  }

  #answer(id: number, { name, args }: ThreadCall): void {
    if (name === 'reach') {
      this.#waiters.set(id, args[0])
      return
    }
    if (name === 'inGroup') {
      this.#orderStage(id, args[0])
      return
    }
    try {
      const value = answer(this.#answers, name, args)
      if (CHANGING.includes(name) || (name === 'search' && value === 'better')) Atomics.store(mailbox, CURRENT, 0)
      if (name === 'mix') this.#lastMix = id
      this.#answered.push({ id, name, value })
    } catch (error) {
      post({ kind: 'refused', id, error: plainError(error) })
    }
  }

  /**
   * Queues one stage (the work up to the next all-reduce) of the group call `id`. If the stage yields this member's contribution, the main
   * thread is asked for an all-reduce. Otherwise the stage's result answers the call.
   */
  #orderStage(id: number, order: GroupOrder): void {
    const orderedAtMs = performance.now()
    const settle = (answered: GroupAnswer | null) => {
      const value = this.#work.staged(order, performance.now() - orderedAtMs, answered)
      if (value !== null && 'part' in value) {
        const before = this.#reducing?.buffer ?? null
        const buffer = writePart(value.part, before)
        this.#reducing = { id, buffer }
        post({ kind: 'reduce', id, buffer: buffer === before ? null : buffer })
      } else post({ kind: 'answer', id, value, progress: this.#core.member?.isIterating ? null : this.#progress() })
    }
    if (this.#holding) settle(null)
    else this.#control.orderStage(order, settle)
  }

  #run(): void {
    this.#holding = this.#core.exhausted
    // If a restored state was already solved, that needs no immediate progress report.
    this.#solvedReported = this.#core.solved !== null
    this.#watch.begun(performance.now())
  }

  #hold(): void {
    if (this.#holding) return
    this.#holding = true
    this.#control.release()
    this.#publishState()
    this.#settleWaiters(Number.POSITIVE_INFINITY)
    this.#report()
  }

  /** Publishes the state in shared memory for the main thread, if it has changed. If saving fails, the previous state stays there. */
  #publishState(): void {
    if (Atomics.load(mailbox, CURRENT) === 1) return
    try {
      const bytes = this.#stateWriter.write((room) => {
        this.#core.saveState({ replay: false }, room)
        room(LAST_MIX_FIELD, new Float64Array(0), 1)[0] = this.#lastMix
      })
      Atomics.store(mailbox, CURRENT, 1)
      this.#publishAtMs = performance.now() + Math.max(PUBLISH_EVERY_MS, bytes / PUBLISHED_BYTES_PER_MS)
    } catch {
      // A custom environment may fail to save its state. The next checkpoint reports that error.
    }
  }

  /** Answers every pending `reach` whose target is at most `updates`. */
  #settleWaiters(updates: number): void {
    for (const [id, target] of this.#waiters) {
      if (target > updates) continue
      this.#waiters.delete(id)
      this.#publishState()
      const progress = this.#progress()
      post({ kind: 'answer', id, value: progress, progress })
    }
  }

  /** Reports progress. `within` is the number of steps collected so far for the current update, or null between updates. */
  #report(within: number | null = null): void {
    // After a report from within a rollout, the result of that update is reported without delay.
    this.#reportedAtMs = within === null ? performance.now() : Number.NEGATIVE_INFINITY
    this.#solvedReported = this.#core.solved !== null
    this.#reportedUpdates = this.#core.updates
    post({ kind: 'progress', progress: this.#progress(within) })
  }

  #progress(within: number | null = null): Progress {
    const cpuMs = threadCpuMs()
    const progress = this.#core.progress(this.#holding, cpuMs && cpuMs + (this.#link?.followersCpuMs ?? 0), within)
    const { share } = this.#times
    return { ...progress, queuedMs: threadQueuedMs(), ...(share !== null && { collecting: share }) }
  }
}

function post(reply: LearnerReply, handedOver: readonly ArrayBuffer[] = []): void {
  port.postMessage(reply, [...handedOver])
}

/** The buffers of a saved state, which are transferred instead of being copied again. */
function buffersOf(state: LearnerState): ArrayBuffer[] {
  return Object.values(state).map(({ buffer }) => buffer as ArrayBuffer)
}

function sharedVector(length: number): Float32Array {
  return new Float32Array(new SharedArrayBuffer(length * Float32Array.BYTES_PER_ELEMENT))
}

try {
  if (hasTemplate()) loadBridgeAhead()
  inheritKernelRanking()
  Atomics.wait(mailbox, MAY_COMPILE, 0)
  // Nearly every run uses the kernels, so benchmark them while waiting for the settings.
  if (Atomics.load(mailbox, MESSAGES) === 0) rankKernels()
  Atomics.wait(mailbox, MESSAGES, 0)
  const build = receiveMessageOnPort(port)!.message as Extract<LearnerMessage, { kind: 'build' }>
  const { settings, before, worked, descriptions, shard } = build
  inheritDescriptions(descriptions)
  dedicateThread({ ...settings.files, role: settings.observes ? 'check' : 'train' }, settings.environment.options)
  await registerOwn(settings)
  // Only custom environments are watched for hangs here.
  const watch = new RolloutWatch(settings.modules.length === 0 ? null : mailbox)
  const tempo = new ThreadTempo(mailbox, settings.maxStepsPerSecond ?? null)
  watch.tempo = tempo
  watchCalls(() => watch.called())
  const link = shard && new SharedLink(shard)
  let thread: LearnerThread | undefined
  const tell = (cause: string | null) => post({ kind: 'outage', thread: `shard ${link?.rank ?? 0}`, cause })
  watch.waiting = threadWaiting(worked, tell, () => thread?.saveWhileWaiting())
  const actors = actorThreads(settings.actors, ACTOR_HANG_MS, {
    worked,
    tell: (actor, cause) => post({ kind: 'outage', thread: `actor ${actor}`, cause }),
  })
  const core = await createLearner(settings, undefined, actors, watch, before, link)
  const agents = await learningSide(settings, core)
  const { member } = core
  // A learner that can join a group, and has neither a search nor agents, applies the step rate limit within its rollouts. Other learners
  // have short iterations, or do not choose when their environments step, so they apply the limit between updates.
  if (member !== null && core.population === null && agents === null) {
    watch.onSteps = (steps) => tempo.count(steps * (member.assignment?.sizes.shards ?? 1))
    tempo.count(0)
  }
  post({ kind: 'ready', description: core.description, kernels: shareKernelRanking(), progress: core.progress(true, threadCpuMs()) })
  lowerPriority(LEARNER_NICENESS)
  if (link && link.rank > 0) await follow(core, link, watch, port)
  thread = new LearnerThread(core, tempo, watch, agents, link)
  await thread.live()
} catch (error) {
  post({ kind: 'failed', error: plainError(error) })
} finally {
  port.close()
}
