/**
 * The local settings of one daemon, resolved and frozen. Settings that all peers must agree on are in the run's manifest instead, which
 * settings/new-run.ts proposes.
 *
 * Local settings come from flags and from a file, both read by one schema under the same names. A flag overrides the file, and the file
 * overrides the preset. All errors are reported at once, each as a sentence that names the flag or field and its allowed values.
 */

import { DEFAULT_ENGINE, ENGINES, engineWith } from '../engines/capabilities.ts'
import { namedSource, sourceOf } from '../envs/identity/source.ts'
import type { BackendName, EngineName, OwnModule } from '../ports/learner-settings.ts'
import type { Chosen } from '../ports/machine.ts'
import type { ProgramOffer } from '../ports/program.ts'
import { isLoopback } from '../util/addresses/address.ts'
import { flag } from '../util/advice.ts'
import { type Flags, typedFlags } from '../util/shell/command.ts'
import type { Origin } from './asked.ts'
import { type Assigned, environmentOptions, isOn, keptSizes, wholeAssignment } from './assignments.ts'
import { type EvalEnvSettings, readEvalEnv, withoutEvalEnv } from './eval-env.ts'
import { type Fault, Faults } from './faults.ts'
import { copiedSettings, MAX_THREADS } from './flag-table.ts'
import type { CopiedSettings, GivenSettings } from './flags.ts'
import { readGiven } from './given.ts'
import { readJoinWords } from './join-words.ts'
import {
  DEFAULT_CHECKPOINT_SECONDS,
  DEFAULT_MAX_MEMORY_BYTES,
  DEFAULT_MIN_PERIOD_MS,
  MAX_CHECKPOINT_SECONDS,
  MAX_MIN_PERIOD_MS,
  MAX_STEPS_PER_SECOND,
} from './limits.ts'
import { gpuConflict } from './machines/gpu.ts'
import { type Host, hasRemote, REQUIREMENTS_NEED_HOSTS, refuseWithHosts, VARIABLES_NEED_HOSTS } from './machines/hosts.ts'
import { localRankOf, plannedPeersOf, shareOfMachine } from './machines/ranks.ts'
import { type Rendezvous, rendezvousOf, type Variables } from './machines/rendezvous.ts'
import { chooseRun, isRunDigits, type RunChoice } from './run-choice.ts'
import { untilTimesteps } from './sb3/entry.ts'
import { withSearchText } from './search/read.ts'
import type { UntilGiven } from './until.ts'

export type Until = UntilGiven | { readonly kind: 'forever' }

/** Most local flags are copied unchanged into a field of `CopiedSettings` (flag-table.ts). The fields below are computed. */
export interface PeerSettings extends CopiedSettings, EvalEnvSettings {
  /** The run to create, resume or join. With `--continue`, it applies only if the data folder holds no run. */
  readonly run: RunChoice
  /** The modules of custom environments, which the learner's thread must load. */
  readonly modules: readonly OwnModule[]
  /**
   * The environment's options as given on this machine. For an existing run, these are only the options that may differ between machines or
   * that every peer must give again.
   */
  readonly environmentOptions: Readonly<Record<string, unknown>>
  /** True for a peer of a simulation. */
  readonly isSimulated?: boolean
  /** For printed commands, once the run is known: the `--set` names of its private arguments, and the settings file that holds them. */
  readonly privateArguments?: { readonly names?: readonly string[]; readonly file?: string }
  /** For the join command, once the run is known: its arguments that are no texts, which a resumed peer need not have given. */
  readonly publicArguments?: Readonly<Record<string, unknown>>
  /** For printed commands, if this command did not create the run: the flags that give a new run the same settings. */
  readonly runFlags?: Flags
  /** For printed commands: the path of a checkpoint of the run, if the data folder stands for a later run. */
  readonly runCheckpoint?: string
  /** The module that builds a custom model. */
  readonly networkModule: OwnModule | null
  /** The user's training loop, or null if a built-in learner trains. */
  readonly program: ProgramOffer | null
  /** Where the peers of a scheduler's job meet. */
  readonly rendezvous?: Rendezvous
  readonly peerName?: string
  /** Unless `chosen` lists it, the plan may replace the default engine by the one for GPUs. */
  readonly engine: EngineName
  /** The TensorFlow.js backend. If absent, the first that works on this machine is used. */
  readonly backend?: BackendName
  readonly hosts?: readonly Host[]
  /** The number of training peers that `--hosts` or a scheduler starts. Absent for a custom training loop. */
  readonly plannedPeers?: number
  /** The number of peers that `--hosts` or a scheduler starts on this machine, if there are several. */
  readonly localPeers?: number
  /** This peer's place among those `localPeers`, from 0. */
  readonly localRank?: number
  /** The id that the peers of one launcher share, to keep their numbers of `{index}` apart. */
  readonly indexGroup?: string
  /** The requirements file that hosts install. */
  readonly requirements?: string
  /** The names of the variables whose values hosts get. The values are never a setting. */
  readonly envVars?: readonly string[]
  readonly cores: number
  /** The settings that the user gave explicitly, and that automatic tuning for this machine must therefore not change. */
  readonly chosen: readonly Chosen[]
  /** The number of engine threads. It is only an upper limit unless `chosen` lists it. */
  readonly threads: number
  readonly actors: number
  /** The key of a private swarm: its file, or the key itself in hex from an invite token. Null if the swarm has no key. */
  readonly swarmKey: { readonly file: string } | { readonly hex: string } | null
  /** Set by `--open-swarm`: the key and the allow-list that the data folder remembers for the run no longer apply. */
  readonly opensSwarm?: true
  /** Set if the user gave `--trust`. The field `trust` is also true with a swarm key, an allow-list, or only loopback addresses. */
  readonly trustGiven?: true
  /** Set if the user gave `--http`. Otherwise the dashboard needs its token, also on loopback. */
  readonly httpGiven?: true
  readonly until: Until
  readonly minPeriodMs: number
  /** False turns gradient averaging off. If absent, the peer averages gradients whenever that speeds training up. */
  readonly averageGradients?: false
  /** The limit on environment steps per second, or null for none. */
  readonly maxStepsPerSecond: number | null
  /** Set by a call of `train` without restarts: an environment that keeps failing then ends the run, and is not waited for. */
  readonly endsAtOutage?: true
  readonly checkpointMs: number
  /** The file with a new run's initial weights. If null, they are drawn from the run's seed. */
  readonly initFrom: string | null
  /** The file or Minari dataset from which a new run's policy is cloned. */
  readonly demonstrations?: string
  /** The most memory that a run may need on this peer, in bytes. A run is checked against this limit before the peer joins it. */
  readonly maxMemoryBytes: number
  /** The flags as they were typed, for the commands that this peer suggests. */
  readonly typed?: Flags
}

/** Where settings come from. Values are as the command line or the YAML parser gives them. */
export interface SettingsSources {
  readonly command: 'start' | 'join'
  /** The addresses to join, or an invite token. */
  readonly addresses: readonly string[]
  readonly flags: Readonly<Record<string, unknown>>
  /** The flags as they were typed, if the caller has already resolved some values in `flags`. */
  readonly typed?: Readonly<Record<string, unknown>>
  readonly file: (Origin & { readonly values: unknown }) | null
  /** The custom environments that the caller has already registered. */
  readonly modules?: readonly OwnModule[]
  /** The module that `network` names, which the caller has already read. */
  readonly networkModule?: OwnModule | null
  /** The training loop's description that `program` names, which the caller has already read. */
  readonly program?: ProgramOffer | null
  /** Faults that the caller has already found. */
  readonly faults?: readonly Fault[]
  /** True if the custom environment is not loaded. The result is then useless, and only the faults of the other settings count. */
  readonly isUnloaded?: boolean | undefined
  /** The number of cores that this process may use, from which the default of `--cores` is derived. Taken as 1 if absent. */
  readonly cores?: number
  /** The process's environment variables, for `--rendezvous auto` and a scheduler's ranks. */
  readonly variables?: Variables
  /** The seed that a new run gets if the user gave no seed. */
  readonly randomSeed: number
  readonly isSimulated?: boolean
}

/** The engine that can train a custom model. */
const OWN_MODEL_ENGINE = engineWith('customModels')

/** The dashboard's default address: loopback and a free port, so that daemons do not collide. */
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
 * The number of actor threads. `auto` gives one thread per core except the learner's core, or no threads with `--deterministic`, because
 * actor threads are not reproducible.
 */
function actorCount({ actors, deterministic }: GivenSettings, cores: number): number | 'not deterministic' {
  if (actors === 'auto') return deterministic === true ? 0 : Math.max(0, cores - 1)
  return deterministic === true && actors !== undefined && actors > 0 ? 'not deterministic' : (actors ?? 0)
}

/**
 * The number of engine threads, by default the cores that actor threads leave free. This default is an upper limit: a peer starts only as
 * many threads as the run's batch size can keep busy.
 */
function engineThreads({ threads }: GivenSettings, actors: number, cores: number): number {
  return typeof threads === 'number' ? threads : Math.min(MAX_THREADS, Math.max(1, cores - actors))
}

/**
 * Resolves all sources into settings. It throws one GrapevineError for all faults, whose message has a line for each. `data.faults` lists
 * them with their codes (such as `usage`, `malformed`, `unknown_environment`, `unknown_algorithm`, `unknown_preset` or `hyperparameter`).
 * The error's own code is their common code, or `usage` if they differ.
 */
export function resolveSettings(sources: SettingsSources): PeerSettings {
  const faults = new Faults(sources.faults ?? [], sources.isUnloaded ? ['env'] : [])
  const { file } = sources
  const inFile = readGiven(file?.values ?? {}, sources.command, file?.path ?? null, faults)
  const onLine = readGiven(sources.flags, sources.command, null, faults)
  // An address on the command line also wins over a file that turns the dashboard off.
  const given = { ...inFile, ...(onLine.http === undefined ? {} : { 'no-http': false }), ...onLine }
  const sets = [withoutEvalEnv(inFile.set), withoutEvalEnv(onLine.set)]
  const assigned = { ...inFile.set, ...onLine.set }
  const origin = file === null ? undefined : { path: file.path, entry: file.entry, lines: file.lines }
  const target = readJoinWords(sources.addresses)
  for (const { code, message } of target.faults) faults.add(code, message)
  const run = chooseRun(sources, { given, sets, origin, isSimulated: sources.isSimulated }, target, faults)
  const averagesGradients = isOn('averageGradients', assigned, faults)
  const minPeriodMs = wholeAssignment('minPeriodMs', assigned, 0, MAX_MIN_PERIOD_MS, faults) ?? DEFAULT_MIN_PERIOD_MS
  const checkpointSeconds = wholeAssignment('checkpointSeconds', assigned, 1, MAX_CHECKPOINT_SECONDS, faults) ?? DEFAULT_CHECKPOINT_SECONDS
  const sizes = keptSizes(assigned, ('newRun' in run && run.newRun.given) || [], faults)
  const maxStepsPerSecond = wholeAssignment('maxStepsPerSecond', assigned, 1, MAX_STEPS_PER_SECOND, faults) ?? null
  const isAgents = (sources.modules ?? []).some(({ file: module }) => namedSource(module)?.kind === 'program')
  const evalEnv = readEvalEnv(given, assigned, isAgents || sources.program != null, faults)
  const hosts = given.hosts?.map((host) => (given.cores === undefined ? host : { cores: given.cores, ...host }))
  if (hosts !== undefined) refuseWithHosts(sources.command, given, isAgents || (sources.program != null && !sources.program.script), faults)
  if (given.requirements !== undefined && !hasRemote(hosts)) faults.add('usage', REQUIREMENTS_NEED_HOSTS)
  if (given['env-vars']?.length && hosts === undefined) faults.add('usage', VARIABLES_NEED_HOSTS)
  const { cores, localPeers } = shareOfMachine(given, sources.variables ?? {}, sources.cores ?? 1)
  // Actor threads cannot run a custom model. They are also of no use to an observer, which does not learn, or with agents, which are the
  // user's own programs that step their environments themselves.
  const threadCores = (given.observe === true && hosts === undefined) || given.network !== undefined || isAgents ? 1 : cores
  const actors = actorCount(given, threadCores)
  if (actors === 'not deterministic')
    faults.add('usage', `${flag('deterministic', true)} needs ${flag('actors', 0)}: threads differ in their order each time.`)
  const engine = given.engine ?? defaultEngine(given.network !== undefined)
  const { backend = 'auto', device = 'auto', deterministic = false } = given
  const conflict = gpuConflict({ device, engine, deterministic }, given.engine === undefined && given.network === undefined)
  if (conflict !== null && sources.program == null) faults.add('usage', conflict)
  if (backend !== 'auto' && !ENGINES[engine].backends && sources.program == null)
    faults.add(
      'usage',
      `${flag('backend', backend)} is a backend of TensorFlow.js; use ${flag('engine', engineWith('backends'))} with it, or leave it out.`,
    )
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
  if (given.until?.plateau) refuseWithPlateau(given, isAgents, faults)
  if (isAgents && given['eval-every'])
    faults.add(
      'usage',
      `${flag('eval-every')} needs an environment that can be played at any time, and agents step theirs themselves; leave it out.`,
    )
  if (isAgents && given.search)
    faults.add(
      'usage',
      `${flag('search')} needs an environment that can be played at any time, and agents step theirs themselves; leave it out.`,
    )
  // With `--hosts`, an observer accepts the flags about learning, because it passes them on to the peers that it launches.
  if (given.observe === true && hosts === undefined) refuseLearning(sources.command, given, faults)
  if (sources.program != null) refuseBuiltInLearnerFlags(given, assigned, faults)
  const rendezvous = sources.command === 'start' ? rendezvousOf(given, sources.variables ?? {}, faults) : null
  const plannedPeers = sources.program == null ? plannedPeersOf(given, sources.variables ?? {}) : null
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
  return deepFreeze<PeerSettings>({
    ...(copiedSettings(given) as CopiedSettings),
    run,
    modules: sources.modules ?? [],
    // The default options of a new run are left out, because a run that is resumed with these settings may not have those options.
    environmentOptions: environmentOptions(assigned, !('newRun' in run) || sourceOf(run.newRun.environment).inPython),
    ...evalEnv,
    ...(sources.isSimulated && { isSimulated: true }),
    networkModule: sources.networkModule ?? null,
    program: sources.program ?? null,
    dataDir: given['data-dir'] ?? (typeof given.resume === 'string' && !isRunDigits(given.resume) ? given.resume : null),
    ...(given['peer-name'] === undefined ? {} : { peerName: given['peer-name'] }),
    ...(rendezvous === null ? {} : { rendezvous }),
    ...(hosts === undefined ? {} : { hosts }),
    ...(plannedPeers === null ? {} : { plannedPeers }),
    ...(localPeers > 1 && { localPeers, localRank: localRankOf(given, sources.variables ?? {}) }),
    ...(given['index-group'] !== undefined && { indexGroup: given['index-group'] }),
    ...(given.requirements === undefined ? {} : { requirements: given.requirements }),
    ...(given['env-vars'] === undefined ? {} : { envVars: given['env-vars'] }),
    listen,
    mdns: lan && given['no-mdns'] !== true,
    engine,
    ...(backend !== 'auto' && { backend }),
    cores,
    chosen: [
      ...(['actors', 'threads'] as const).filter((name) => typeof given[name] === 'number'),
      ...sizes,
      ...(given.engine ? (['engine'] as const) : []),
    ],
    threads: engineThreads(given, actors === 'not deterministic' ? 0 : actors, ENGINES[engine].threads ? threadCores : 1),
    actors: actors === 'not deterministic' ? 0 : actors,
    // Naming a Python environment implies `--allow-python`.
    allowPython: given['allow-python'] === true || (sources.modules ?? []).some(({ file }) => namedSource(file)?.inPython),
    // `--swarm-key` takes precedence over the key in an invite token.
    swarmKey: given['swarm-key'] === undefined ? target.swarmKey : { file: given['swarm-key'] },
    ...(given['open-swarm'] === true && { opensSwarm: true as const }),
    trust,
    ...(given.trust === true ? { trustGiven: true as const } : {}),
    http: given['no-http'] === true ? null : (given.http ?? DEFAULT_HTTP),
    ...(given.http !== undefined && { httpGiven: true as const }),
    until: untilTimesteps(given.until, assigned) ?? { kind: 'forever' },
    minPeriodMs,
    ...(averagesGradients ? {} : { averageGradients: false as const }),
    maxStepsPerSecond,
    checkpointMs: 1_000 * checkpointSeconds,
    initFrom: given['init-from'] ?? null,
    ...(given.demonstrations !== undefined && { demonstrations: given.demonstrations }),
    maxMemoryBytes: given['max-memory'] ?? DEFAULT_MAX_MEMORY_BYTES,
    typed: typedFlags(withSearchText(sources.typed ?? sources.flags)),
  })
}

function refuseWithPlateau(given: GivenSettings, isAgents: boolean, faults: Faults): void {
  const obstacles = [
    [given['eval-every'] === 0, `needs evaluations, which ${flag('eval-every', 0)} turns off`],
    [isAgents, 'needs an environment that can be played at any time, and agents step theirs themselves'],
    [given.search, `judges one policy, and ${flag('search')} trains several`],
    [given.deterministic, `depends on measured times, which ${flag('deterministic', true)} rules out`],
  ] as const
  for (const [holds, why] of obstacles) if (holds) faults.add('usage', `${flag('until', 'plateau')} ${why}; choose another end.`)
}

/** An observer does not learn, so flags about learning are refused. */
function refuseLearning(command: 'start' | 'join', given: GivenSettings, faults: Faults): void {
  if (command === 'start' && (given.resume === undefined || given.resume === false))
    faults.add(
      'usage',
      `${flag('observe', true)} follows a run of others, and start creates a new one with nobody to follow; use grapevine join ADDRESS --observe.`,
    )
  const needs = [
    ['eval-every', Boolean(given['eval-every']), 'evaluate its checkpoints with grapevine eval'],
    ['until', given.until !== undefined && given.until.kind !== 'minutes', `choose ${flag('until', 'minutes=M')}`],
    ['actors', typeof given.actors === 'number' && given.actors > 0, 'leave it out'],
  ] as const
  for (const [name, isGiven, instead] of needs) {
    if (isGiven)
      faults.add('usage', `${flag(name)} counts what this peer learns, and with ${flag('observe', true)} it learns nothing; ${instead}.`)
  }
}

/** The flags that only the built-in learners support, each with advice for the user's training loop. */
const BUILT_IN_LEARNER_FLAGS: Readonly<Record<string, string>> = {
  'eval-every': 'evaluate there, and pass the returns on',
  until: 'end your loop there',
  network: 'the model is made there',
  engine: 'what computes is chosen there',
  device: 'move your model to its device there',
  backend: 'what computes is chosen there',
  threads: 'what computes is chosen there',
  actors: 'environments are stepped there',
  cores: 'environments are stepped there',
  deterministic: 'seeds are set there',
  'checkpoint-replay': 'keep there what you need beside the parameters',
  observe: 'to follow the run, open the dashboard of one of its peers',
  browsers: 'a browser cannot run it',
}

function refuseBuiltInLearnerFlags(given: GivenSettings, assigned: Assigned, faults: Faults): void {
  const chosen: Readonly<Record<string, unknown>> = {
    ...given,
    backend: given.backend !== 'auto' && given.backend,
    device: given.device !== 'auto' && given.device,
    until: given.until?.kind === 'minutes' ? undefined : given.until,
  }
  const named = Object.entries(BUILT_IN_LEARNER_FLAGS).filter(([name]) => (chosen[name] ?? false) !== false)
  if ('maxStepsPerSecond' in assigned) named.push(['set maxStepsPerSecond', 'slow your loop down there'])
  for (const [name, instead] of named)
    faults.add('usage', `${flag(name)} is for the built-in learners, and your training loop trains this run: ${instead}.`)
}

function deepFreeze<T>(value: T): T {
  if (value !== null && typeof value === 'object') for (const part of Object.values(Object.freeze(value))) deepFreeze(part)
  return value
}
