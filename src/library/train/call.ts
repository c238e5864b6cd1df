/** Follows the daemon of one call of `train`: shows its events, calls the callback, and ends training when the program asks for that. */
import { join } from 'node:path'
import { CHECK_SETTLING_MS } from '../../envs/host/life/limits.ts'
import { hasOpenCheck } from '../../envs/host/life/threads.ts'
import { tracebackFor } from '../../envs/host/notes.ts'
import type { PeerEvent } from '../../observe/events.ts'
import type { Progress, Ready, SessionEvent } from '../../session/train/events.ts'
import type { TrainRequest } from '../../session/train/request.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { kindOf } from '../../util/thrown.ts'
import type { Named } from '../environments.ts'
import { printable } from '../printable.ts'
import { LibraryThread, withNames } from '../thread/thread.ts'
import type { Trained } from '../thread/training.ts'
import { Curriculum } from './curriculum.ts'
import { Display } from './display.ts'
import { onInterrupt } from './interrupts.ts'
import type { Statistics, TrainOptions } from './options.ts'

export class Call {
  readonly thread = new LibraryThread('train.ts', (notice) => {
    if ('event' in notice) this.#take(notice.event)
    else if ('remark' in notice) this.#display.warn(withNames(notice.remark))
  })
  readonly #environment: Named
  readonly #options: TrainOptions
  readonly #display: Display
  readonly #interrupts = onInterrupt(() => this.#stop())
  readonly #stop = (): void => {
    this.#isStopping = true
    // The thread cannot answer while it waits for a Python environment's first constructor, which may take minutes.
    const unanswered = setInterval(() => {
      if (this.#begun === undefined && this.#options.hosts === undefined && hasOpenCheck()) void this.thread.end(CHECK_SETTLING_MS)
    }, CHECK_SETTLING_MS)
    const answered = () => clearInterval(unanswered)
    this.thread.call('leave').then(answered, answered)
  }
  /** The kinds of stack traces that have been printed, so that each kind is printed only once. */
  readonly #shown = new Set<string>()
  #begun: { readonly ready: Ready; readonly atMs: number; readonly curriculum: Curriculum } | undefined
  #evaluated: Pick<Statistics, 'evalMean' | 'evalSteps'> = { evalMean: null, evalSteps: null }
  #latest: Progress | undefined
  /** The last progress event that had a mean return. */
  #withEpisodes: Progress | undefined
  #reportedSteps = 0
  /** The call of the user's callback that is in progress, or null. */
  #pendingCallback: Promise<void> | null = null
  #isStopping = false
  /** The error that ends training: what the callback threw, or an exception of the environment. */
  #failure: { readonly error: unknown } | undefined

  constructor(environment: Named, options: TrainOptions) {
    this.#environment = environment
    this.#options = options
    this.#display = new Display(options.verbose !== false, options.steps ?? options.totalSteps ?? null)
    options.signal?.addEventListener('abort', this.#stop)
  }

  async run(request: TrainRequest): Promise<Trained> {
    const { signal, until } = this.#options
    const trained = await this.thread.call('train', request).catch((error: unknown) => {
      const wasEnded = this.#isStopping && error instanceof GrapevineError && error.code === 'stopped'
      if (!wasEnded) this.#failure ??= { error }
      return null
    })
    await this.#pendingCallback
    await this.#reportProgress(true)
    this.#display.close()
    if (this.#failure !== undefined) throw this.#failure.error
    if (trained === null)
      throw signal?.aborted ? signal.reason : new GrapevineError('stopped', 'local', 'train() was stopped before it began to train.')
    if (trained.isUnsolved)
      this.#display.warn(`Training ended at its limit, before ${until ? `until: "${until}"` : 'its goal'} was reached.`)
    for (const line of trained.summary.lines) this.#display.line(withNames(line))
    return trained
  }

  /** Ends the thread and removes the signal listeners, so that nothing keeps the process alive. */
  async end(): Promise<void> {
    this.#display.close()
    this.#options.signal?.removeEventListener('abort', this.#stop)
    await this.thread.end(this.#isStopping && this.#begun === undefined ? CHECK_SETTLING_MS : undefined)
    this.#interrupts.release()
  }

  #take(event: PeerEvent | SessionEvent): void {
    if (event.event === 'ready') this.#begin(event)
    else if (event.event === 'steps') this.#display.steps = event.steps
    else if (event.event === 'line') this.#display.line(withNames(event.text))
    else if (event.event === 'warning') this.#warn(event)
    else if (event.event === 'evaluation' && event.deterministic !== null)
      this.#evaluated = { evalMean: event.deterministic, evalSteps: event.steps }
    else if (event.event === 'host') {
      const text = `host ${event.host}: ${event.message}`
      if (event.state === 'failed' || event.state === 'disconnected') this.#display.warn(text)
      else this.#display.line(text)
    } else if (event.event === 'progress') {
      this.#latest = event
      // Skip this event while the callback is still running, so that a slow callback gets the newest statistics and not a queue of old
      // ones.
      this.#pendingCallback ??= this.#reportProgress(false).finally(() => {
        this.#pendingCallback = null
      })
    }
  }

  #begin(ready: Ready): void {
    const curriculum = new Curriculum(join(ready.dataDir, ready.attributesName), this.thread.notes)
    this.#begun = { ready, atMs: performance.now(), curriculum }
    this.#reportedSteps = ready.steps
    const isLent = 'lent' in this.#environment
    this.#display.begin(ready, isLent ? this.#environment.name : ready.environment)
    if (isLent)
      this.#display.line(`  threads      ${this.#environment.name} lives in your program's thread; given as a file, it would use all cores`)
    if (curriculum.names.length > 0)
      this.#display.line(`  setAttr      ${curriculum.names.join(', ')} as set earlier, in ${ready.attributesName}`)
  }

  #warn(warning: Extract<PeerEvent, { event: 'warning' }>): void {
    const { code, message } = warning
    // Hide the warning that peers still run on the hosts, because `train` stops them itself after an error.
    if (code === 'hosts_running') return
    const cause = code === 'actor_restarted' && this.#options.restartEnvs === false ? this.thread.causeOf(code, message) : undefined
    if (cause !== undefined) {
      const kept = `What was learned is in ${this.#begun?.ready.dataDir}; with restartEnvs: true an exception costs only its episode.`
      const error = new GrapevineError('environment_failed', 'local', `The environment threw "${messageOf(cause)}". ${kept}`)
      this.#fail(printable(Object.assign(error, { cause })))
      return
    }
    const stack = code === 'host_exception' ? Reflect.get(warning, 'traceback') : tracebackFor(this.thread.notes, message)
    const isNew = typeof stack === 'string' && !this.#shown.has(kindOf(stack))
    if (isNew) this.#shown.add(kindOf(stack))
    this.#display.warn(withNames(isNew ? `${message}\n${stack}` : message))
  }

  #fail(error: unknown): void {
    this.#failure ??= { error }
    this.#stop()
  }

  /** Shows the latest progress, and passes it to the callback. Never rejects. */
  async #reportProgress(isLast: boolean): Promise<void> {
    const now = this.#statistics(isLast)
    if (now === null) return
    this.#display.progress(now, this.#latest!.totalLeft)
    if (this.#isStopping) return
    try {
      if ((await this.#begun!.curriculum.around(() => this.#options.callback?.(now))) === false) this.#stop()
    } catch (error) {
      this.#fail(error)
    }
  }

  /**
   * The statistics for the callback, or null if there is nothing new. After `setAttr` or `envMethod` has changed the environment, the
   * result is also null until an episode of the changed environment has ended.
   */
  #statistics(isLast: boolean): Statistics | null {
    if (this.#latest === undefined || this.#begun === undefined || this.#latest.steps === this.#reportedSteps) return null
    const { ready, atMs, curriculum } = this.#begun
    const { steps, swarm, updates, episodes, peers, attributeCalls } = this.#latest
    const isStale = this.#withEpisodes !== undefined && (this.#latest.returnMean === null || attributeCalls < curriculum.changedAt)
    if (isStale && curriculum.changedAt > 0 && !isLast) return null
    if (!isStale && this.#latest.returnMean !== null) this.#withEpisodes = this.#latest
    const { returnMean, returnBound, successRate = null, info = {}, infoSums = {} } = this.#withEpisodes ?? this.#latest
    this.#reportedSteps = steps
    const { dataDir, dashboard, invitation } = ready
    const figures = { steps, swarmSteps: swarm?.steps ?? steps, updates, episodes, seconds: (performance.now() - atMs) / 1_000, peers }
    const hidden = {
      invitation: { value: invitation },
      setAttr: { value: (name: string, value: unknown) => curriculum.set(name, value) },
      envMethod: { value: (name: string, ...args: unknown[]) => curriculum.call(name, args) },
    }
    return Object.defineProperties(
      { ...figures, returnMean, ...(returnBound && { returnBound }), successRate, info, infoSums, ...this.#evaluated, dataDir, dashboard },
      hidden,
    ) as Statistics
  }
}
