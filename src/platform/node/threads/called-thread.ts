/**
 * A thread whose entry calls `serveCalls`, and typed calls to its functions. Every call settles: with the result, with the GrapevineError
 * that the function threw, or with the owner's error for a `ThreadFailure`. Only pending calls keep the process alive.
 *
 *   const thread = new CalledThread<ComputeCalls>('compute-worker', { name: 'helper' }, toError)
 *   const digest = await thread.call('digest', [values])
 *   await thread.end()
 */
import type { Worker } from 'node:worker_threads'
import { endThread } from '../../../envs/host/life/threads.ts'
import { type Starting, startWorker } from '../../../envs/host/threads/start-worker.ts'
import { messageOf } from '../../../util/errors.ts'
import { restoredError } from '../../../util/threads/thread-errors.ts'
import type { CallMessage, Calls, ReplyMessage, ResultOf } from './serve-calls.ts'

/**
 * Why a call failed. `threw`: an error without a code, inside or outside the call. `exited`: the thread exited by itself. `stalled`: see
 * `Deadline`. `ended`: the owner ended the thread.
 */
export type ThreadFailure = { readonly kind: 'threw'; readonly message: string } | { readonly kind: 'exited' | 'stalled' | 'ended' }

/**
 * A watchdog for a call. The call fails once `progress`, read from shared memory every `pollMs`, has stayed the same for `limitMs`. The
 * thread keeps running until its owner ends it.
 */
interface Deadline {
  /** Returns null while the deadline should not apply. */
  readonly progress: () => number | string | null
  readonly limitMs: number
  readonly pollMs: number
}

export interface CallOptions {
  /** Buffers of the arguments that move to the thread instead of being copied. */
  readonly transfer?: readonly ArrayBuffer[]
  readonly deadline?: Deadline
}

export class CalledThread<Api extends Calls> {
  readonly #worker: Worker
  readonly #toError: (failure: ThreadFailure) => Error
  readonly #open = new Map<number, PromiseWithResolvers<unknown>>()
  #nextId = 0
  #over: ThreadFailure | null = null

  constructor(entry: string, options: Starting, toError: (failure: ThreadFailure) => Error) {
    this.#toError = toError
    this.#worker = startWorker(entry, options)
    this.#worker.on('message', (reply: ReplyMessage) => this.#settle(reply))
    this.#worker.on('error', (error: unknown) => this.#fail({ kind: 'threw', message: messageOf(error) }))
    this.#worker.once('exit', () => this.#fail({ kind: 'exited' }))
    this.#worker.unref()
  }

  /** Whether the thread accepts no more calls. */
  get isOver(): boolean {
    return this.#over !== null
  }

  async call<Name extends keyof Api & string>(
    name: Name,
    args: Parameters<Api[Name]>,
    { transfer, deadline }: CallOptions = {},
  ): Promise<ResultOf<Api, Name>> {
    if (this.#over !== null) throw this.#toError(this.#over)
    const id = this.#nextId++
    this.#worker.postMessage({ id, name, args } satisfies CallMessage, transfer)
    const answer = Promise.withResolvers<unknown>()
    this.#open.set(id, answer)
    this.#worker.ref()
    const timer = deadline === undefined ? undefined : watch(deadline, () => this.#fail({ kind: 'stalled' }))
    try {
      return (await answer.promise) as ResultOf<Api, Name>
    } finally {
      clearInterval(timer)
    }
  }

  /** Fails the open calls, lets the thread close its environment instances, and terminates it after `graceMs`. Resolves when it is gone. */
  async end(graceMs = 0): Promise<void> {
    this.#fail({ kind: 'ended' })
    this.#worker.postMessage(null satisfies CallMessage)
    await endThread(this.#worker, graceMs)
  }

  /**
   * Like `end`, but does not wait for environment instances to close. Use this for a thread that has already closed its instances, or never
   * will.
   */
  async terminate(): Promise<void> {
    this.#fail({ kind: 'ended' })
    await this.#worker.terminate()
  }

  #settle(reply: ReplyMessage): void {
    const answer = this.#open.get(reply.id)
    if (answer === undefined) return
    this.#open.delete(reply.id)
    if (this.#open.size === 0) this.#worker.unref()
    if ('result' in reply) answer.resolve(reply.result)
    else if (reply.error.code !== null) answer.reject(restoredError(reply.error))
    else answer.reject(this.#toError({ kind: 'threw', message: reply.error.message }))
  }

  #fail(failure: ThreadFailure): void {
    this.#over ??= failure
    for (const { reject } of this.#open.values()) reject(this.#toError(failure))
    this.#open.clear()
  }
}

/**
 * Starts the watchdog of a `Deadline`. It calls `stalled` at every poll after the limit has passed, until the returned timer is cleared.
 */
export function watch({ progress, limitMs, pollMs }: Deadline, stalled: () => void): NodeJS.Timeout {
  let seen: ReturnType<Deadline['progress']> = null
  let stillMs = 0
  return setInterval(() => {
    const now = progress()
    stillMs = now !== null && now === seen ? stillMs + pollMs : 0
    seen = now
    if (stillMs >= limitMs) stalled()
  }, pollMs)
}
