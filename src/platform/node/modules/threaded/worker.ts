/**
 * The owning thread's handle on one environment thread. While the owner waits, this forwards the instances' faults and printed output, and
 * reports their calls to the hang watchdog. So a hung worker looks like a hung instance in the owner's thread, and a worker that exits
 * looks like an instance that threw.
 */

import { MessageChannel, type MessagePort, receiveMessageOnPort, type Worker } from 'node:worker_threads'
import { beforeCall } from '../../../../envs/python/life/instances.ts'
import { awaitThreads, isLeaving } from '../../../../envs/python/life/threads.ts'
import { LEAVE_WATCH_MS } from '../../../../envs/python/limits.ts'
import type { FaultTeller } from '../../../../envs/types.ts'
import { flag } from '../../../../util/advice.ts'
import { GrapevineError } from '../../../../util/errors.ts'
import { showPrinted } from '../../../../util/prints.ts'
import { startWorker } from '../../entries/start-worker.ts'
import { restoredError } from '../../threads/thread-errors.ts'
import {
  ANSWERED,
  ASKED,
  CALLS,
  ENDED,
  LIFE,
  type Notice,
  type Request,
  STARTING,
  STEPS,
  sharedWords,
  WORDS,
  type WorkerData,
  type WorkerJob,
} from './protocol.ts'

/** The time that a worker has to start, in milliseconds. It normally takes 0.2 s, but far longer if dozens start at once on busy cores. */
const START_TIMEOUT_MS = 120_000

export type Outcome = { readonly value: unknown } | { readonly error: Error }

export class EnvironmentWorker {
  readonly #words = sharedWords(WORDS)
  readonly #file: string
  readonly #faults: FaultTeller | undefined
  readonly #thread: Worker
  readonly #port: MessagePort
  #calls = 0
  #steps = 0
  /** The time of the last request, or when the worker was last seen to begin a call. */
  #movedAtMs = 0
  #outcome: Outcome | null = null

  /** Starts the thread, which creates the instances as its first request. */
  constructor(job: WorkerJob, pulse: Int32Array, faults?: FaultTeller) {
    const { port1, port2 } = new MessageChannel()
    const data: WorkerData = { ...job, words: this.#words, pulse, port: port2 }
    this.#file = job.module.file
    this.#faults = faults
    this.#port = port1
    this.#words[ASKED] = 1
    this.#thread = startWorker('environment-worker', { workerData: data, transferList: [port2], name: 'environments' })
    // An exit is read from shared memory, because the owner's event loop seldom runs. Without a listener, an error would end the owner.
    this.#thread.on('error', () => undefined)
    // The thread and the port must not keep a process alive that forgot to close its environments.
    this.#thread.unref()
    port1.unref()
  }

  /** Asks all workers to close their instances, blocks until they have, and terminates their threads. */
  static closeAll(workers: readonly EnvironmentWorker[]): void {
    for (const worker of workers) worker.ask({ kind: 'close' })
    const listen = () => {
      for (const worker of workers) worker.#listen()
    }
    const threads = workers.map((worker) => worker.#thread)
    awaitThreads(listen, threads)
    listen()
    for (const thread of threads) void thread.terminate()
  }

  /** Sends a request without waiting for the answer. Without an argument, the request is a step. */
  ask(request?: Request): void {
    if (request !== undefined) this.#port.postMessage(request)
    this.#movedAtMs = performance.now()
    Atomics.add(this.#words, ASKED, 1)
    Atomics.notify(this.#words, ASKED)
  }

  /** Whether `outcome` would return at once. */
  get isDone(): boolean {
    return Atomics.load(this.#words, ANSWERED) === Atomics.load(this.#words, ASKED) || Atomics.load(this.#words, LIFE) === ENDED
  }

  /**
   * Forwards the worker's messages and progress since the last call. Returns the milliseconds that the worker has spent in its current
   * environment call.
   */
  look(): number {
    this.#listen()
    const calls = Atomics.load(this.#words, CALLS)
    if (calls !== this.#calls) this.#movedAtMs = performance.now()
    if (calls !== this.#calls || isLeaving()) beforeCall()
    this.#calls = calls
    for (const steps = Atomics.load(this.#words, STEPS); this.#steps !== steps; this.#steps = (this.#steps + 1) | 0)
      this.#faults?.stepped?.()
    return performance.now() - this.#movedAtMs
  }

  /** Blocks until the last request is done, and returns its result or error. */
  outcome(): Outcome {
    const words = this.#words
    for (let waitedMs = 0; ; waitedMs += LEAVE_WATCH_MS) {
      const [answered, life] = [Atomics.load(words, ANSWERED), Atomics.load(words, LIFE)]
      this.look()
      if (answered === Atomics.load(words, ASKED)) return this.#taken() ?? DONE
      if (life === ENDED) return this.#taken() ?? this.#lost('ended its thread; leave out process.exit()')
      if (life === STARTING && waitedMs >= START_TIMEOUT_MS)
        return this.#lost(`got no thread within ${START_TIMEOUT_MS / 1_000} s; free some memory, or use fewer with ${flag('cores')}`)
      Atomics.wait(words, ANSWERED, answered, LEAVE_WATCH_MS)
    }
  }

  #listen(): void {
    for (let packet = receiveMessageOnPort(this.#port); packet !== undefined; packet = receiveMessageOnPort(this.#port)) {
      const notice = packet.message as Notice
      if (notice.kind === 'printed') showPrinted(notice.text)
      else if (notice.kind === 'fault') this.#faults?.tell(notice.message)
      else if (notice.kind === 'answer') this.#outcome = { value: notice.value }
      else this.#outcome = { error: notice.error.code === null ? new Error(notice.error.message) : restoredError(notice.error) }
    }
  }

  #taken(): Outcome | null {
    const outcome = this.#outcome
    this.#outcome = null
    return outcome
  }

  #lost(how: string): Outcome {
    return { error: new GrapevineError('environment_failed', 'local', `The module ${this.#file} ${how}.`, { file: this.#file }) }
  }
}

const DONE: Outcome = { value: undefined }
