/** Stands in for a module whose instances live in an owner (protocol.ts), so that the rest of the code sees a synchronous environment. */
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
  let last: InstanceFacts | undefined
  const make = (options: Exported): unknown => {
    const instance = new RemoteInstance(connection, options)
    const facts = last !== undefined && isMakingCopy() ? last : instance.created()
    if (typeof facts === 'string') return facts
    last = facts
    return instance.asEnvironment(facts)
  }
  const played = opponents && Object.fromEntries(opponents.map((name) => [name, opponent(name)]))
  return { ...source, exported: { ...exported, make, opponents: played } }
}

class RemoteInstance {
  readonly #connection: Connection
  readonly #number: number
  /** The ids of the calls that have begun, and whose results nobody has taken yet, by method. */
  readonly #begun = new Map<string, number>()

  constructor(connection: Connection, options: Exported) {
    this.#connection = connection
    this.#number = connection.newInstance()
    this.#begin('make', portable(options))
  }

  /** Waits for `make`. A text describes what it returned in place of an object. */
  created(): InstanceFacts | string {
    return this.#call('make') as InstanceFacts | string
  }

  asEnvironment({ members, methods }: InstanceFacts): object {
    const ahead: Ahead<unknown> = {
      created: () => void (this.#begun.has('make') && this.created()),
      reset: (options) => this.#begin('reset', options),
      step: (action) => this.#begin('step', action),
      close: () => this.#begin('close'),
    }
    const calls = methods.map((method) => [method, (...args: unknown[]) => this.#call(method, args)])
    return { ...members, ...Object.fromEntries(calls), close: () => this.#close(), [AHEAD]: ahead }
  }

  #begin(method: string, ...args: unknown[]): void {
    this.#begun.set(method, this.#connection.begin(this.#number, method, args))
  }

  #call(method: string, args: readonly unknown[] = []): unknown {
    const id = this.#begun.get(method) ?? this.#connection.begin(this.#number, method, args)
    this.#begun.delete(method)
    return this.#connection.result(id, method)
  }

  /** A thread that is ending does not wait, because the owner may be waiting for that end. The owner then waits for `close` itself. */
  #close(): void {
    if (isLeaving()) {
      if (!this.#begun.has('close')) this.#begin('close')
      this.#connection.flush()
    } else this.#call('close')
  }
}
