/**
 * Remote calls between the launcher and its agent. The launcher starts peers on other machines (hosts), and the agent is the helper program
 * that it runs on each host. The calls travel over ssh's stdin and stdout, as one JSON object per line. Other lines are skipped, because a
 * login script may print at any time. After `end`, all pending and future calls reject with the reason given to `end`.
 */
import { once } from 'node:events'
import type { Writable } from 'node:stream'
import { GrapevineError, messageOf } from '../util/errors.ts'
import { parsedJson } from '../util/json.ts'

/** The type of a function that calls the methods of `Served` from the other end. */
export type Calls<Served> = <Name extends keyof Served & string>(
  name: Name,
  ...args: Served[Name] extends (...args: infer Args) => unknown ? Args : never
) => Promise<Served[Name] extends (...args: never) => infer Result ? Awaited<Result> : never>

interface Message {
  readonly id?: number
  readonly call?: string
  readonly args?: readonly unknown[]
  readonly result?: unknown
  readonly failure?: string
}

export class Channel {
  readonly #output: Writable
  readonly #served: object
  readonly #open = new Map<number, PromiseWithResolvers<unknown>>()
  readonly #ended = new AbortController()
  #next = 0

  /** `served` is the object whose methods the other end may call. */
  constructor(output: Writable, served: object) {
    this.#output = output
    this.#served = served
  }

  /** Calls a method at the other end. If that method throws, rejects with `host_failed` and its message. */
  async call(call: string, ...args: readonly unknown[]): Promise<unknown> {
    this.#ended.signal.throwIfAborted()
    const [id, answer] = [this.#next++, Promise.withResolvers<unknown>()]
    this.#open.set(id, answer)
    this.#send({ id, call, args })
    return answer.promise
  }

  /** Sends a call without waiting for an answer. */
  tell(call: string, ...args: readonly unknown[]): void {
    this.#send({ call, args })
  }

  /** Resolves when the output can take more data, or when the channel has ended. */
  async drained(): Promise<void> {
    if (this.#output.writableNeedDrain) await once(this.#output, 'drain', { signal: this.#ended.signal }).catch(() => undefined)
  }

  take(line: string): void {
    const { id, call, args = [], result, failure }: Message = Object(parsedJson(line))
    if (call !== undefined) {
      void this.#answer(call, args).then((answer) => id === undefined || this.#send({ id, ...answer }))
      return
    }
    const answer = this.#open.get(id ?? -1)
    this.#open.delete(id ?? -1)
    if (failure === undefined) answer?.resolve(result)
    else answer?.reject(hostFailure(failure))
  }

  end(reason: Error): void {
    this.#ended.abort(reason)
    for (const { reject } of this.#open.values()) reject(reason)
    this.#open.clear()
  }

  async #answer(call: string, args: readonly unknown[]): Promise<Message> {
    try {
      return { result: await Reflect.apply(Reflect.get(this.#served, call), this.#served, args) }
    } catch (error) {
      return { failure: messageOf(error) }
    }
  }

  #send(message: Message): void {
    // JSON allows these two separators in a string, but Node's readline ends a line at them.
    const line = JSON.stringify(message).replaceAll('\u2028', '\\u2028').replaceAll('\u2029', '\\u2029')
    if (!this.#ended.signal.aborted) this.#output.write(`${line}\n`)
  }
}

/** Creates a `host_failed` error. `cause` is printed after the host's name on one line, and should end with the fix. */
export function hostFailure(cause: string): GrapevineError {
  return new GrapevineError('host_failed', 'network', cause)
}
