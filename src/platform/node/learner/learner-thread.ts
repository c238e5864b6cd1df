/**
 * The Learner port over a thread. Calls are answered between two updates, in the order in which they were made. Where that takes long, because an
 * environment takes long for a step, snapshots and saved states are made of what the learner left in shared memory at its last update boundary.
 * A thread that crashes rejects `failed` and whatever was waiting. `stop` gives the thread LEARNER_STOP_MS to leave and ends it then, unless it is closing environments.
 *
 * An environment of one's own that hangs in the learner's thread takes that thread with it. It is replaced by another one, which goes on from the
 * state that the first one left last, with new episodes and other draws, and with the calls that were not answered yet. An environment that hangs
 * again and again without ENVIRONMENT_RECOVERED_STEPS steps in between is given up. After an environment was given up, `saveState` still answers,
 * with the state that was left last and new episodes.
 */

import { ENVIRONMENT_FAULTS_MAX, ENVIRONMENT_RECOVERED_STEPS } from '../../../envs/limits.ts'
import { isEnvironmentGivenUp } from '../../../envs/singles/patience.ts'
import { stepPatienceMs } from '../../../envs/source.ts'
import { type CallAnswer, type CallArguments, CalledByName, type CallName } from '../../../learn/calls.ts'
import { begunAnew } from '../../../learn/state.ts'
import type { Learner, LearnerDescription, Progress } from '../../../ports/learner.ts'
import type { LearnerSettings } from '../../../ports/learner-settings.ts'
import { checking } from '../../../util/advice.ts'
import { GrapevineError } from '../../../util/errors.ts'
import { LEARNER_HANG_MS, LEARNER_STOP_MS } from '../limits.ts'
import { shareKernelRanking } from '../threads/kernel-ranking.ts'
import { restoredError } from '../threads/thread-errors.ts'
import type { LearnerReply, ThreadCall } from './learner-protocol.ts'
import { OpenCalls } from './open-calls.ts'
import { PromptState } from './prompt-state.ts'
import { type RaisedThread, raiseLearnerThread, type ThreadOwner, WatchedThread } from './watched-thread.ts'

type Ready = Extract<LearnerReply, { kind: 'ready' }>

/** Starts a learner in a thread of its own; resolves when it is built and holds, rejects with what its construction threw or with the reason of `signal`. `hangMs`: shorter for tests. */
export async function startLearnerThread(
  settings: LearnerSettings,
  signal = new AbortController().signal,
  thread = raiseLearnerThread(),
  hangMs = LEARNER_HANG_MS,
): Promise<Learner> {
  const learner = new ThreadLearner(settings, thread, hangMs)
  const aborted = Promise.withResolvers<never>()
  const onAbort = () => aborted.reject(signal.reason)
  signal.addEventListener('abort', onAbort, { once: true })
  try {
    signal.throwIfAborted()
    await Promise.race([learner.built, aborted.promise])
    return learner
  } catch (error) {
    await learner.discard()
    throw error
  } finally {
    signal.removeEventListener('abort', onAbort)
  }
}

class ThreadLearner extends CalledByName implements Learner {
  readonly failed: Promise<never>
  /** Settles when there is a thread that is ready, or none will be. */
  readonly built: Promise<void>
  readonly #built = Promise.withResolvers<void>()
  readonly #fail: (error: unknown) => void
  readonly #settings: LearnerSettings
  readonly #hangMs: number
  readonly #listeners = new Set<(progress: Progress) => void>()
  readonly #calls = new OpenCalls()
  readonly #state = new PromptState(this.#calls, () => this.#thread.catchUp())
  #thread: WatchedThread
  #ready!: Ready
  #progress!: Progress
  /** Whether the learner was told to run. */
  #running = false
  #rateFactor: CallArguments<'setRateFactor'> | null = null
  #shrink: CallArguments<'setShrink'> | null = null
  #restarts = 0
  #hangsInARow = 0
  /** Steps at the last hang. */
  #hungAtSteps = 0
  /** Why no call is taken any more; null while alive. */
  #over: GrapevineError | null = null
  #stopping: Promise<void> | null = null

  constructor(settings: LearnerSettings, thread: RaisedThread, hangMs: number) {
    super()
    const failure = Promise.withResolvers<never>()
    this.failed = failure.promise
    this.#fail = failure.reject
    // Whoever does not watch `failed` still sees every call rejected.
    this.failed.catch(() => undefined)
    this.#built.promise.catch(() => undefined)
    this.#settings = settings
    this.#hangMs = stepPatienceMs(settings.environment.id, hangMs)
    this.built = this.#built.promise
    this.#thread = this.#begin(thread, null)
  }

  describe(): LearnerDescription {
    return this.#ready.description
  }

  override readonly snapshot: Learner['snapshot'] = () => this.#state.snapshot(this.#ready.description)
  override readonly saveState: Learner['saveState'] = (options, hurry) =>
    this.#state.saveState(options, hurry).catch((error: unknown) => {
      const left = isEnvironmentGivenUp(error) ? this.#state.last() : null
      if (left === null) throw error
      return begunAnew(left, this.#restarts + 1)
    })

  reach(updates: number, signal?: AbortSignal): Promise<Progress> {
    return this.#calls.make('reach', [updates], signal)
  }

  readonly iterate: Learner['iterate'] = (iterations) => this.#calls.make('iterate', [iterations])

  readonly inGroup: NonNullable<Learner['inGroup']> = (order) => this.#calls.make('inGroup', [order])

  progress(): Progress {
    return this.#progress
  }

  onProgress(listener: (progress: Progress) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#stop()
    return this.#stopping
  }

  /** Ends what was never handed out. */
  async discard(): Promise<void> {
    this.#end(new GrapevineError('stopped', 'local', 'The learner was stopped before it was built.'))
    await this.#thread.leave(0)
  }

  protected override async call<Name extends CallName>(name: Name, args: CallArguments<Name>): Promise<CallAnswer<Name>> {
    const answer = await this.#calls.make(name, args)
    this.#remember({ name, args } as ThreadCall)
    return answer as CallAnswer<Name>
  }

  /** What a thread that replaces this one has to know as well. */
  #remember({ name, args }: ThreadCall): void {
    if (name === 'run' || name === 'hold') this.#running = name === 'run'
    if (name === 'setRateFactor') this.#rateFactor = args
    if (name === 'setShrink') this.#shrink = args
  }

  async #stop(): Promise<void> {
    this.#end(new GrapevineError('stopped', 'local', 'The learner was stopped and takes no more calls.'))
    this.#listeners.clear()
    this.#thread.post({ kind: 'stop' })
    await this.#thread.leave(LEARNER_STOP_MS)
  }

  #begin(raised: RaisedThread, lastFault: string | null): WatchedThread {
    // Events of a thread that was replaced meanwhile are not heard: it has left.
    const owner: ThreadOwner = {
      receive: (reply) => this.#receive(reply),
      lost: (error) => this.#crash(error),
      hung: () => this.#replace(),
    }
    const before = { restarts: this.#restarts, lastFault }
    const thread = new WatchedThread(raised, this.#settings, before, this.#hangMs, owner)
    this.#calls.hold()
    thread.ready.then(
      (ready) => this.#takeOver(ready),
      () => undefined,
    )
    return thread
  }

  /** The thread's environment hangs: another thread goes on. */
  #replace(): void {
    const hangMs = this.#hangMs
    const { id } = this.#settings.environment
    const steps = this.#progress?.steps ?? 0
    this.#hangsInARow = steps - this.#hungAtSteps < ENVIRONMENT_RECOVERED_STEPS ? this.#hangsInARow + 1 : 1
    this.#hungAtSteps = steps
    this.#thread.abandon()
    if (this.#hangsInARow > ENVIRONMENT_FAULTS_MAX) {
      this.#crash(hung(id, hangMs, this.#hangsInARow))
      return
    }
    this.#restarts++
    this.#thread = this.#begin(
      raiseLearnerThread(),
      `${id} did not come back from a step for ${hangMs / 1000} s; its learner was started again from its last update.`,
    )
  }

  /** Brings a new thread to where the old one was, and posts again what that one did not answer. */
  #takeOver(ready: Ready): void {
    this.#ready = ready
    this.#progress ??= ready.progress
    shareKernelRanking(ready.kernels)
    const first: ThreadCall[] = []
    const left = this.#state.last()
    if (left !== null) first.push({ name: 'restoreState', args: [begunAnew(left, this.#restarts)] })
    if (this.#rateFactor !== null) first.push({ name: 'setRateFactor', args: this.#rateFactor })
    if (this.#shrink !== null) first.push({ name: 'setShrink', args: this.#shrink })
    if (this.#running) first.push({ name: 'run', args: [] })
    const thread = this.#thread
    this.#calls.goOn((message) => thread.post(message), first)
    this.#built.resolve()
  }

  #receive(reply: Exclude<LearnerReply, { kind: 'ready' | 'failed' }>): void {
    if (reply.kind === 'refused') {
      this.#calls.refused(reply.id, restoredError(reply.error))
      return
    }
    if (reply.kind === 'shared') {
      this.#state.isAt(reply.shared)
      return
    }
    this.#progress = reply.progress ?? this.#progress
    if (reply.kind === 'answer') this.#calls.answered(reply.id, reply.value)
    else for (const listener of [...this.#listeners]) listener(reply.progress)
  }

  /** The learner is lost, unless it was told to stop. */
  #crash(error: GrapevineError): void {
    if (this.#over !== null) return
    // First, so that whoever loses a call to it can know why.
    this.#fail(error)
    this.#end(error)
    this.#progress = { ...this.#progress, holding: true }
    for (const listener of [...this.#listeners]) listener(this.#progress)
    this.#built.reject(error)
  }

  #end(error: GrapevineError): void {
    this.#over ??= error
    this.#calls.end(error)
  }
}

function hung(environment: string, hangMs: number, times: number): GrapevineError<'environment_hung'> {
  return new GrapevineError(
    'environment_hung',
    'local',
    `${environment} did not come back from a step for ${hangMs / 1000} s, ${times} times in a row, and is given up; ${checking()}.`,
    { environment, times },
  )
}
