/**
 * The calls that the learner thread has not answered yet. They are posted in order, and are queued while no thread is ready. A replacement
 * thread receives the calls that its predecessor did not answer.
 */

import { arrayMaths } from '../../../engines/wasm/kernels/arrays.ts'
import type { GrapevineError } from '../../../util/errors.ts'
import type { AnswerOf, ArgumentsOf, LearnerMessage, ThreadCall, ThreadCallName } from './learner-protocol.ts'

interface OpenCall {
  readonly call: ThreadCall
  readonly resolve: (value: unknown) => void
  readonly reject: (error: unknown) => void
}

export class OpenCalls {
  readonly #open = new Map<number, OpenCall>()
  /** Posts to the current thread. Null while no thread is ready. */
  #post: ((message: LearnerMessage) => void) | null = null
  #nextId = 0
  /** The sum of the averaging steps that were gathered instead of being posted, or null if there are none. */
  #gathered: Float32Array | null = null
  /** The reason why no more calls are accepted, or null while they are. */
  over: GrapevineError | null = null

  /** Makes a call. Rejects with the thread's error for this call, with the error passed to `end`, or with the reason of `signal`. */
  make<Name extends ThreadCallName>(name: Name, args: ArgumentsOf<Name>, signal?: AbortSignal): Promise<AnswerOf<Name>> {
    if (this.over !== null) return Promise.reject(this.over)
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

  /** The `mix` calls (averaging steps) that the thread has not answered yet, oldest first, and then the gathered ones. */
  mixes(): { readonly id: number; readonly delta: Float32Array }[] {
    const posted = [...this.#open].flatMap(([id, { call }]) => (call.name === 'mix' ? [{ id, delta: call.args[0] }] : []))
    return this.#gathered === null ? posted : [...posted, { id: Number.POSITIVE_INFINITY, delta: this.#gathered }]
  }

  get hasGathered(): boolean {
    return this.#gathered !== null
  }

  /** Adds an averaging step to the gathered ones, which take the memory of one however many they are. */
  gather(delta: Float32Array): void {
    this.#gathered ??= new Float32Array(delta.length)
    arrayMaths().axpy(this.#gathered, 1, delta)
  }

  /** Posts the gathered averaging steps as one `mix` call. Resolves when the thread has applied it, or at once if there are none. */
  async postGathered(): Promise<void> {
    const delta = this.#gathered
    this.#gathered = null
    if (delta !== null) await this.make('mix', [delta])
  }

  answered(id: number, value: unknown): void {
    this.#open.get(id)?.resolve(value)
    this.#open.delete(id)
  }

  refused(id: number, error: unknown): void {
    this.#open.get(id)?.reject(error)
    this.#open.delete(id)
  }

  /** Stops posting because the thread is gone. Unanswered calls wait for the next thread. */
  hold(): void {
    this.#post = null
  }

  /**
   * Resumes posting to a new thread. The calls in `first` restore the previous thread's state; they go out first and their answers are
   * ignored.
   */
  resume(post: (message: LearnerMessage) => void, first: readonly ThreadCall[]): void {
    this.#post = post
    for (const call of first) post({ kind: 'call', id: this.#nextId++, call })
    for (const [id, { call }] of this.#open) post({ kind: 'call', id, call })
  }

  /** Rejects all pending and future calls. Future calls get the error of the first `end`. */
  end(error: GrapevineError): void {
    this.over ??= error
    for (const { reject } of this.#open.values()) reject(error)
    this.#open.clear()
  }
}
