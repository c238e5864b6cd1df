/**
 * A proxy for an environment module whose instances live in another thread (the owner, see protocol.ts). The proxy blocks on each call, so
 * that the rest of the code sees a synchronous environment.
 */

import { isDeepStrictEqual } from 'node:util'
import { threadId } from 'node:worker_threads'
import type { Ahead, Opponent } from '../../contract/types.ts'
import { isLeaving } from '../../host/life/threads.ts'
import type { Connection } from '../../host/threads/connection.ts'
import { HOST } from '../../host/threads/link.ts'
import { AHEAD, INSTANCE_KEY, type InstanceFacts } from '../../javascript/adapting/members.ts'
import { isMakingCopy } from '../../javascript/instance.ts'
import { portable } from '../attributes.ts'
import type { Exported } from '../register.ts'
import { ownerOf } from './connect.ts'
import type { ModuleFacts } from './protocol.ts'

/** Returns the proxy's exports. Blocks until the owner has loaded the module, and rethrows any error from loading. */
export function remoteModule(file: string): Omit<ModuleFacts, 'opponents'> {
  const { connection, exported, opponents, ...source } = ownerOf(file)
  const opponent =
    (name: string): Opponent =>
    (observation, mask, random) => {
      const id = connection.begin({ instance: HOST, method: 'opponent', args: [name, observation, mask, random.uint32()] })
      return connection.result(id, 'opponent') as ReturnType<Opponent>
    }
  let last: { readonly options: Exported; readonly facts: InstanceFacts } | undefined
  // Outside training, most instances are made only to read their spaces. If the spaces are known from an earlier instance, the owner does
  // not create the new instance until it is first used.
  const make = (options: Exported): unknown => {
    const instance = new RemoteInstance(connection, options)
    const facts = last !== undefined && (isMakingCopy() || isDeepStrictEqual(options, last.options)) ? last.facts : instance.created()
    if (typeof facts !== 'object') return facts
    last = { options, facts }
    return instance.asEnvironment(facts)
  }
  const played = opponents && Object.fromEntries(opponents.map((name) => [name, opponent(name)]))
  return { ...source, exported: { ...exported, make, opponents: played } }
}

let instances = HOST

class RemoteInstance {
  readonly #connection: Connection
  readonly #number = ++instances
  readonly #key = `${threadId}.${this.#number}`
  /** The options for the owner's `make` call, or null once that call has begun. */
  #unmade: Exported | null
  /** The id of the `make` call, from when the call begins until its result is taken. */
  #making: number | null = null
  /** The call that was started early through `Ahead`, and whose result has not been taken yet. */
  #begun: { readonly method: string; readonly id: number } | null = null

  constructor(connection: Connection, options: Exported) {
    this.#connection = connection
    this.#unmade = portable(options)
  }

  /**
   * Waits for the result of `make`, or returns undefined if that result was already taken. If `make` returned no object, the result is a
   * string that describes the value, or undefined.
   */
  created(): InstanceFacts | string | undefined {
    this.#beginMake()
    const id = this.#making
    this.#making = null
    return id === null ? undefined : (this.#connection.result(id, 'make') as InstanceFacts | string)
  }

  asEnvironment({ members, methods }: InstanceFacts): object {
    const ahead: Ahead<unknown> = {
      create: () => this.#beginMake(),
      created: () => void this.created(),
      reset: (options) => this.#begin('reset', [options]),
      step: (action) => this.#begin('step', [action]),
      close: () => void (this.#unmade === null && this.#begin('close', [])),
      send: () => this.#connection.flush(),
      haveSettled: () => this.#connection.isDone,
    }
    const call = (method: string, args: readonly unknown[]): unknown => {
      const id = this.#take(method, args)
      this.created()
      return this.#connection.result(id, method)
    }
    const calls = methods.map((method) => [method, (...args: unknown[]) => call(method, args)])
    return { ...members, ...Object.fromEntries(calls), close: () => this.#close(), [AHEAD]: ahead, [INSTANCE_KEY]: this.#key }
  }

  #beginMake(): void {
    if (this.#unmade !== null)
      this.#making = this.#connection.begin({ instance: this.#number, method: 'make', args: [this.#unmade, this.#key] })
    this.#unmade = null
  }

  #begin(method: string, args: readonly unknown[]): void {
    this.#beginMake()
    this.#begun = { method, id: this.#connection.begin({ instance: this.#number, method, args }) }
  }

  /** Returns the id of the call of `method`. Starts that call now, unless it was already started through `Ahead`. */
  #take(method: string, args: readonly unknown[]): number {
    if (this.#begun?.method !== method) this.#begin(method, args)
    const { id } = this.#begun!
    this.#begun = null
    return id
  }

  /**
   * Closes the instance. If this thread is exiting, it does not wait for the answer, because the owner may be waiting for this thread to
   * exit. The owner then waits for the instance's `close` itself.
   */
  #close(): void {
    if (this.#unmade !== null) return
    const id = this.#take('close', [])
    if (isLeaving()) this.#connection.flush()
    else this.#connection.result(id, 'close')
  }
}
