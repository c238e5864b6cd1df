/**
 * The Learner port over a worker thread, or over one thread for each shard. Calls are answered in order, between updates. The exception is
 * a gossip peer, which also applies `mix` and `mergeNormalisers` within an iteration, ahead of other waiting calls. Averaging never waits
 * for an answer: its steps queue until the learner can apply them, and its snapshots come from shared memory. A crash of the thread rejects
 * `failed` and all pending calls. `stop` terminates the thread after LEARNER_STOP_MS, unless it is still closing environments.
 *
 * A custom environment that hangs blocks the whole thread. A new thread then resumes from the last published state, with new episodes and
 * different random numbers, and receives the unanswered calls. The learner gives up on an environment that hangs repeatedly with fewer than
 * ENVIRONMENT_RECOVERED_STEPS steps in between. Even then, `saveState` returns the last published state, with new episodes.
 *
 * A thread that waits for its environment (envs/host/outage) stands in the middle of an iteration for minutes. Meanwhile `Progress.outage` is
 * set, averaging steps are added to snapshots and saved states here, and `reach` and the UNAWAITED calls need no answer.
 */

import { ENVIRONMENT_FAULTS_MAX, ENVIRONMENT_RECOVERED_STEPS } from '../../../envs/contract/limits.ts'
import { isEnvironmentGivenUp } from '../../../envs/host/fault-texts.ts'
import { stepPatienceMs } from '../../../envs/identity/source.ts'
import { type CallAnswer, type CallArguments, CalledByName, type CallName, requireMix } from '../../../learn/calls.ts'
import { withNewEpisodes } from '../../../learn/new-episodes.ts'
import { savedCounters } from '../../../learn/state.ts'
import type { AllReduce, GroupCall, GroupResult } from '../../../ports/group.ts'
import type { Learner, LearnerDescription, Progress } from '../../../ports/learner.ts'
import type { LearnerSettings } from '../../../ports/learner-settings.ts'
import type { LearnerState, SaveOptions } from '../../../ports/replica.ts'
import { follow, unlessAborted } from '../../../util/abort.ts'
import { checking } from '../../../util/advice.ts'
import { within } from '../../../util/deadline.ts'
import { GrapevineError } from '../../../util/errors.ts'
import { systemClock } from '../../../util/system-clock.ts'
import { restoredError } from '../../../util/threads/thread-errors.ts'
import { CLOSING_MS, LEARNER_ANSWER_MS, LEARNER_HANG_MS, LEARNER_STOP_MS, OUTAGE_ANSWER_MS, WAITING_MIXES } from '../limits.ts'
import { ShardThreads } from '../shards/shard-threads.ts'
import { shareKernelRanking } from '../threads/kernel-ranking.ts'
import { CURRENT, type LearnerReply, REDUCED, type ThreadCall } from './learner-protocol.ts'
import { OpenCalls } from './open-calls.ts'
import { PromptState } from './prompt-state.ts'
import { readPart, writePart } from './shared-part.ts'
import { WaitingThreads } from './waiting.ts'
import { type RaisedThread, raiseLearnerThread, type ThreadOwner } from './watched-thread.ts'

type Ready = Extract<LearnerReply, { kind: 'ready' }>

/** The calls that resolve with null during an outage, because pausing, resuming, curricula and the end of a run wait for them. */
const UNAWAITED: readonly CallName[] = ['hold', 'run', 'release', 'raiseVersion', 'restartEpisodeWindow', 'transitions']

/**
 * Starts a learner in its own thread. Resolves when the learner is built and paused. Rejects with the error that building threw, or with
 * the reason of `signal`. Tests pass a shorter `hangMs`.
 */
export async function startLearnerThread(
  settings: LearnerSettings,
  signal = new AbortController().signal,
  thread = raiseLearnerThread(),
  hangMs = LEARNER_HANG_MS,
): Promise<Learner> {
  const learner = new ThreadLearner(settings, thread, hangMs)
  try {
    await unlessAborted(learner.built, signal)
    return learner
  } catch (error) {
    await learner.leave(0)
    throw error
  }
}

class ThreadLearner extends CalledByName implements Learner {
  readonly #failure = Promise.withResolvers<never>()
  readonly failed = this.#failure.promise
  /** Resolves when the first thread is ready, and rejects if the learner fails before that. */
  readonly built: Promise<void>
  readonly #built = Promise.withResolvers<void>()
  readonly #settings: LearnerSettings
  readonly #hangMs: number
  readonly #listeners = new Set<(progress: Progress) => void>()
  readonly #calls = new OpenCalls()
  readonly #state = new PromptState(
    this.#calls,
    () => this.#thread.leader.catchUp(),
    () => this.#isAway,
  )
  readonly #waiting = new WaitingThreads()
  #thread: ShardThreads
  /** The last state of the follower shards (all but the leader) before their threads were replaced. The new threads restore that state. */
  #followers: LearnerState = {}
  #ready!: Ready
  #progress!: Progress
  /** Whether the learner was told to run. */
  #running = false
  #isSettling = false
  /** The final state and its progress. They are set once `settle` has abandoned an unfinished iteration, or `closeEnvironments` has run. */
  #settled: { readonly state: LearnerState; readonly progress: Progress } | null = null
  /** The state with all averaging steps, if the learner failed during an outage. */
  #abandoned: LearnerState | null = null
  /** The final snapshot. It is set once `closeEnvironments` has begun to end the threads, and is null before. */
  #closed: ReturnType<Learner['snapshot']> | null = null
  /** The latest call of each setter whose value is not part of a saved state, by name. A replacement thread gets these calls again. */
  readonly #settingCalls = new Map<string, ThreadCall>()
  #allReduce: AllReduce | undefined
  /** The id of the last group call that asked for an all-reduce, and the shared memory that holds the contribution and then the total. */
  #reducing: { readonly id: number; readonly buffer: SharedArrayBuffer } | null = null
  #restarts = 0
  #hangsInARow = 0
  /** The step count at the last hang. */
  #hungAtSteps = 0
  #stopping: Promise<void> | null = null

  constructor(settings: LearnerSettings, thread: RaisedThread, hangMs: number) {
    super()
    // Avoids an unhandled rejection. A caller that ignores `failed` still sees every call rejected.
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

  override readonly snapshot: Learner['snapshot'] = () =>
    this.#closed ?? this.#state.snapshot(this.#ready.description, this.#isTraining && this.#thread.leader.read(CURRENT) === 1)
  override readonly mix: Learner['mix'] = async (delta, moments) => {
    const room = Math.min(WAITING_MIXES.count, WAITING_MIXES.bytes / delta.byteLength)
    const isFull = this.#calls.mixes().length >= room
    if (!this.#isTraining || (!this.#isAway && (moments !== undefined || isFull)))
      return this.#unlessAway(this.call('mix', [delta.slice(), moments]), () => undefined)
    requireMix(this.describe(), delta, moments)
    // During an outage the optimiser's moments are not averaged, because no snapshot could include that.
    if (isFull) this.#calls.gather(delta)
    else this.call('mix', [delta.slice()]).catch((error: GrapevineError) => this.#crash(error))
  }
  override readonly saveState: Learner['saveState'] = (options, hurry) =>
    (this.#settled ? Promise.resolve(structuredClone(this.#settled.state)) : this.#currentState(options, hurry)).then(
      (state) => ({ ...state, ...this.#thread.followersState() }),
      (error: unknown) => {
        const published = isEnvironmentGivenUp(error) ? (structuredClone(this.#abandoned) ?? this.#state.last()) : null
        if (published === null) throw error
        return withNewEpisodes(published, this.#restarts + 1)
      },
    )

  /** Whether any of the learner's threads waits for its environment. */
  get #isAway(): boolean {
    return this.#waiting.cause !== undefined
  }

  /** Whether the thread answers a request for its state with the replay buffer even while it waits for its environment. */
  get #savesWhileAway(): boolean {
    return 'replay/size' in this.#progress.statistics && this.#settings.search === undefined
  }

  async #currentState(options: SaveOptions, hurry?: AbortSignal): Promise<LearnerState> {
    if (options.replay && this.#savesWhileAway) return this.#state.saveState(options, hurry, this.#isAway ? OUTAGE_ANSWER_MS : undefined)
    const either = new AbortController()
    const releases = [this.#waiting.signal, ...(hurry ? [hurry] : [])].map((signal) => follow(signal, either))
    try {
      return await this.#state.saveState(options, either.signal)
    } finally {
      for (const release of releases) release()
    }
  }

  /**
   * Settles as `answer` does. But during an outage the thread has only LEARNER_ANSWER_MS, after which the result is `instead()`. The call
   * stays queued, and takes effect when the environment is back.
   */
  async #unlessAway<T>(answer: Promise<T>, instead: () => T): Promise<T> {
    const { signal } = this.#waiting
    try {
      return await unlessAborted(answer, signal)
    } catch (error) {
      if (error !== signal.reason) throw error
      return Promise.race([answer, systemClock.sleep(LEARNER_ANSWER_MS).then(instead)])
    }
  }

  get #isTraining(): boolean {
    return this.#calls.over === null && !this.#progress.holding
  }

  async reach(updates: number, signal?: AbortSignal): Promise<Progress> {
    signal?.throwIfAborted()
    if (this.#closed) return this.#progress
    if (this.#isTraining && this.#progress.updates >= updates) return this.#progress
    if (this.#isAway) return this.#progress
    return this.#unlessAway(this.#calls.make('reach', [updates], signal), () => this.#progress)
  }

  async inGroup(call: GroupCall, allReduce?: AllReduce): Promise<GroupResult | null> {
    if (this.#closed) return null
    this.#allReduce = allReduce
    const answer = this.#calls.make('inGroup', [call])
    if (call.kind === 'waitForGroup') this.#thread.setLate(true)
    try {
      return await answer
    } finally {
      this.#allReduce = undefined
      this.#thread.setLate(false)
    }
  }

  hurry(): void {
    if (this.#allReduce !== undefined) this.#thread.setLate(true)
  }

  async #reduce(id: number, buffer: SharedArrayBuffer): Promise<void> {
    const thread = this.#thread
    this.#reducing = { id, buffer }
    writePart(await this.#allReduce!(readPart(buffer)), buffer)
    thread.leader.signal(REDUCED, 1)
  }

  async settle(waitMs: number): Promise<void> {
    this.#isSettling = true
    await within(
      systemClock,
      waitMs,
      this.hold().catch(() => undefined),
    )
    const answers = this.#progress.holding || (this.#isAway && this.#savesWhileAway)
    const state = answers ? null : this.#state.toSave()
    if (state !== null) this.#settled = { state, progress: { ...this.#progress, steps: savedCounters(state).steps } }
  }

  async closeEnvironments(): Promise<void> {
    if (this.#closed !== null || this.#isTraining) return
    const [snapshot, state] = [this.snapshot(), this.saveState({ replay: false })]
    this.#closed = snapshot
    await snapshot
    this.#settled = { state: await state, progress: this.#progress }
    this.#thread.post({ kind: 'stop' })
    await this.#thread.leave(CLOSING_MS)
  }

  progress(): Progress {
    return this.#settled?.progress ?? this.#progress
  }

  onProgress(listener: (progress: Progress) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  stop(): Promise<void> {
    this.#stopping ??= this.leave(LEARNER_STOP_MS)
    return this.#stopping
  }

  protected override async call<Name extends CallName>(name: Name, args: CallArguments<Name>): Promise<CallAnswer<Name>> {
    if (this.#closed) return null as CallAnswer<Name>
    if (name === 'run' && this.#isSettling) return undefined as CallAnswer<Name>
    if (name === 'mix' || name === 'adopt') this.#postGathered()
    const answer = this.#calls.make(name, args).then((value) => {
      this.#remember({ name, args } as ThreadCall)
      return value as CallAnswer<Name>
    })
    return UNAWAITED.includes(name) ? this.#unlessAway(answer, () => null as CallAnswer<Name>) : answer
  }

  #postGathered(): void {
    this.#calls.postGathered().catch((error: GrapevineError) => this.#crash(error))
  }

  /** Remembers the calls that must be repeated to a replacement thread. */
  #remember(call: ThreadCall): void {
    const { name } = call
    if (name === 'run' || name === 'hold') this.#running = name === 'run'
    if (name === 'setRateFactor' || name === 'setShrink' || name === 'setDivision') this.#settingCalls.set(name, call)
  }

  /** Rejects all calls and ends the threads. A thread is terminated after `graceMs`, unless it is still closing environments. */
  async leave(graceMs: number): Promise<void> {
    this.#calls.end(new GrapevineError('stopped', 'local', 'The learner was stopped and takes no more calls.'))
    this.#listeners.clear()
    // Even after an aborted start, the thread may have finished building. Without this message, the thread would then sleep with its
    // environments open.
    this.#thread.post({ kind: 'stop' })
    await this.#thread.leave(graceMs)
  }

  #begin(raised: RaisedThread, lastFault: string | null): ShardThreads {
    // A replaced thread never calls these callbacks, because its `leave` has turned them off.
    const owner: ThreadOwner = {
      receive: (reply) => this.#receive(reply),
      lost: (error) => this.#crash(error),
      hung: () => this.#replace(),
      worked: this.#waiting.worked,
    }
    const before = { restarts: this.#restarts, lastFault }
    const thread = new ShardThreads(raised, this.#settings, before, this.#hangMs, owner)
    this.#calls.hold()
    thread.ready.then(
      (ready) => this.#takeOver(ready),
      () => undefined,
    )
    return thread
  }

  /** Replaces a thread whose environment hangs, or gives up after too many hangs in a row. */
  #replace(): void {
    const hangMs = this.#hangMs
    const { id } = this.#settings.environment
    const steps = this.#progress?.steps ?? 0
    this.#hangsInARow = steps - this.#hungAtSteps < ENVIRONMENT_RECOVERED_STEPS ? this.#hangsInARow + 1 : 1
    this.#hungAtSteps = steps
    this.#followers = this.#thread.followersState()
    void this.#thread.leave(0)
    if (this.#hangsInARow > ENVIRONMENT_FAULTS_MAX) {
      this.#crash(hung(id, hangMs, this.#hangsInARow))
      return
    }
    this.#restarts++
    this.#waiting.clear()
    this.#postGathered()
    // A new thread cannot take over an iteration that has already made an all-reduce.
    if (this.#reducing !== null) this.#calls.answered(this.#reducing.id, null)
    this.#thread = this.#begin(
      raiseLearnerThread(),
      `${id} did not come back from a step for ${hangMs / 1000} s; its learner was started again from its last update.`,
    )
  }

  /** Restores the previous thread's state in a new thread, and resends the calls that are still unanswered. */
  #takeOver(ready: Ready): void {
    this.#ready = ready
    this.#progress ??= ready.progress
    shareKernelRanking(ready.kernels)
    const first: ThreadCall[] = []
    const published = this.#state.last()
    if (published !== null)
      first.push({ name: 'restoreState', args: [withNewEpisodes({ ...published, ...this.#followers }, this.#restarts)] })
    first.push(...this.#settingCalls.values())
    if (this.#running) first.push({ name: 'run', args: [] })
    const thread = this.#thread
    this.#calls.resume((message) => thread.post(message), first)
    this.#built.resolve()
  }

  #receive(reply: Exclude<LearnerReply, { kind: 'ready' | 'failed' }>): void {
    if (reply.kind === 'refused') {
      this.#calls.refused(reply.id, restoredError(reply.error))
      return
    }
    if (reply.kind === 'reduce') {
      this.#reduce(reply.id, reply.buffer ?? this.#reducing!.buffer).catch((error: unknown) => this.#calls.refused(reply.id, error))
      return
    }
    if (reply.kind === 'shared') {
      this.#state.setShared(reply.shared)
      return
    }
    if (reply.kind === 'outage') {
      this.#waiting.note(reply.thread, reply.cause)
      if (!this.#isAway) this.#postGathered()
    }
    const { outage: _, ...progress } = (reply.kind !== 'outage' && reply.progress) || this.#progress
    const { cause } = this.#waiting
    this.#progress = cause === undefined ? progress : { ...progress, outage: cause }
    if (reply.kind === 'answer') this.#calls.answered(reply.id, reply.value)
    else for (const listener of [...this.#listeners]) listener(this.#progress)
  }

  /** Fails the learner permanently. Does nothing if it was already stopped. */
  #crash(error: GrapevineError): void {
    if (this.#calls.over !== null) return
    if (this.#isAway) this.#abandoned = this.#state.toSave()
    // Reject `failed` first, so that the cause is known by the time a pending call is rejected.
    this.#failure.reject(error)
    this.#calls.end(error)
    this.#progress = { ...this.#progress, holding: true }
    for (const listener of [...this.#listeners]) listener(this.#progress)
    this.#built.reject(error)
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
