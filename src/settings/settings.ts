/**
 * Local settings of one daemon, resolved and frozen. What the swarm must agree on is in the manifest (`settings/new-run.ts` proposes one).
 *
 * They come from flags and from a file, both read by one schema under the same names; a flag wins over the file, the file over the preset.
 * All faults are reported at once, each as a sentence that names the flag or field and what it may be.
 */

import { DEFAULT_ENGINE, ENGINES, engineWith } from '../engines/capabilities.ts'
import { namedSource, sourceOf } from '../envs/source.ts'
import { defaultAlgorithm } from '../learn/presets.ts'
import type { MetricFile } from '../observe/metrics/metric-files.ts'
import type { EngineName, OwnModule } from '../ports/learner-settings.ts'
import type { Chosen } from '../ports/machine.ts'
import type { ProgramOffer } from '../ports/program.ts'
import { isLoopback } from '../util/addresses/address.ts'
import { flag } from '../util/advice.ts'
import { type Flags, typedFlags } from '../util/shell/command.ts'
import { type Assigned, environmentOptions, wholeAssignment } from './assignments.ts'
import { type Fault, Faults } from './faults.ts'
import { actorCount, defaultCores, engineThreads, type GivenSettings } from './flags.ts'
import { readGiven } from './given.ts'
import { underOurNames } from './hyperparameters.ts'
import { readJoinWords } from './join-words.ts'
import {
  DEFAULT_CHECKPOINT_SECONDS,
  DEFAULT_MAX_MEMORY_BYTES,
  DEFAULT_MIN_PERIOD_MS,
  MAX_CHECKPOINT_SECONDS,
  MAX_MIN_PERIOD_MS,
  MAX_STEPS_PER_SECOND,
} from './limits.ts'
import { coresOfEach, type Host, hasRemote, isLocal, refuseWithHosts } from './machines/hosts.ts'
import { type Rendezvous, rendezvousOf, type Variables } from './machines/rendezvous.ts'
import { DEFAULT_ENVIRONMENT } from './new-run.ts'
import { chooseRun, isRunDigits, type RunChoice } from './run-choice.ts'
import { algorithmToSearch } from './search/choice.ts'
import { withSearchText } from './search/read.ts'

export type Until =
  | { readonly kind: 'forever' }
  /** `steps` or `minutes` end it unsolved. */
  | { readonly kind: 'solved'; readonly steps?: number; readonly total?: number; readonly minutes?: number }
  /** The same for a share of successful episodes. */
  | { readonly kind: 'success'; readonly rate: number; readonly steps?: number; readonly total?: number; readonly minutes?: number }
  | { readonly kind: 'steps'; readonly steps: number }
  /** Steps of all trusted peers together. */
  | { readonly kind: 'total'; readonly total: number }
  | { readonly kind: 'minutes'; readonly minutes: number }

export interface PeerSettings {
  readonly run: RunChoice
  /** Where the data folder holds a run, that one goes on, and what `run` says is for a folder without one. */
  readonly continues: boolean
  /** Environments of one's own, for the learner's thread. */
  readonly modules: readonly OwnModule[]
  /** What this machine's person said of the environment; of a run that exists, only what may differ from machine to machine, and what has to be repeated. */
  readonly environmentOptions: Readonly<Record<string, unknown>>
  /** Files and folders that count among the environment's files although they were not found, and those that do not count; as they were typed. */
  readonly include: readonly string[]
  readonly exclude: readonly string[]
  /** The module that builds the network, where that is a model of one's own. */
  readonly networkModule: OwnModule | null
  /** The user's program that learns in the place of a learner of ours; null: none does. */
  readonly program: ProgramOffer | null
  /** Where the peers of a scheduler's job meet; absent: `run` alone says how this peer comes to its run. */
  readonly rendezvous?: Rendezvous
  /** null: the first free default folder. */
  readonly dataDir: string | null
  /** What trusted peers call this one; absent: its host's name. */
  readonly peerName?: string
  /** Where further peers are launched; absent: nowhere. */
  readonly hosts?: readonly Host[]
  /** Multiaddrs to listen on. */
  readonly listen: readonly string[]
  readonly announce: readonly string[]
  readonly mdns: boolean
  /** Browsers may take part, by the page that is served at the swarm's port. */
  readonly browsers: boolean
  readonly engine: EngineName
  readonly deterministic: boolean
  /** Cores that environment workers and kernel threads may keep busy. */
  readonly cores: number
  readonly chosen: readonly Chosen[]
  /** Threads of the engine over which large batches are split; unless they are `chosen`, at most. */
  readonly threads: number
  /** Threads that act beside the learner's; 0: none. */
  readonly actors: number
  /** Whether a run of others may start Python here, with the environments installed for it. */
  readonly allowPython: boolean
  /** The key of a private swarm: a file, or the key itself in hex, from an invitation. */
  readonly swarmKey: { readonly file: string } | { readonly hex: string } | null
  /** File with the ids of the peers that may take part; null: everyone may. */
  readonly allow: string | null
  /** Quotas of authors per address hold for private and loopback addresses, too. */
  readonly strictQuotas: boolean
  /** Whether all peers are trusted, also without the run's secret: by a key, a list, because all are on this machine, or because the user says so. */
  readonly trust: boolean
  /** Present where the user says so. */
  readonly trustGiven?: true
  /** Keeps places for peers behind NAT, and passes their control messages on. */
  readonly relay: boolean
  /** Asks the router to open the port. */
  readonly upnp: boolean
  /** How far behind other programs it stands for the processor, of 19; null: as it was started. */
  readonly nice: number | null
  /** Files of metrics that are written into the folder `metrics` of the data folder. */
  readonly metrics: readonly MetricFile[]
  /** Where the dashboard listens; null: nowhere. Port 0: any free one. */
  readonly http: { readonly host: string; readonly port: number } | null
  readonly until: Until
  /** Overrides the environment's threshold. */
  readonly threshold: number | null
  /** Environment steps between evaluations; null: none. */
  readonly evalEvery: number | null
  readonly minPeriodMs: number
  /** Environment steps a second at most; null: as many as it can. */
  readonly maxStepsPerSecond: number | null
  /** Between two checkpoints. */
  readonly checkpointMs: number
  /** A file whose weights a new run begins with; null: those drawn from its seed. */
  readonly initFrom: string | null
  /** Whether checkpoints hold the replay memory. */
  readonly checkpointReplay: boolean
  /** Follows the run without learning. */
  readonly observe: boolean
  /** What a run may need here; checked before a run is joined. */
  readonly maxMemoryBytes: number
  /** Memory of the process beyond which it leaves with exit code 75; null: most of what the machine has. */
  readonly memoryLimitBytes: number | null
  /** Hidden, for tests: training holds until this many peers are alive. */
  readonly waitForPeers: number
  /** The flags as they were typed, for the commands that this peer suggests. */
  readonly typed?: Flags
}

/** Where settings come from. Values are as the command line or the YAML parser gives them. */
export interface SettingsSources {
  readonly command: 'start' | 'join'
  /** Addresses to join, or an invitation. */
  readonly addresses: readonly string[]
  readonly flags: Readonly<Record<string, unknown>>
  /** The flags as they were typed, where the caller has resolved some of `flags`. */
  readonly typed?: Readonly<Record<string, unknown>>
  readonly file: { readonly path: string; readonly values: unknown } | null
  /** Registered by the caller already. */
  readonly modules?: readonly OwnModule[]
  /** Read by the caller already, from where `network` says. */
  readonly networkModule?: OwnModule | null
  /** Read by the caller already, from where `program` says. */
  readonly program?: ProgramOffer | null
  /** What the caller found wrong already. */
  readonly faults?: readonly Fault[]
  /** Cores that this process may use, from which the default of `--cores` follows; absent: one. */
  readonly cores?: number
  /** Of the process, for `--rendezvous auto`. */
  readonly variables?: Variables
  /** The seed of a new run for which none is given. */
  readonly randomSeed: number
}

/** What can differentiate a model of one's own. */
const OWN_MODEL_ENGINE = engineWith('customModels')

/** This machine only, and never in the way of another daemon. */
const DEFAULT_HTTP = { host: '127.0.0.1', port: 0 }

const THIS_MACHINE = ['/ip4/127.0.0.1/tcp/0']
const ALL_INTERFACES = ['/ip4/0.0.0.0/tcp/0', '/ip6/::/tcp/0']

export function defaultListen(lan: boolean): readonly string[] {
  return lan ? ALL_INTERFACES : THIS_MACHINE
}

export function defaultEngine(hasOwnModel: boolean): PeerSettings['engine'] {
  return hasOwnModel ? OWN_MODEL_ENGINE : DEFAULT_ENGINE
}

/**
 * Throws one GrapevineError for all faults: its message has a line for each, `data.faults` lists them with their codes (`usage`, `malformed`,
 * `unknown_environment`, `unknown_algorithm`, `unknown_preset`, `hyperparameter`), and its own code is theirs when they agree, else `usage`.
 */
export function resolveSettings(sources: SettingsSources): PeerSettings {
  const faults = new Faults(sources.faults ?? [])
  const { file } = sources
  const inFile = readGiven(file?.values ?? {}, sources.command, file?.path ?? null, faults)
  const onLine = readGiven(sources.flags, sources.command, null, faults)
  // An address on the command line also wins over a file that turns the dashboard off.
  const given = { ...inFile, ...(onLine.http === undefined ? {} : { 'no-http': false }), ...onLine }
  // Only a new run of a built-in learner takes hyperparameters; elsewhere they are refused under the name that was typed.
  const takesNames = sources.command === 'start' && !given.resume && sources.program == null && !faults.has('algo')
  const usual = defaultAlgorithm(given.env ?? DEFAULT_ENVIRONMENT)
  if (takesNames && given.search) given.algo ??= algorithmToSearch(usual, given.search)
  const named = (set: Assigned = {}) => (takesNames ? underOurNames(given.algo ?? usual, set, faults) : set)
  const assigned = { ...named(inFile.set), ...named(onLine.set) }
  const target = readJoinWords(sources.addresses)
  for (const { code, message } of target.faults) faults.add(code, message)
  const run = chooseRun(sources, given, assigned, target, faults)
  const minPeriodMs = wholeAssignment('minPeriodMs', assigned, 0, MAX_MIN_PERIOD_MS, faults) ?? DEFAULT_MIN_PERIOD_MS
  const checkpointSeconds = wholeAssignment('checkpointSeconds', assigned, 1, MAX_CHECKPOINT_SECONDS, faults) ?? DEFAULT_CHECKPOINT_SECONDS
  const maxStepsPerSecond = wholeAssignment('maxStepsPerSecond', assigned, 1, MAX_STEPS_PER_SECOND, faults) ?? null
  // Threads that act are of no use to an observer, and cannot run a model of one's own.
  const isAgents = (sources.modules ?? []).some(({ file: module }) => namedSource(module)?.kind === 'program')
  const hosts = given.hosts?.map((host) => (given.cores === undefined ? host : { cores: given.cores, ...host }))
  if (hosts !== undefined) refuseWithHosts(sources.command, given, isAgents || sources.program != null, faults)
  const beside = hosts?.find(isLocal)?.peers
  const cores = given.cores ?? (beside === undefined ? defaultCores(sources.cores ?? 1) : coresOfEach(sources.cores ?? 1, beside + 1))
  const threadCores = given.observe === true || given.network !== undefined || isAgents ? 1 : cores
  const actors = actorCount(given, threadCores)
  if (actors === 'not deterministic')
    faults.add('usage', `${flag('deterministic', true)} needs ${flag('actors', 0)}: threads differ in their order each time.`)
  const engine = given.engine ?? defaultEngine(given.network !== undefined)
  if (!ENGINES[engine].threads && typeof given.threads === 'number' && given.threads > 1)
    faults.add(
      'usage',
      `${flag('threads', given.threads)} needs ${flag('engine', engineWith('threads'))}: ${engine} has threads of its own.`,
    )
  if (given.network !== undefined && !ENGINES[engine].customModels)
    faults.add(
      'usage',
      `${flag('network')} needs ${flag('engine', OWN_MODEL_ENGINE)}, which is its default: a custom model runs on TensorFlow.js alone.`,
    )
  if (given.network !== undefined && typeof actors === 'number' && actors > 0)
    faults.add(
      'usage',
      `${flag('network')} needs ${flag('actors', 0)}: threads that act share the memory of the engine wasm, which runs no custom model.`,
    )
  if (isAgents && typeof actors === 'number' && actors > 0)
    faults.add('usage', `${flag('actors')} makes no sense with agents, which act by themselves; leave it out.`)
  if (isAgents && given['eval-every'] !== undefined)
    faults.add(
      'usage',
      `${flag('eval-every')} needs an environment that can be played at any time, and agents step theirs themselves; leave it out.`,
    )
  if (isAgents && given.search)
    faults.add(
      'usage',
      `${flag('search')} needs an environment that can be played at any time, and agents step theirs themselves; leave it out.`,
    )
  if (given.observe === true) refuseLearning(sources.command, given, faults)
  if (sources.program != null) refuseOwnLearner(given, assigned, faults)
  const rendezvous = sources.command === 'start' ? rendezvousOf(given, sources.variables ?? {}, faults) : null
  const lan = given.lan === true
  const listen = given.listen ?? defaultListen(lan || rendezvous?.lan === true || hasRemote(hosts))
  if (given.upnp === true && listen.every(isLoopback))
    faults.add(
      'usage',
      `${flag('upnp', true)} needs ${flag('lan', true)} or ${flag('listen')}: a router opens no port of an address that is for this machine only.`,
    )
  const isKnown = given['swarm-key'] !== undefined || target.swarmKey !== null || given.allow !== undefined || hasRemote(hosts)
  const trust = given.trust === true || isKnown || [...listen, ...(given.announce ?? []), ...target.addresses].every(isLoopback)
  faults.throwAny()
  return deepFreeze({
    run,
    continues: given.continue === true,
    modules: sources.modules ?? [],
    // Without the defaults of a new run, which one that is continued may not have.
    environmentOptions: environmentOptions(assigned, !('newRun' in run) || sourceOf(run.newRun.environment).inPython),
    include: given.include ?? [],
    exclude: given.exclude ?? [],
    networkModule: sources.networkModule ?? null,
    program: sources.program ?? null,
    dataDir: given['data-dir'] ?? (typeof given.resume === 'string' && !isRunDigits(given.resume) ? given.resume : null),
    ...(given['peer-name'] === undefined ? {} : { peerName: given['peer-name'] }),
    ...(rendezvous === null ? {} : { rendezvous }),
    ...(hosts === undefined ? {} : { hosts }),
    listen,
    announce: given.announce ?? [],
    mdns: lan && given['no-mdns'] !== true,
    browsers: given.browsers === true,
    engine,
    deterministic: given.deterministic === true,
    cores,
    chosen: [
      ...(['actors', 'threads'] as const).filter((name) => typeof given[name] === 'number'),
      ...('environments' in assigned ? (['environments'] as const) : []),
    ],
    threads: engineThreads(given, actors === 'not deterministic' ? 0 : actors, ENGINES[engine].threads ? threadCores : 1),
    actors: actors === 'not deterministic' ? 0 : actors,
    // Who names the task has allowed it.
    allowPython: given['allow-python'] === true || (sources.modules ?? []).some(({ file }) => namedSource(file)?.inPython),
    // A file that was named wins over the key of an invitation.
    swarmKey: given['swarm-key'] === undefined ? target.swarmKey : { file: given['swarm-key'] },
    allow: given.allow ?? null,
    strictQuotas: given['strict-quotas'] === true,
    trust,
    ...(given.trust === true ? { trustGiven: true as const } : {}),
    relay: given.relay === true,
    upnp: given.upnp === true,
    nice: given.nice ?? null,
    metrics: given.metrics ?? [],
    http: given['no-http'] === true ? null : (given.http ?? DEFAULT_HTTP),
    until: given.until ?? { kind: 'forever' },
    threshold: given.threshold ?? null,
    evalEvery: given['eval-every'] ?? null,
    minPeriodMs,
    maxStepsPerSecond,
    checkpointMs: 1_000 * checkpointSeconds,
    initFrom: given['init-from'] ?? null,
    observe: given.observe === true,
    checkpointReplay: given['checkpoint-replay'] === true,
    maxMemoryBytes: given['max-memory'] ?? DEFAULT_MAX_MEMORY_BYTES,
    memoryLimitBytes: given['max-memory'] ?? null,
    waitForPeers: given['wait-for-peers'] ?? 0,
    typed: typedFlags(withSearchText(sources.typed ?? sources.flags)),
  })
}

/** An observer learns nothing, so what learning needs has no meaning for it. */
function refuseLearning(command: 'start' | 'join', given: GivenSettings, faults: Faults): void {
  if (command === 'start' && (given.resume === undefined || given.resume === false))
    faults.add(
      'usage',
      `${flag('observe', true)} follows a run of others, and start creates a new one with nobody to follow; use grapevine join ADDRESS --observe.`,
    )
  const needs = [
    ['eval-every', given['eval-every'] !== undefined, 'evaluate its checkpoints with grapevine eval'],
    ['until', given.until !== undefined && given.until.kind !== 'minutes', `choose ${flag('until', 'minutes=M')}`],
    ['actors', typeof given.actors === 'number' && given.actors > 0, 'leave it out'],
  ] as const
  for (const [name, isGiven, instead] of needs) {
    if (isGiven)
      faults.add('usage', `${flag(name)} counts what this peer learns, and with ${flag('observe', true)} it learns nothing; ${instead}.`)
  }
}

/** What only a learner of Grapevine's own knows how to do, with what a program does instead. */
const OF_OWN_LEARNERS: Readonly<Record<string, string>> = {
  'eval-every': 'evaluate there, and pass the returns on',
  until: 'end your loop there',
  network: 'the model is made there',
  engine: 'what computes is chosen there',
  threads: 'what computes is chosen there',
  actors: 'environments are stepped there',
  cores: 'environments are stepped there',
  deterministic: 'seeds are set there',
  'checkpoint-replay': 'keep there what you need beside the parameters',
  observe: 'to follow the run, open the dashboard of one of its peers',
  browsers: 'a browser cannot run it',
}

function refuseOwnLearner(given: GivenSettings, assigned: Assigned, faults: Faults): void {
  const chosen: Readonly<Record<string, unknown>> = { ...given, until: given.until?.kind === 'minutes' ? undefined : given.until }
  const named = Object.entries(OF_OWN_LEARNERS).filter(([name]) => (chosen[name] ?? false) !== false)
  if ('maxStepsPerSecond' in assigned) named.push(['set maxStepsPerSecond', 'slow your loop down there'])
  for (const [name, instead] of named)
    faults.add('usage', `${flag(name)} is for the built-in learners, and your training loop trains this run: ${instead}.`)
}

function deepFreeze<T>(value: T): T {
  if (value !== null && typeof value === 'object') for (const part of Object.values(Object.freeze(value))) deepFreeze(part)
  return value
}
