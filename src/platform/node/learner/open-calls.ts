/**
 * Calls to the thread of a learner that it has not answered yet. They are posted in the order in which they were made. While no thread is ready
 * they wait; a thread that replaces another gets what that one did not answer.
 */
import type { GrapevineError } from '../../../util/errors.ts'
import type { AnswerOf, ArgumentsOf, LearnerMessage, ThreadCall, ThreadCallName } from './learner-protocol.ts'

interface OpenCall {
  readonly call: ThreadCall
  readonly resolve: (value: unknown) => void
  readonly reject: (error: unknown) => void
}

export class OpenCalls {
  readonly #open = new Map<number, OpenCall>()
  /** To the thread that is ready; null where there is none. */
  #post: ((message: LearnerMessage) => void) | null = null
  #nextId = 0
  /** Why no call is taken any more; null while they are. */
  #over: GrapevineError | null = null

  /** Rejects with what the thread refused it for, with what ended all, or with the reason of `signal`. */
  make<Name extends ThreadCallName>(name: Name, args: ArgumentsOf<Name>, signal?: AbortSignal): Promise<AnswerOf<Name>> {
    if (this.#over !== null) return Promise.reject(this.#over)
    if (signal?.aborted) return Promise.reject(signal.reason)
    const { promise, resolve, reject } = Promise.withResolvers<unknown>()
    const id = this.#nextId++
    const call = { name, args } as ThreadCall
    this.#open.set(id, { call, resolve, reject })
    this.#post?.({ kind: 'call', id, call })
    if (signal === undefined) return promise as Promise<AnswerOf<Name>>
    const abort = () => this.refused(id, signal.reason)
    signal.addEventListener('abort', abort, { once: true })
    return promise.finally(() => signal.removeEventListener('abort', abort)) as Promise<AnswerOf<Name>>
  }

  answered(id: number, value: unknown): void {
    this.#open.get(id)?.resolve(value)
    this.#open.delete(id)
  }

  refused(id: number, error: unknown): void {
    this.#open.get(id)?.reject(error)
    this.#open.delete(id)
  }

  /** The thread is gone: what it did not answer waits for another one. */
  hold(): void {
    this.#post = null
  }

  /** A thread is ready: `first`, whose answers nobody waits for, brings it to where the one before was. */
  goOn(post: (message: LearnerMessage) => void, first: readonly ThreadCall[]): void {
    this.#post = post
    for (const call of first) post({ kind: 'call', id: this.#nextId++, call })
    for (const [id, { call }] of this.#open) post({ kind: 'call', id, call })
  }

  /** Rejects what waits and every later call; the first error counts for the latter. */
  end(error: GrapevineError): void {
    this.#over ??= error
    for (const { reject } of this.#open.values()) reject(error)
    this.#open.clear()
  }
}
