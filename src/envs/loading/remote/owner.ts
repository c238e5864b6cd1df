/** The owner's side of remote instances (protocol.ts): it creates and calls the instances of one environment for any number of clients. */

import { within } from '../../../util/deadline.ts'
import { GrapevineError, messageOf } from '../../../util/errors.ts'
import { showPrinted } from '../../../util/prints.ts'
import { seededRandom } from '../../../util/random.ts'
import { systemClock } from '../../../util/system-clock.ts'
import type { Options } from '../../contract/options/options.ts'
import type { ResetOptions } from '../../contract/types.ts'
import { CHECK_SETTLING_MS, CLOSE_TIMEOUT_MS, STEP_TIMEOUT_MS } from '../../host/life/limits.ts'
import { isInCheck, isLeaving } from '../../host/life/threads.ts'
import {
  type Answer,
  type Call,
  ENDED,
  failure,
  HOST,
  LIFE,
  type Link,
  OPENING,
  RUNNING,
  respond,
  setLife,
} from '../../host/threads/link.ts'
import { namedValues, withoutPrivateText } from '../../identity/privacy/text.ts'
import { factsOf, type InstanceFacts } from '../../javascript/adapting/members.ts'
import { isPromise, refuseUnawaited } from '../../javascript/adapting/promises.ts'
import { withSeededChance } from '../../javascript/wrappers/variant.ts'
import type { EnvironmentEntry } from '../../registry.ts'
import { followingAttributes } from '../attributes.ts'
import { type Exported, moduleParts } from '../register.ts'
import { plain } from './plain.ts'
import type { ModuleFacts } from './protocol.ts'

/**
 * The longest time that `close` waits for a call in progress, in milliseconds. A step that never settles must not keep its instance open.
 */
const SETTLING_MS = 1_000

/**
 * If a client's call has been pending for this many milliseconds, the client is assumed to have been replaced by the hang watchdog. The
 * time is a little below the watchdog's limit, because the call may have started late in this thread.
 */
const ABANDONED_MS = 0.9 * STEP_TIMEOUT_MS

export interface Source extends Pick<ModuleFacts, 'files' | 'version' | 'loadedVersion' | 'origin'> {
  /** The name of the module in messages. */
  readonly name: string
  readonly exported: Exported
  /** The options that `make` gets without their passing through the run. Their text is hidden in errors that leave this thread. */
  readonly bound?: Options
}

export interface Watching {
  /** The notes folder (notes.ts), if it differs from the folder that this thread's GRAPEVINE_NOTES names. */
  readonly notes?: string
  /**
   * Receives the original of each error that the user's code throws. Returns an id, which the error's copies in other threads carry as
   * `thrownId`.
   */
  readonly onThrown?: (error: unknown) => number
}

type Methods = Readonly<Record<string, ((...args: unknown[]) => unknown) | undefined>>

interface Instance {
  /** The user's environment object. It is undefined until `make` has succeeded, and after `close`. */
  own: Methods | undefined
  /** A promise for the end of the instance's latest call, or null if no call is pending. The promise never rejects. */
  busy: Promise<void> | null
  calledAtMs: number
  /** The instance's entry in `owned`. */
  key?: string
}

interface Client extends Link {
  readonly instances: Map<number, Instance>
}

/** The open instances of all owners in this thread, by the INSTANCE_KEY of their proxies. */
const owned = new Map<string, object>()

export function ownedInstance(key: string): object | undefined {
  return owned.get(key)
}

export class InstanceOwner {
  readonly #facts: ModuleFacts
  readonly #make: EnvironmentEntry['make']
  readonly #opponents: EnvironmentEntry['opponents']
  readonly #onThrown: Watching['onThrown']
  readonly #hide: (text: string) => string
  readonly #clients = new Set<Client>()

  /**
   * Throws `environment_module` if the exports are invalid. The module's `makeVector` is ignored, because only separate instances can wait
   * concurrently.
   */
  constructor({ name, exported, bound = {}, ...source }: Source, { notes, onThrown }: Watching = {}) {
    const { make, opponents, makeVector: _, ...facts } = moduleParts(name, exported)
    this.#facts = { ...source, exported: facts, opponents: opponents && Object.keys(opponents) }
    this.#make = followingAttributes(make, notes)
    this.#opponents = opponents
    this.#onThrown = onThrown
    this.#hide = (text) => withoutPrivateText(text, namedValues('env.', bound))
  }

  serve({ port, words }: Link): void {
    // The new client may replace a client that hung, and may need the network ports that the old client's instances hold.
    for (const client of this.#clients) if (isAbandoned(client)) void this.#closeInstances(client)
    const client: Client = { port, words, instances: new Map() }
    this.#clients.add(client)
    port.addEventListener('message', (event) => {
      for (const call of (event as MessageEvent<readonly Call[]>).data) this.#take(client, call)
    })
    setLife(client, RUNNING)
    respond(client, { id: OPENING, value: plain(this.#facts) })
  }

  /**
   * Closes all instances concurrently, and then the clients' message ports. The `close` of an idle instance is called synchronously.
   * `settlingMs` replaces the usual time that calls in progress get to finish.
   */
  async close(settlingMs?: number): Promise<void> {
    const clients = [...this.#clients]
    this.#clients.clear()
    await Promise.all(clients.map((client) => this.#closeInstances(client, settlingMs)))
    for (const client of clients) {
      setLife(client, ENDED)
      client.port.close()
    }
  }

  #take(client: Client, call: Call): void {
    const { instances } = client
    if (!this.#clients.has(client)) return
    const instance = instances.get(call.instance) ?? { own: undefined, busy: null, calledAtMs: 0 }
    instances.set(call.instance, instance)
    instance.calledAtMs = systemClock.now()
    const answer = () => this.#answer(client, instance, call)
    const answering = instance.busy === null ? answer() : (call.method === 'close' ? settling(instance) : instance.busy).then(answer)
    const done = (): void => {
      if (instance.busy === busy) instance.busy = null
      if (call.method === 'close') instances.delete(call.instance)
    }
    const busy: Promise<void> | null = answering?.then(done) ?? null
    instance.busy = busy
    if (busy === null) done()
  }

  /**
   * Runs the call and sends its answer. Returns a promise only if the user's code returned a promise. A synchronous result is sent at once,
   * because the environment may overwrite that result in its next call.
   */
  #answer(client: Client, instance: Instance, call: Call): Promise<void> | undefined {
    const { id } = call
    const send = (reply: Answer): void => {
      if (Atomics.load(client.words, LIFE) !== ENDED) respond(client, reply)
    }
    const succeed = (value: unknown): void => {
      // A promise within a result would reach the client as an empty object.
      if (call.method === 'reset' || call.method === 'step') refuseUnawaited(value, `${call.method}()`)
      send({ id, value: plain(call.method === 'make' ? created(instance, value, call.args[1] as string) : value) })
    }
    const fail = (error: unknown): void => {
      send(failure(id, error, error instanceof GrapevineError ? undefined : this.#onThrown?.(error), this.#hide))
    }
    try {
      const returned = call.instance === HOST || call.method === 'make' ? this.#callModule(call) : callInstance(instance, call)
      if (isPromise(returned)) return Promise.resolve(returned).then(succeed).catch(fail)
      succeed(returned)
    } catch (error) {
      fail(error)
    }
    return undefined
  }

  #callModule({ method, args }: Call): unknown {
    if (method === 'make') return this.#make(args[0] as Exported)
    const [opponent, observation, mask, seed] = args as [string, Float32Array, Uint8Array, number]
    return this.#opponents![opponent]!(observation, mask, seededRandom(seed, 'opponent'))
  }

  async #closeInstances({ instances }: Client, settlingMs?: number): Promise<void> {
    const closeOne = async (instance: Instance): Promise<void> => {
      if (instance.busy !== null) await settling(instance, settlingMs)
      const close = async () => callInstance(instance, { method: 'close', args: [] })
      // An instance whose `make` finishes too late is closed then, if this thread still runs.
      if (instance.own === undefined) void instance.busy?.then(close).catch(tellFailedClose)
      else await within(systemClock, CLOSE_TIMEOUT_MS, close())
    }
    const all = [...instances.values()]
    instances.clear()
    await Promise.all(all.map((instance) => closeOne(instance).catch(tellFailedClose)))
  }
}

function tellFailedClose(error: unknown): void {
  showPrinted(`grapevine: close() of the environment threw "${messageOf(error)}".\n`)
}

function isAbandoned({ instances }: Client): boolean {
  return [...instances.values()].some(({ busy, calledAtMs }) => busy !== null && systemClock.now() - calledAtMs > ABANDONED_MS)
}

/**
 * Waits a limited time for the instance's pending call. A pending `make` or `close` gets more time than a step, because nothing else can
 * release the resources that those calls hold. A check that is ending waits only briefly.
 */
function settling({ own, busy }: Instance, mostMs = isInCheck() && isLeaving() ? CHECK_SETTLING_MS : undefined): Promise<unknown> {
  return within(systemClock, mostMs ?? (own === undefined ? CLOSE_TIMEOUT_MS : SETTLING_MS), busy!)
}

/**
 * Stores the object that `make` returned, and returns its data members and method names. Any other value is only described. The client
 * checks whether the result is a valid environment.
 */
function created(instance: Instance, made: unknown, key: string): InstanceFacts | string | undefined {
  if (typeof made !== 'object' || made === null) return typeof made === 'function' ? 'a function' : made === undefined ? made : String(made)
  instance.own = made as Methods
  instance.key = key
  owned.set(key, made)
  return factsOf(made)
}

function callInstance(instance: Instance, { method, args }: Pick<Call, 'method' | 'args'>): unknown {
  const { own } = instance
  if (method === 'close') {
    instance.own = undefined
    owned.delete(instance.key ?? '')
  }
  const call = () => own?.[method]?.(...args)
  const { seed, stepSeed } = method === 'reset' ? (args[0] as ResetOptions) : ({} as ResetOptions)
  // Only the resets of a meta-learning trial have a `stepSeed`. Such a reset runs with a seeded Math.random. The seeding must happen here,
  // because each thread has its own Math.random.
  return seed === undefined || stepSeed === undefined ? call() : withSeededChance(seed, call)
}
