/** Stands in for a module whose instances live in an owner (protocol.ts), so that the rest of the code sees a synchronous environment. */
import { isDeepStrictEqual } from 'node:util'
import { isMakingCopy } from '../../../../envs/module/instance.ts'
import { AHEAD } from '../../../../envs/module/members.ts'
import type { Exported } from '../../../../envs/module/module.ts'
import { isLeaving } from '../../../../envs/python/life/threads.ts'
import type { Ahead, Opponent } from '../../../../envs/types.ts'
import { portable } from '../attributes.ts'
import { type Connection, connectionTo } from './connection.ts'
import { type InstanceFacts, MODULE, type ModuleFacts } from './protocol.ts'

/** Blocks until the owner has loaded the module, and throws what that threw. */
export function remoteModule(file: string): Pick<ModuleFacts, 'exported' | 'files' | 'version'> {
  const connection = connectionTo(file)
  const { exported, opponents, ...source } = connection.call(MODULE, 'describe') as ModuleFacts
  const opponent =
    (name: string): Opponent =>
    (observation, mask, random) =>
      connection.call(MODULE, 'opponent', name, observation, mask, random.uint32()) as ReturnType<Opponent>
  let last: { readonly options: Exported; readonly facts: InstanceFacts } | undefined
  // Most instances outside training are made only for their spaces. If those are known, an instance is not created before it is used.
  const make = (options: Exported): unknown => {
    const instance = new RemoteInstance(connection, options)
    const facts = last !== undefined && (isMakingCopy() || isDeepStrictEqual(options, last.options)) ? last.facts : instance.created()!
    if (typeof facts === 'string') return facts
    last = { options, facts }
    return instance.asEnvironment(facts)
  }
  const played = opponents && Object.fromEntries(opponents.map((name) => [name, opponent(name)]))
  return { ...source, exported: { ...exported, make, opponents: played } }
}

class RemoteInstance {
  readonly #connection: Connection
  readonly #number: number
  /** The options of `make`, until that call has begun. */
  #unmade: Exported | null
  /** The ids of the calls that have begun, and whose results nobody has taken yet, by method. */
  readonly #begun = new Map<string, number>()

  constructor(connection: Connection, options: Exported) {
    this.#connection = connection
    this.#number = connection.newInstance()
    this.#unmade = portable(options)
  }

  /** Waits for `make`, unless its result has been taken. A text describes what `make` returned in place of an object. */
  created(): InstanceFacts | string | undefined {
    this.#beginMake()
    return this.#begun.has('make') ? (this.#result('make') as InstanceFacts | string) : undefined
  }

  asEnvironment({ members, methods }: InstanceFacts): object {
    const ahead: Ahead<unknown> = {
      create: () => this.#beginMake(),
      created: () => void this.created(),
      reset: (options) => this.#begin('reset', [options]),
      step: (action) => this.#begin('step', [action]),
      close: () => this.#beginClose(),
    }
    const call = (method: string, args: readonly unknown[]): unknown => {
      this.#begin(method, args)
      this.created()
      return this.#result(method)
    }
    const calls = methods.map((method) => [method, (...args: unknown[]) => call(method, args)])
    return { ...members, ...Object.fromEntries(calls), close: () => this.#close(), [AHEAD]: ahead }
  }

  #beginMake(): void {
    if (this.#unmade !== null) this.#begun.set('make', this.#connection.begin(this.#number, 'make', [this.#unmade]))
    this.#unmade = null
  }

  #begin(method: string, args: readonly unknown[]): void {
    this.#beginMake()
    if (!this.#begun.has(method)) this.#begun.set(method, this.#connection.begin(this.#number, method, args))
  }

  #beginClose(): void {
    if (this.#unmade === null) this.#begin('close', [])
  }

  #result(method: string): unknown {
    const id = this.#begun.get(method)!
    this.#begun.delete(method)
    return this.#connection.result(id, method)
  }

  /** A thread that is ending does not wait, because the owner may be waiting for that end. The owner then waits for `close` itself. */
  #close(): void {
    this.#beginClose()
    this.#connection.flush()
    if (this.#begun.has('close') && !isLeaving()) this.#result('close')
  }
}
