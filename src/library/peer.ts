/**
 * The peer that `createPeer` returns. It wraps a daemon, lets a program subscribe to events by name, and offers the operations that the
 * command line has for a run.
 */

import type { PeerDaemon } from '../daemon/contract.ts'
import { Listeners } from '../daemon/listeners.ts'
import { writeSettings } from '../daemon/search-result.ts'
import { createEngine } from '../engines/create.ts'
import type { EngineOptions } from '../engines/engine.ts'
import { infoMetrics } from '../envs/infos/metrics.ts'
import type { DeclaredSpace } from '../envs/module/declared.ts'
import type { GameResults } from '../learn/evaluate/results.ts'
import type { PeerEvent, PeerStatus } from '../observe/events.ts'
import { type AgentSpaces, type AgentTask, declareAgent, isTaskOf } from '../platform/node/agents/task.ts'
import { askDaemon, type ControlCommand } from '../platform/node/control.ts'
import { systemLog } from '../platform/node/log.ts'
import { registerSavedNetwork } from '../platform/node/modules/own-network.ts'
import { evaluatePolicy } from '../policies/evaluate-policy.ts'
import { chosenOpponent } from '../policies/files/chosen-opponent.ts'
import { type ExportFormat, exportPolicy, formatOf } from '../policies/files/export-policy.ts'
import { type EnvironmentChoice, playedHere } from '../policies/files/played-environment.ts'
import type { SavedPolicy } from '../policies/files/saved-policy.ts'
import { usersPolicy } from '../policies/forms/own-policy.ts'
import type { ActionOf, FormsChoice, PolicyOf } from '../policy.ts'
import type { EvaluationWarning } from '../ports/evaluator.ts'
import type { InfoMetrics } from '../ports/info.ts'
import type { BackendName } from '../ports/learner-settings.ts'
import { ENVIRONMENT_PREFIX, environmentOptions } from '../settings/assignments.ts'
import { readAssignments } from '../settings/readers.ts'
import { wholeNumber } from '../settings/values.ts'
import { GrapevineError } from '../util/errors.ts'
import type { Manifest } from '../wire/manifest.ts'
import { type Agent, ProgramAgent } from './agent.ts'
import { type ReplicaChoice, savedPolicy } from './saved.ts'

export type EventNamed<Name extends PeerEvent['event']> = Extract<PeerEvent, { readonly event: Name }>

export interface EvaluationChoice extends ReplicaChoice {
  /** The number of episodes to play (default 100). */
  readonly episodes?: number
  /**
   * The number of environment instances that share the episodes (by default up to 20). With 1, a single instance plays them in order, as a
   * test set needs.
   */
  readonly nEnvs?: number
  /** Whether to take the most probable actions instead of sampling (default false). */
  readonly deterministic?: boolean
  /** The seed for environments and actions (default 1). Equal seeds give equal evaluations. */
  readonly seed?: number
  /** In a game: `random`, an opponent that the environment provides, or the path of a policy. The default is the run's opponent. */
  readonly opponent?: string
  /** The id of another environment with the same spaces. The default is the training environment. */
  readonly env?: string
  /** Environment options that override those of training, such as `{ 'env.part': 'test' }`. */
  readonly set?: Readonly<Record<string, unknown>> | readonly string[]
}

/** The result of an evaluation. For a game, it also has the fields of GameResults. */
export interface EvaluatedPolicy extends InfoMetrics, Partial<GameResults> {
  readonly mean: number
  /** Standard deviation of the returns. */
  readonly deviation: number
  readonly returns: readonly number[]
  /** The episode lengths, in steps. */
  readonly lengths: readonly number[]
  /** The number of updates that produced the policy. */
  readonly version: number
  /** How the environment differed from the training environment. Absent if it did not. */
  readonly differences?: readonly string[]
  /** Warnings about episodes that were repeated or cut short, which are also emitted as process warnings. Absent if there are none. */
  readonly warnings?: readonly EvaluationWarning[]
}

export interface ExportChoice extends ReplicaChoice {
  /** `safetensors` is what `loadPolicy` reads, and the default unless the path ends in `.onnx`. */
  readonly format?: ExportFormat
}

/**
 * One peer of a run, inside this program. It can be started and stopped once; `await using peer = createPeer()` stops it at the end of the
 * block. Methods that need a run reject with `not_running` before `start`. Policies remain available after `stop`.
 */
export interface Peer extends PeerDaemon {
  on(listener: (event: PeerEvent) => void): () => void
  on<Name extends PeerEvent['event']>(name: Name, listener: (event: EventNamed<Name>) => void): () => void
  /** Resolves with the next event of that name. Rejects with `stopped` if the peer stops first. */
  once<Name extends PeerEvent['event']>(name: Name): Promise<EventNamed<Name>>
  /** Calls the listener for the next event of that name only. */
  once<Name extends PeerEvent['event']>(name: Name, listener: (event: EventNamed<Name>) => void): () => void
  /** Undoes `on` and `once`. */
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
   * The policy trained so far, for use in this program. In a hyperparameter search, it is the best of all candidates, which are evaluated
   * in this thread to find it.
   */
  policy<Env = unknown>(choice?: ReplicaChoice & FormsChoice): Promise<PolicyOf<Env>>
  /** Evaluates the policy on whole episodes. This blocks the calling thread. */
  evaluate(choice?: EvaluationChoice): Promise<EvaluatedPolicy>
  /**
   * Exports the policy to `path`, which is a folder for the format tfjs. In a hyperparameter search, the winning settings are written
   * beside it.
   */
  export(path: string, choice?: ExportChoice): Promise<void>
  [Symbol.asyncDispose](): Promise<void>
}

type Listener = (event: PeerEvent) => void

export class ProgramPeer implements Peer {
  readonly finished: Promise<{ readonly reason: string }>
  readonly #create: (task: AgentTask | null) => PeerDaemon
  readonly #network: string | null
  /** The engine options for evaluations. */
  readonly #engineOptions: EngineOptions
  readonly #listeners = new Listeners(systemLog({ level: 'warn', json: true }))
  /** The unsubscribe functions, by listener and then by event name ('' for all events). */
  readonly #subscribed = new WeakMap<Listener, Map<string, () => void>>()
  readonly #finish: (finished: PeerDaemon['finished']) => void
  /**
   * The daemon. It is null if the settings do not suit the default environment, because a later call of `agent` may supply one that they do
   * suit.
   */
  #made: PeerDaemon | null
  #task: AgentTask | null = null
  #begun = false

  /**
   * `create` builds the daemon, for an agent's task if there is one. `network` is the module of a custom network. `hasTask` is true if an
   * environment was named, so that `agent` will not be used.
   */
  constructor(create: (task: AgentTask | null) => PeerDaemon, network: string | null, hasTask: boolean, backend?: BackendName) {
    this.#create = create
    this.#network = network
    this.#engineOptions = { deterministic: true, backend }
    this.#made = hasTask ? create(null) : made(create)
    const { promise, resolve } = Promise.withResolvers<{ readonly reason: string }>()
    this.finished = promise
    this.finished.catch(() => undefined)
    this.#finish = resolve
  }

  get dataDir(): PeerDaemon['dataDir'] {
    return this.#made?.dataDir ?? null
  }

  get dashboard(): PeerDaemon['dashboard'] {
    return this.#made?.dashboard ?? null
  }

  get invitation(): string | null {
    return this.#made?.invitation ?? null
  }

  get events(): AsyncIterable<PeerEvent> {
    return this.#listeners.stream()
  }

  async start(signal?: AbortSignal): Promise<void> {
    try {
      // If no agent has made the settings valid, this throws the error that the constructor deferred.
      this.#made ??= this.#create(null)
    } catch (error) {
      this.#finish(Promise.reject(error))
      throw error
    }
    this.#begin(this.#made)
    await this.#made.start(signal)
  }

  async stop(reason?: string): Promise<void> {
    if (this.#made === null) return
    this.#begin(this.#made)
    await this.#made.stop(reason)
  }

  status(): PeerStatus {
    return (this.#made ?? this.#create(null)).status()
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
    const refused = (message: string) => new GrapevineError('usage', 'local', message)
    if (this.#task === null) {
      if (this.#begun) throw refused('This peer has begun with an environment; call agent() before start().')
      const task = declareAgent(spaces)
      this.#made = this.#create(task)
      this.#task = task
      this.#begin(this.#made)
    } else if (!isTaskOf(this.#task, spaces))
      throw refused('All agents of a peer see and do the same; give agent() the spaces, the name and the masks of the first one.')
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

  async policy<Env = unknown>(choice: ReplicaChoice & FormsChoice = {}): Promise<PolicyOf<Env>> {
    return usersPolicy<Env>(await this.#saved(choice), choice)
  }

  async evaluate({
    episodes = 100,
    nEnvs,
    deterministic = false,
    seed = 1,
    opponent: named,
    env,
    set,
    ...choice
  }: EvaluationChoice = {}): Promise<EvaluatedPolicy> {
    for (const [name, value] of Object.entries({ episodes, nEnvs: nEnvs ?? 1 })) {
      const count = wholeNumber(value, 1, Number.MAX_SAFE_INTEGER)
      if ('fault' in count) throw new GrapevineError('usage', 'local', `${name} ${count.fault}.`)
    }
    const environment = { id: env, options: optionsOf(set ?? {}) }
    const { played: policy, differences } = playedHere(await this.#saved(choice), environment, true)
    const engine = await createEngine(await registerSavedNetwork(policy.facts.network, this.#network), this.#engineOptions)
    const load = (path: string, id: string): Promise<SavedPolicy> => savedPolicy({ path, choice: { ...environment, id } })
    const opponent = named === undefined ? undefined : await chosenOpponent(String(named), policy.facts, load, deterministic)
    const { mean, deviation, returns, lengths, games, warnings, ...metrics } = evaluatePolicy(policy, engine, {
      episodes,
      deterministic,
      seed,
      opponent,
      nEnvs,
    })
    for (const { code, message } of warnings) process.emitWarning(message, { code })
    return {
      mean,
      deviation,
      ...games,
      ...infoMetrics(metrics),
      returns: [...returns],
      lengths: [...lengths],
      version: policy.facts.version,
      ...(differences.length === 0 ? {} : { differences }),
      ...(warnings.length === 0 ? {} : { warnings }),
    }
  }

  async export(path: string, { format = formatOf(path), ...choice }: ExportChoice = {}): Promise<void> {
    const policy = await this.#saved(choice)
    const engine = await registerSavedNetwork(policy.facts.network, this.#network)
    await exportPolicy(policy, format, path, { engine, played: choice.of === 'mean' ? policy : null })
    if (policy.manifest !== undefined)
      await writeSettings(path, policy.manifest, policy, { network: this.#network ?? undefined, options: {} })
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop()
  }

  /** Forwards the daemon's events and its end from now on. After this call, `agent` can no longer replace the daemon. */
  #begin(daemon: PeerDaemon): void {
    if (this.#begun) return
    this.#begun = true
    daemon.on((event) => (event.event === 'stopped' ? this.#listeners.tellLast(event) : this.#listeners.tell(event)))
    this.#finish(daemon.finished)
  }

  /** `key` is the listener by which `off` finds this subscription. */
  #subscribe(name: string, key: Listener, listener: Listener): () => void {
    this.off(name, key)
    const undo = this.#listeners.add((event) => {
      if (name === '' || event.event === name) listener(event)
    })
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

  /** The learner handles the command between steps. With an agent, the program makes those steps, so waiting here would deadlock. */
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

  /** Loads a saved policy. In a search, unless `of` names a replica, it is the best of all candidates and includes the run's `manifest`. */
  async #saved({ of }: ReplicaChoice): Promise<SavedPolicy & { readonly manifest?: Manifest }> {
    return savedPolicy({ path: this.#folder(), network: this.#network }, of)
  }

  #folder(): string {
    const { dataDir } = this
    if (dataDir !== null) return dataDir
    throw new GrapevineError('not_running', 'local', 'This peer has learned nothing yet: await start() first.')
  }
}

/** Parses `set` into environment options. Throws `usage` for any other kind of setting. */
function optionsOf(set: NonNullable<EvaluationChoice['set']>): NonNullable<EnvironmentChoice['options']> {
  const read = readAssignments(set)
  if ('fault' in read) throw new GrapevineError('usage', 'local', `set ${read.fault}.`)
  const other = Object.keys(read.value).find((name) => !name.startsWith(ENVIRONMENT_PREFIX))
  if (other === undefined) return environmentOptions(read.value, false)
  throw new GrapevineError('usage', 'local', `An evaluation can only set options of the environment; write env.${other} for ${other}.`)
}

/** The codes of errors that depend on the environment, which an agent could still replace. */
const OF_TASK = ['action_space', 'unsupported_space', 'no_success']

/** Creates the daemon. Returns null for an error that depends on the environment, and throws any other. */
function made(create: (task: null) => PeerDaemon): PeerDaemon | null {
  try {
    return create(null)
  } catch (error) {
    if (error instanceof GrapevineError && OF_TASK.includes(error.code)) return null
    throw error
  }
}

function named(first: string | Listener, second: unknown): { readonly name: string; readonly listener: Listener } {
  const [name, listener] = typeof first === 'string' ? [first, second] : ['', first]
  if (typeof listener === 'function') return { name, listener: listener as Listener }
  throw new GrapevineError('usage', 'local', `A listener is a function, as in peer.on('mix', (event) => ...), not ${listener}.`)
}
