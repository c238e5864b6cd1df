/**
 * The channels to worker threads, each of which imports an environment module and serves its share of the instances. Steps, faults and
 * saved states equal those of the inline channel bit for bit, unless instances share state through the module. A thread that ends or hangs
 * is reported as a fault, and the next reset starts another.
 */

import type { OwnModule } from '../../../ports/learner-settings.ts'
import { flag } from '../../../util/advice.ts'
import { GrapevineError, messageOf } from '../../../util/errors.ts'
import { sharedWords } from '../../../util/threads/shared.ts'
import { besideOthers, hasIndex, withIndex } from '../../contract/options/indexed.ts'
import type { Options } from '../../contract/options/options.ts'
import { created } from '../fault-texts.ts'
import { beforeCall, keepOpen } from '../life/instances.ts'
import { LEAVE_WATCH_MS, STEP_TIMEOUT_MS } from '../life/limits.ts'
import { awaitThreads, claimIndex, dropThread, releaseIndex } from '../life/threads.ts'
import { type Channel, type Channels, type Fault, type Requests, type Server, shareBounds } from '../protocol.ts'
import type { ThreadedJob } from '../spec.ts'
import { Connection, startLinked } from './connection.ts'
import { CALLS, HOST, STEPS } from './link.ts'

/** The time that a thread has to start, in milliseconds. It normally takes 0.2 s, but far longer if dozens start at once on busy cores. */
const START_TIMEOUT_MS = 120_000

/** A longer time between two looks at a thread counts only as this many milliseconds, because the process may have been suspended. */
const LONGEST_LOOK_MS = 1_000

export interface WorkerJob {
  readonly module: OwnModule
  readonly masked: boolean
  /** The options of each instance, with the placeholder `{index}` replaced by the instance's number. */
  readonly options: readonly Options[]
  /** A shared counter that all threads of one vector increment when they answer. */
  readonly pulse: Int32Array
}

/** A thread's answer to the opening call, once it has created its instances. The rows are in shared memory. */
export type Opened = Pick<Server, 'offer' | 'rows'>

/** Blocks until all instances are created. If one fails, closes the others and throws the error that a single thread would throw. */
export function threadChannels(module: OwnModule, job: ThreadedJob): Channels {
  const { id, count, options, masked, workers } = job
  const pulse = sharedWords(1)
  const indices: number[] = []
  const all: ThreadChannel[] = []
  const close = keepOpen(() => {
    const running = all.flatMap((channel) => channel.leave() ?? [])
    const listen = () => {
      for (const channel of all) channel.listen()
    }
    awaitThreads(listen, running)
    listen()
    for (const thread of running) void thread.terminate()
    for (const index of indices) releaseIndex(index)
  })
  try {
    // The numbers are reserved here, so that an instance's number does not depend on which thread starts first.
    while (hasIndex(options) && indices.length < count) indices.push(claimIndex())
    const each = Array.from({ length: count }, (_, i) => withIndex(options, indices[i] ?? 0))
    const bounds = shareBounds(count, workers)
    for (let i = 0; i < workers; i++)
      all.push(new ThreadChannel({ module, masked, options: each.slice(bounds[i], bounds[i + 1]), pulse }, job))
    const opened: Opened[] = []
    const errors: unknown[] = []
    for (const channel of all)
      try {
        opened.push(channel.opened())
      } catch (error) {
        errors.push(error)
      }
    if (errors.length === 0) return { offer: opened[0]!.offer, all, overlap: true, wait: (isOver) => wait(pulse, isOver), close }
    const [error] = errors
    throw opened.length === 0 || error instanceof GrapevineError
      ? error
      : besideOthers(id, `threw "${messageOf(error)}"`, hasIndex(options))
  } catch (error) {
    close()
    throw error
  }
}

function wait(pulse: Int32Array, isOver: () => boolean): void {
  for (let seen = Atomics.load(pulse, 0); !isOver(); seen = Atomics.load(pulse, 0)) {
    // The channels have their own deadline, so this thread's watchdog is told that it is well.
    beforeCall()
    Atomics.wait(pulse, 0, seen, LEAVE_WATCH_MS)
  }
}

class ThreadChannel implements Channel {
  rows!: Opened['rows']
  readonly #work: WorkerJob
  readonly #job: ThreadedJob
  #link!: ReturnType<typeof startLinked>
  #connection!: Connection
  #isLost = false
  #method: keyof Requests | 'open' = 'open'
  /** The thread's counters at the last look, and for how long it has begun no call of an instance. */
  #seen = { calls: 0, steps: 0, atMs: 0, silentMs: 0 }

  constructor(work: WorkerJob, job: ThreadedJob) {
    this.#work = work
    this.#job = job
    this.#start()
  }

  /** Waits until the thread has created its instances. */
  opened(): Opened {
    wait(this.#work.pulse, () => this.isAnswered())
    const opened = this.answer() as Opened
    this.rows = opened.rows
    return opened
  }

  send(method: keyof Requests, argument?: unknown): void {
    if (this.#isLost) {
      this.#start()
      created(this.#job.id, () => this.opened())
    }
    this.#method = method
    this.#seen.silentMs = 0
    this.#seen.atMs = performance.now()
    this.#connection.begin(method === 'step' ? undefined : { instance: HOST, method, args: [argument] })
    this.#connection.flush()
  }

  isAnswered(): boolean {
    if (this.#connection.isDone) return true
    this.listen()
    return this.#seen.silentMs >= this.#limitMs
  }

  answer(): unknown {
    const connection = this.#connection
    this.listen()
    if (connection.isDone && !connection.isCutOff) return connection.result()
    const lost = this.#lose()
    if (this.#method === 'step' || this.#method === 'reset') return [{ ...lost, call: this.#method } satisfies Fault]
    const message = `A thread of ${this.#job.id} ${lost.reason}. ${lost.advice ?? ''}`.trimEnd()
    throw new GrapevineError('environment_failed', 'local', message, { lastFault: `its thread ${lost.reason}` })
  }

  /** Shows what the thread has printed, and passes its progress on. */
  listen(): void {
    const [seen, { words }, nowMs] = [this.#seen, this.#link, performance.now()]
    const calls = Atomics.load(words, CALLS)
    this.#connection.listen()
    seen.silentMs = calls === seen.calls ? seen.silentMs + Math.min(nowMs - seen.atMs, LONGEST_LOOK_MS) : 0
    seen.calls = calls
    seen.atMs = nowMs
    for (const steps = Atomics.load(words, STEPS); seen.steps !== steps; seen.steps = (seen.steps + 1) | 0) this.#job.stepped?.()
  }

  /** Asks the thread to close its instances and exit. Returns it, unless it is lost. */
  leave() {
    if (this.#isLost) return null
    this.#connection.begin({ instance: HOST, method: 'close', args: [] })
    this.#connection.flush()
    return this.#link.thread
  }

  get #limitMs(): number {
    return this.#method === 'open' ? START_TIMEOUT_MS : (this.#job.hangMs ?? STEP_TIMEOUT_MS)
  }

  #start(): void {
    this.#link = startLinked('environment-worker', this.#work, { name: 'environments' })
    this.#connection = new Connection(this.#link)
    this.#seen = { calls: 0, steps: 0, atMs: performance.now(), silentMs: 0 }
    this.#method = 'open'
    this.#isLost = false
  }

  /** Ends a thread that has exited or hangs, and says what has happened to it. */
  #lose(): Omit<Fault, 'call'> {
    const { thread } = this.#link
    const lost = { row: 0, of: 'worker', worker: { kind: 'thread', id: thread.threadId } } as const
    const hangs = !this.#connection.isDone
    this.#isLost = true
    dropThread(thread)
    const advice = this.#method === 'open' && `Free some memory, or use fewer threads with ${flag('cores')}.`
    if (hangs) return { ...lost, reason: `gave no answer for ${this.#limitMs} ms`, silentMs: this.#limitMs, ...(advice && { advice }) }
    try {
      this.#connection.result()
    } catch (error) {
      // An instance that cannot be created ends its thread too.
      if (this.#method === 'open') throw error
      return { ...lost, reason: `threw "${messageOf(error)}" outside a call` }
    }
    return { ...lost, reason: 'was ended by the environment', advice: 'Leave out process.exit().' }
  }
}
