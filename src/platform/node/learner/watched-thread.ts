/**
 * One learner thread, as ThreadLearner starts and replaces it: the worker, its port and mailbox, and a hang watchdog. The thread is lost if
 * it crashes or exits by itself, and is hung if one environment step lasts `hangMs`. The owner is notified once, and never after `leave`.
 */

import { MessageChannel, type MessagePort, type Worker } from 'node:worker_threads'
import { endThread } from '../../../envs/host/life/threads.ts'
import { startWorker } from '../../../envs/host/threads/start-worker.ts'
import { knownDescriptions } from '../../../envs/python/tasks/description.ts'
import type { Progress } from '../../../ports/learner.ts'
import type { LearnerSettings } from '../../../ports/learner-settings.ts'
import type { GrapevineError } from '../../../util/errors.ts'
import { asError } from '../../../util/errors.ts'
import { drain, sharedWords } from '../../../util/threads/shared.ts'
import { crashed, restoredError } from '../../../util/threads/thread-errors.ts'
import { LEARNER_WATCH_MS } from '../limits.ts'
import type { ShardData } from '../shards/protocol.ts'
import { watch } from '../threads/called-thread.ts'
import { shareKernelRanking } from '../threads/kernel-ranking.ts'
import {
  type LearnerMessage,
  type LearnerReply,
  type LearnerThreadData,
  MAILBOX_WORDS,
  MAY_COMPILE,
  MESSAGES,
  STEPPING,
} from './learner-protocol.ts'

type Ready = Extract<LearnerReply, { kind: 'ready' }>
type Failed = Extract<LearnerReply, { kind: 'failed' }>

/** The owner's callbacks for the thread's replies, its loss, and a hang. */
export interface ThreadOwner {
  receive(reply: Exclude<LearnerReply, Ready | Failed>): void
  lost(error: GrapevineError): void
  hung(): void
  /** The word of `Waiting.worked`. */
  readonly worked: Int32Array
}

/** A started thread that loads the learner's code and then waits for its settings. */
export interface RaisedThread {
  readonly worker: Worker
  readonly port: MessagePort
  /** A shared array of MAILBOX_WORDS entries (see learner-protocol.ts). */
  readonly mailbox: Int32Array
  /** Resolves when the thread has exited, with the error that crashed it, or null. */
  readonly exited: Promise<Error | null>
}

const ahead: RaisedThread[] = []

/**
 * Starts the threads for the next `count` calls of `raiseLearnerThread` now, so that they can load early. Until those calls, the threads do
 * not keep the process alive.
 */
export function raiseAhead(count = 1): void {
  while (ahead.length < count) {
    ahead.push(startThread())
    ahead.at(-1)!.worker.unref()
  }
}

/** Ends the threads that `raiseAhead` started and that no learner took. Resolves when they have exited. */
export async function endAhead(): Promise<void> {
  await Promise.all(ahead.splice(0).map(({ worker }) => worker.terminate()))
}

/**
 * Allows threads to compile and benchmark their kernels. The default is the threads that `raiseAhead` started. Call this only after libp2p
 * is loaded (see MAY_COMPILE).
 */
export function allowKernels(threads: readonly RaisedThread[] = ahead): void {
  for (const { mailbox } of threads) {
    Atomics.store(mailbox, MAY_COMPILE, 1)
    Atomics.notify(mailbox, MAY_COMPILE)
  }
}

/**
 * Starts a learner thread, or takes a thread that `raiseAhead` started. Calling this before the settings are known lets a third of the
 * learner's start-up overlap with other work. A caller that does not use the thread must terminate its worker.
 */
export function raiseLearnerThread(): RaisedThread {
  const thread = ahead.shift() ?? startThread()
  thread.worker.ref()
  allowKernels([thread])
  return thread
}

function startThread(): RaisedThread {
  const channel = new MessageChannel()
  const mailbox = sharedWords(MAILBOX_WORDS)
  const data: LearnerThreadData = { port: channel.port2, mailbox }
  shareKernelRanking()
  const worker = startWorker('learner-worker', { workerData: data, transferList: [channel.port2], name: 'learner' })
  let crash: Error | null = null
  worker.on('error', (error) => {
    crash = asError(error)
  })
  const exited = new Promise<Error | null>((resolve) => worker.once('exit', () => resolve(crash)))
  return { worker, port: channel.port1, mailbox, exited }
}

export class WatchedThread {
  /**
   * Resolves when the learner is built and paused, and rejects if the thread is lost before that. A hang does not reject it; the owner
   * handles hangs.
   */
  readonly ready: Promise<Ready>
  readonly #thread: RaisedThread
  readonly #owner: ThreadOwner
  readonly #watch: NodeJS.Timeout
  readonly #take: (reply: LearnerReply) => void
  #over = false

  constructor(
    thread: RaisedThread,
    settings: LearnerSettings,
    before: NonNullable<Progress['actors']>,
    hangMs: number,
    owner: ThreadOwner,
    shard?: ShardData,
  ) {
    this.#thread = thread
    this.#owner = owner
    const ready = Promise.withResolvers<Ready>()
    this.ready = ready.promise
    // Avoids an unhandled rejection. The owner learns of a loss through `lost` anyway.
    this.ready.catch(() => undefined)
    const lose = (error: GrapevineError) => {
      ready.reject(error)
      if (this.#over) return
      this.#over = true
      clearInterval(this.#watch)
      owner.lost(error)
    }
    this.#take = (reply) => {
      if (this.#over) return
      if (reply.kind === 'ready') ready.resolve(reply)
      else if (reply.kind === 'failed') lose(restoredError(reply.error))
      else owner.receive(reply)
    }
    thread.port.on('message', this.#take)
    thread.exited.then((crash) => {
      // The exit event can arrive before the thread's last messages, so read those from the port first.
      this.catchUp()
      lose(crashed(crash?.message ?? 'it ended by itself'))
    })
    this.#watch = this.#watchSteps(hangMs)
    this.post({ kind: 'build', settings, before, worked: owner.worked, descriptions: knownDescriptions(), shard }, shard?.ports)
  }

  post(message: LearnerMessage, handedOver: readonly MessagePort[] = []): void {
    this.#thread.port.postMessage(message, [...handedOver])
    this.#wake()
  }

  read(entry: number): number {
    return Atomics.load(this.#thread.mailbox, entry)
  }

  /** Sets an entry of the mailbox, and wakes the thread. */
  signal(entry: number, value: number): void {
    Atomics.store(this.#thread.mailbox, entry, value)
    this.#wake()
  }

  #wake(): void {
    Atomics.add(this.#thread.mailbox, MESSAGES, 1)
    Atomics.notify(this.#thread.mailbox, MESSAGES)
  }

  /** Synchronously handles all messages that the thread has sent so far. */
  catchUp(): void {
    drain(this.#thread.port, this.#take)
  }

  /** Terminates a hung thread at once, because it cannot close its environments anyway. */
  abandon(): void {
    void this.#thread.worker.terminate()
  }

  /**
   * Stops notifying the owner, and waits for the thread to exit. The thread is terminated after `graceMs` unless it has environments to
   * close.
   */
  async leave(graceMs: number): Promise<void> {
    this.#over = true
    clearInterval(this.#watch)
    await endThread(this.#thread.worker, graceMs)
    await this.#thread.exited
    this.#thread.port.close()
  }

  #watchSteps(hangMs: number): NodeJS.Timeout {
    const progress = () => {
      const count = this.read(STEPPING)
      return (count & 1) === 1 ? count : null
    }
    return watch({ progress, limitMs: hangMs, pollMs: Math.min(LEARNER_WATCH_MS, hangMs / 4) }, () => {
      clearInterval(this.#watch)
      if (!this.#over) this.#owner.hung()
    }).unref()
  }
}
