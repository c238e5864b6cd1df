/**
 * The peer that `createPeer` returns. It wraps a daemon, lets a program subscribe to events by name, and offers the operations that the
 * command line has for a run.
 */

import type { PeerDaemon } from '../daemon/contract.ts'
import { Listeners } from '../daemon/listeners.ts'
import type { DeclaredSpace } from '../envs/contract/declared.ts'
import { type AgentSpaces, type AgentTask, declareAgent, isTaskOf } from '../envs/loading/program/task.ts'
import type { PeerEvent, PeerStatus } from '../observe/events.ts'
import { terminalSafeLines } from '../observe/format.ts'
import { askDaemon, type ControlCommand } from '../platform/node/control.ts'
import { kernelPass } from '../platform/node/kernel-pass.ts'
import { systemLog } from '../platform/node/log.ts'
import { usersPolicy } from '../policies/forms/own-policy.ts'
import type { ActionOf, FormsChoice, PolicyOf } from '../policy.ts'
import { GrapevineError, usageError } from '../util/errors.ts'
import { type Agent, ProgramAgent } from './agent.ts'
import type { Placement } from './placement.ts'
import { type EvaluatedPolicy, type EvaluationChoice, type ExportChoice, withWarningsEmitted } from './results.ts'
import type { ReplicaChoice } from './saved.ts'

export type EventNamed<Name extends PeerEvent['event']> = Extract<PeerEvent, { readonly event: Name }>

/**
 * One peer of a run, inside this program. It can be started and stopped once; `await using peer = createPeer()` stops it at the end of the
 * block. Methods that need a run reject with `not_running` before `start`. Policies remain available after `stop`. Warnings
 * are printed to stderr unless the program listens for them.
 */
export interface Peer extends PeerDaemon {
  on(listener: (event: PeerEvent) => void): () => void
  on<Name extends PeerEvent['event']>(name: Name, listener: (event: EventNamed<Name>) => void): () => void
  /** Resolves with the next event of that name. Rejects with `stopped` if the peer stops first. */
  once<Name extends PeerEvent['event']>(name: Name): Promise<EventNamed<Name>>
  /** Calls the listener for the next event of that name only. */
  once<Name extends PeerEvent['event']>(name: Name, listener: (event: EventNamed<Name>) => void): () => void
  /** Removes a listener that `on` or `once` added. */
  off(listener: (event: PeerEvent) => void): void
  off<Name extends PeerEvent['event']>(name: Name, listener: (event: EventNamed<Name>) => void): void
  /** Pauses training. Averaging continues. */
  pause(): Promise<void>
  resume(): Promise<void>
  /** Writes a checkpoint now. */
  checkpoint(): Promise<void>
  /**
   * Creates an agent for a program that runs its own environment loop and calls `act`, `reward` and `end` while the peer trains. Call this
   * before `start`, and again with the same spaces for each further agent. The algorithm is PPO unless `algo` says otherwise.
   */
  agent<const Observed extends DeclaredSpace, const Acted extends DeclaredSpace>(
    spaces: AgentSpaces<Observed, Acted>,
  ): Agent<ActionOf<Acted>>
  /**
   * The policy trained so far, for use in this program. In a hyperparameter search, all candidates are evaluated in this thread, and the
   * best is returned.
   */
  policy<Env = unknown>(choice?: ReplicaChoice & FormsChoice): Promise<PolicyOf<Env>>
  /** Evaluates the policy on whole episodes. If the environment is given by an id, this blocks the calling thread. */
  evaluate(choice?: EvaluationChoice): Promise<EvaluatedPolicy>
  /**
   * Exports the policy to `path`, which is a folder for the format tfjs. In a hyperparameter search, the winning settings are written
   * beside the export.
   */
  export(path: string, choice?: ExportChoice): Promise<void>
  [Symbol.asyncDispose](): Promise<void>
}

type Listener = (event: PeerEvent) => void

export class ProgramPeer implements Peer {
  readonly finished: Promise<{ readonly reason: string }>
  readonly #placement: Placement
  readonly #listeners = new Listeners(systemLog({ level: 'warn', json: true }))
  /** The unsubscribe functions, by listener and then by event name ('' for all events). */
  readonly #subscribed = new WeakMap<Listener, Map<string, () => void>>()
  /** The subscriptions that receive warnings. While the set is empty, warnings are printed to stderr. */
  readonly #hearingWarnings = new Set<unknown>()
  readonly #finish: (finished: PeerDaemon['finished']) => void
  /**
   * The daemon. It is null if the settings do not suit the default environment, because a later call of `agent` may supply an environment
   * that they do suit.
   */
  #daemon: PeerDaemon | null
  #task: AgentTask | null = null
  #begun = false

  constructor(placement: Placement) {
    this.#placement = placement
    this.#daemon = placement.firstDaemon()
    const { promise, resolve } = Promise.withResolvers<{ readonly reason: string }>()
    this.finished = promise
    this.finished.catch(() => undefined)
    this.#finish = resolve
  }

  get dataDir(): PeerDaemon['dataDir'] {
    return this.#daemon?.dataDir ?? null
  }

  get dashboard(): PeerDaemon['dashboard'] {
    return this.#daemon?.dashboard ?? null
  }

  get invitation(): string | null {
    return this.#daemon?.invitation ?? null
  }

  get events(): AsyncIterable<PeerEvent> {
    this.#hearingWarnings.add('events')
    return this.#listeners.stream()
  }

  async start(signal?: AbortSignal): Promise<void> {
    try {
      // If no call of `agent` has supplied a suitable environment, this throws the settings error that the constructor held back.
      this.#daemon ??= this.#placement.daemon(null)
    } catch (error) {
      this.#finish(Promise.reject(error))
      throw error
    }
    this.#begin(this.#daemon)
    await this.#daemon.start(signal)
  }

  async stop(reason?: string): Promise<void> {
    if (this.#daemon === null) return
    this.#begin(this.#daemon)
    await this.#daemon.stop(reason)
  }

  status(): PeerStatus {
    return (this.#daemon ?? this.#placement.daemon(null)).status()
  }

  on(first: string | Listener, second?: unknown): () => void {
    const { name, listener } = named(first, second)
    return this.#subscribe(name, listener, listener)
  }

  // biome-ignore lint/suspicious/noExplicitAny: the interface says what each form returns.
  once(name: string, listener?: unknown): any {
    if (listener === undefined) return this.#next(name)
    const { listener: told } = named(name, listener)
    return this.#subscribe(name, told, (event) => {
      this.off(name, told)
      told(event)
    })
  }

  off(first: string | Listener, second?: unknown): void {
    const { name, listener } = named(first, second)
    this.#subscribed.get(listener)?.get(name)?.()
  }

  agent<const Observed extends DeclaredSpace, const Acted extends DeclaredSpace>(
    spaces: AgentSpaces<Observed, Acted>,
  ): Agent<ActionOf<Acted>> {
    if (this.#task === null) {
      if (this.#begun) throw usageError('This peer has begun with an environment; call agent() before start().')
      const task = declareAgent(spaces)
      this.#daemon = this.#placement.daemon(task)
      this.#task = task
      this.#begin(this.#daemon)
    } else if (!isTaskOf(this.#task, spaces))
      throw usageError('All agents of a peer see and do the same; give agent() the spaces, the name and the masks of the first one.')
    return new ProgramAgent(this.#task) as Agent<unknown> as Agent<ActionOf<Acted>>
  }

  async pause(): Promise<void> {
    await this.#switch('pause')
  }

  async resume(): Promise<void> {
    await this.#switch('resume')
  }

  async checkpoint(): Promise<void> {
    await this.#ask('checkpoint')
  }

  async policy<Env = unknown>({ forms, ...choice }: ReplicaChoice & FormsChoice = {}): Promise<PolicyOf<Env>> {
    const file = await this.#placement.result(this.#folder(), { kind: 'policy', choice })
    return usersPolicy<Env>(file, { forms }, kernelPass(file))
  }

  async evaluate(choice: EvaluationChoice = {}): Promise<EvaluatedPolicy> {
    return withWarningsEmitted(await this.#placement.result(this.#folder(), { kind: 'evaluate', choice }))
  }

  async export(path: string, choice: ExportChoice = {}): Promise<void> {
    await this.#placement.result(this.#folder(), { kind: 'export', choice, path })
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop()
  }

  /** Forwards the daemon's events and its end from now on. After this call, `agent` can no longer replace the daemon. */
  #begin(daemon: PeerDaemon): void {
    if (this.#begun) return
    this.#begun = true
    daemon.on((event) => {
      if (event.event === 'warning' && this.#hearingWarnings.size === 0)
        process.stderr.write(`Grapevine: ${terminalSafeLines(event.message)}\n`)
      if (event.event === 'stopped') this.#listeners.tellLast(event)
      else this.#listeners.tell(event)
    })
    this.#finish(daemon.finished)
  }

  /** `key` is the listener by which `off` finds this subscription. */
  #subscribe(name: string, key: Listener, listener: Listener): () => void {
    this.off(name, key)
    const remove = this.#listeners.add((event) => {
      if (name === '' || event.event === name) listener(event)
    })
    const undo = (): void => {
      remove()
      this.#hearingWarnings.delete(undo)
    }
    if (name === '' || name === 'warning') this.#hearingWarnings.add(undo)
    this.#subscribed.set(key, (this.#subscribed.get(key) ?? new Map()).set(name, undo))
    return undo
  }

  #next(name: string): Promise<PeerEvent> {
    return new Promise((resolve, reject) => {
      const undo = this.#listeners.add((event) => {
        if (event.event !== name && event.event !== 'stopped') return
        undo()
        if (event.event === name) resolve(event)
        else if (event.event === 'stopped')
          reject(new GrapevineError('stopped', 'local', `The peer stopped (${event.reason}) before there was an event "${name}".`))
      })
    })
  }

  /**
   * Pauses or resumes training. The learner handles the command between two environment steps. With an agent, the calling program makes
   * those steps, so waiting for the answer would deadlock.
   */
  async #switch(command: 'pause' | 'resume'): Promise<void> {
    const switched = this.#ask(command)
    if (this.#task === null) await switched
    else switched.catch(() => undefined)
  }

  /** Sends a command over the control socket, as the command line does. */
  async #ask(command: ControlCommand): Promise<void> {
    this.status()
    await askDaemon(this.#folder(), command)
  }

  #folder(): string {
    const { dataDir } = this
    if (dataDir !== null) return dataDir
    throw new GrapevineError('not_running', 'local', 'This peer has learned nothing yet: await start() first.')
  }
}

function named(first: string | Listener, second: unknown): { readonly name: string; readonly listener: Listener } {
  const [name, listener] = typeof first === 'string' ? [first, second] : ['', first]
  if (typeof listener === 'function') return { name, listener: listener as Listener }
  throw usageError(`A listener is a function, as in peer.on('mix', (event) => ...), not ${listener}.`)
}
