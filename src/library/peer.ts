/** A peer as a program holds it: the daemon, its events by name, and what the command line does with a run. */

import type { PeerDaemon } from '../daemon/contract.ts'
import { Listeners } from '../daemon/listeners.ts'
import { choosingPlay, writeSettings } from '../daemon/search-result.ts'
import { playSwarm } from '../daemon/swarm-best.ts'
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
import { isSearchFolder, loadSavedPolicy, loadSwarmPolicies, type SavedPolicy } from '../policies/files/saved-policy.ts'
import { policyOf } from '../policies/trained-policy.ts'
import type { Policy } from '../policy.ts'
import type { EvaluationWarning } from '../ports/evaluator.ts'
import type { InfoMetrics } from '../ports/info.ts'
import type { BackendName } from '../ports/learner-settings.ts'
import { ENVIRONMENT_PREFIX, environmentOptions } from '../settings/assignments.ts'
import { readAssignments } from '../settings/readers.ts'
import { wholeNumber } from '../settings/values.ts'
import { GrapevineError } from '../util/errors.ts'
import type { Manifest } from '../wire/manifest.ts'
import { type ActionOf, type Agent, ProgramAgent } from './agent.ts'
import type { ReplicaChoice } from './saved.ts'

export type EventNamed<Name extends PeerEvent['event']> = Extract<PeerEvent, { readonly event: Name }>

export interface EvaluationChoice extends ReplicaChoice {
  /** Whole episodes (100). */
  readonly episodes?: number
  /** Copies of the environment that share them (up to 20); 1 plays one instance's episodes in order, as a test set needs. */
  readonly nEnvs?: number
  /** The most probable actions instead of samples (false). */
  readonly deterministic?: boolean
  /** Of environments and actions (1): equal seeds give equal evaluations. */
  readonly seed?: number
  /** In a game: `random`, one that the environment brings, or the path of a policy (that of the run). */
  readonly opponent?: string
  /** The id of another environment with the same spaces (that of training). */
  readonly env?: string
  /** Options in the place of those of training, such as `{ 'env.part': 'test' }`. */
  readonly set?: Readonly<Record<string, unknown>> | readonly string[]
}

/** Of a game it has the fields of GameResults too. */
export interface EvaluatedPolicy extends InfoMetrics, Partial<GameResults> {
  readonly mean: number
  /** Standard deviation of the returns. */
  readonly deviation: number
  readonly returns: readonly number[]
  /** Of the episodes, in steps. */
  readonly lengths: readonly number[]
  /** Updates behind the replica. */
  readonly version: number
  /** How the environment differed from that of training; absent: it did not. */
  readonly differences?: readonly string[]
  /** Of episodes that were repeated or cut, which are also emitted as process warnings; absent: none. */
  readonly warnings?: readonly EvaluationWarning[]
}

export interface ExportChoice extends ReplicaChoice {
  /** `safetensors` is what `loadPolicy` reads, and the default unless the path ends in `.onnx`. */
  readonly format?: ExportFormat
}

/**
 * One peer of a run in this program. It starts once and stops once; `await using peer = createPeer()` stops it at the end of the block.
 * What needs a run rejects with `not_running` before `start`; policies can be had after `stop` as well.
 */
export interface Peer extends PeerDaemon {
  on(listener: (event: PeerEvent) => void): () => void
  on<Name extends PeerEvent['event']>(name: Name, listener: (event: EventNamed<Name>) => void): () => void
  /** The next event of that name. Rejects with `stopped` when the peer stops without one. */
  once<Name extends PeerEvent['event']>(name: Name): Promise<EventNamed<Name>>
  /** Calls the listener for the next event of that name only. */
  once<Name extends PeerEvent['event']>(name: Name, listener: (event: EventNamed<Name>) => void): () => void
  /** Undoes `on` and `once`. */
  off(listener: (event: PeerEvent) => void): void
  off<Name extends PeerEvent['event']>(name: Name, listener: (event: EventNamed<Name>) => void): void
  /** Stops learning for a while; averaging goes on. */
  pause(): Promise<void>
  resume(): Promise<void>
  /** Saves now what was learned. */
  checkpoint(): Promise<void>
  /**
   * For a loop of the program's own, in the place of an environment: `act`, `reward` and `end` while the peer learns. Call it before `start`, and again
   * with the same spaces for each further agent. The algorithm is PPO unless `algo` says otherwise.
   */
  agent<const Observed extends DeclaredSpace, const Acted extends DeclaredSpace>(
    spaces: AgentSpaces<Observed, Acted>,
  ): Agent<ActionOf<Acted>>
  /** What it has learned so far, to act with in this program. Of a search: the best of all members, which play for that in this thread. */
  policy(choice?: ReplicaChoice): Promise<Policy>
  /** Plays whole episodes in this thread, which does nothing else meanwhile. */
  evaluate(choice?: EvaluationChoice): Promise<EvaluatedPolicy>
  /** Writes a policy for other programs to `path`; for the format tfjs that is a folder. Of a search, its settings go beside it. */
  export(path: string, choice?: ExportChoice): Promise<void>
  [Symbol.asyncDispose](): Promise<void>
}

type Listener = (event: PeerEvent) => void

export class ProgramPeer implements Peer {
  readonly finished: Promise<{ readonly reason: string }>
  readonly #create: (task: AgentTask | null) => PeerDaemon
  readonly #network: string | null
  /** For evaluations. */
  readonly #engineOptions: EngineOptions
  readonly #listeners = new Listeners(systemLog({ level: 'warn', json: true }))
  /** What undoes each subscription, by the listener and the event's name ('' for all). */
  readonly #subscribed = new WeakMap<Listener, Map<string, () => void>>()
  readonly #finish: (finished: PeerDaemon['finished']) => void
  /** null: what was chosen suits no task but one that `agent` may name yet. */
  #made: PeerDaemon | null
  #task: AgentTask | null = null
  #begun = false

  /**
   * `create`: makes the daemon, for the environment of an agent where there is one; `network`: the module of a model of one's own; `hasTask`: whether an
   * environment was named, so that no agent will come.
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
      // Throws what was wrong, where no agent made it right.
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

  async policy(choice: ReplicaChoice = {}): Promise<Policy> {
    return policyOf(await this.#saved(choice))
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
    const opponent = named === undefined ? undefined : await chosenOpponent(String(named), policy.facts, environment, deterministic)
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

  /** From now on the daemon is the one it is. */
  #begin(daemon: PeerDaemon): void {
    if (this.#begun) return
    this.#begun = true
    daemon.on((event) => (event.event === 'stopped' ? this.#listeners.tellLast(event) : this.#listeners.tell(event)))
    this.#finish(daemon.finished)
  }

  /** `key`: the listener by which `off` finds it. */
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

  /** The learner hears of it between two steps. With an agent those are the program's, which must not wait for them here. */
  async #switch(command: 'pause' | 'resume'): Promise<void> {
    const switched = this.#ask(command)
    if (this.#task === null) await switched
    else switched.catch(() => undefined)
  }

  /** As the command line asks it. */
  async #ask(command: ControlCommand): Promise<void> {
    this.status()
    await askDaemon(this.#folder(), command)
  }

  /** Of a search it is the best of all members unless `of` names a replica, and then has the run's `manifest`. */
  async #saved({ of }: ReplicaChoice): Promise<SavedPolicy & { readonly manifest?: Manifest }> {
    const folder = this.#folder()
    // One that has stopped has saved what it learned.
    await askDaemon(folder, 'checkpoint').catch(() => undefined)
    if (of !== undefined || !(await isSearchFolder(folder))) return loadSavedPolicy(folder, of ?? 'best')
    const own = await loadSavedPolicy(folder, 'own best')
    const { fetched } = await (await import('../daemon/swarm-policies.ts')).fetchSwarmPolicies(folder)
    const kept = await loadSwarmPolicies(folder, {}, '')
    const { environment } = playedHere(own, {}, true).played.facts
    const engine = await createEngine(await registerSavedNetwork(own.facts.network, this.#network), this.#engineOptions)
    return { ...playSwarm(own, kept, fetched, { environment, engine, how: choosingPlay(kept) }).policy, manifest: kept.manifest }
  }

  #folder(): string {
    const { dataDir } = this
    if (dataDir !== null) return dataDir
    throw new GrapevineError('not_running', 'local', 'This peer has learned nothing yet: await start() first.')
  }
}

/** Throws `usage` for anything but options of the environment. */
function optionsOf(set: NonNullable<EvaluationChoice['set']>): NonNullable<EnvironmentChoice['options']> {
  const read = readAssignments(set)
  if ('fault' in read) throw new GrapevineError('usage', 'local', `set ${read.fault}.`)
  const other = Object.keys(read.value).find((name) => !name.startsWith(ENVIRONMENT_PREFIX))
  if (other === undefined) return environmentOptions(read.value, false)
  throw new GrapevineError('usage', 'local', `An evaluation can only set options of the environment; write env.${other} for ${other}.`)
}

/** Codes of what depends on the task. */
const OF_TASK = ['action_space', 'unsupported_space', 'no_success']

/** Throws what is wrong with any task. */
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
