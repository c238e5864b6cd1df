/**
 * Every flag of `start` and `join`, in the order of the help. A row defines a flag's help, completion, key in settings files, Python
 * keyword and default. A local flag also gets its field in `PeerSettings` and `--dry-run`. After a change, `node scripts/flags.ts` updates
 * the library's types and docs/flags.md. This file is data only, because `--help` and the browser tab load it.
 */
import { BACKEND_NAMES, ENGINE_NAMES, usefulThreads } from '../engines/capabilities.ts'
import { MAX_ACTORS } from '../learn/limits.ts'
import { flag } from '../util/advice.ts'
import { MAX_CORES, MAX_EXPECTED_PEERS, MAX_NICENESS, MAX_PERIOD_UPDATES, MAX_SEED, MAX_WAIT_FOR_PEERS } from './limits.ts'

export interface Flag {
  /** The value's placeholder in the help. A switch has no placeholder. */
  readonly value?: string
  /** The name of a reader in flags.ts, a range of whole numbers, or a list of words with their name in messages. */
  readonly type:
    | string
    | { readonly min: number; readonly max: number; readonly or?: 'auto' }
    | { readonly noun: string; readonly words: readonly string[] }
  readonly help: string
  /**
   * The default, in the form that the reader returns. Without a default, a setting is false for a switch, empty for a list, and otherwise
   * null.
   */
  readonly default?: string | number
  /** Describes a default that depends on the machine or on other settings. */
  readonly otherwise?: string
  /** Whether the peers of `--hosts` inherit the flag: unchanged (true), or as `launch` adapts it to each host. */
  readonly inherited?: true | 'adapted'
  /** The flag's field in `PeerSettings`, if that is not its name in camel case. */
  readonly setting?: string
  /** True if `resolveSettings` combines this flag with others instead of copying its value. */
  readonly combined?: true
  readonly startOnly?: true
  /** Set for a flag that is meant for tests and for programs that start a daemon. Such a flag is never shown or suggested. */
  readonly hidden?: true
}

/** The largest value of `--threads`. The kernels split no batch into more parts than this. */
export const MAX_THREADS = usefulThreads(Number.MAX_SAFE_INTEGER)

type Flags = Readonly<Record<string, Flag>>

/** The flags that the run's creator decides. `join` and `--resume` refuse them. */
export const RUN_FLAGS = {
  env: { value: '<id>', type: 'environment', help: 'one of `grapevine envs`, or ./my-env.ts', default: 'CartPole-v1' },
  'usual-period': { value: '<n>', type: 'count', help: 'the default period of a printed run', hidden: true },
  algo: { value: '<id>', type: 'algorithm', help: 'algorithm', otherwise: 'chosen for the environment' },
  preset: { value: '<name>', type: 'preset', help: 'tuned hyperparameters; classic: plain ones', default: 'default' },
  seed: { value: '<n>', type: { min: 0, max: MAX_SEED }, help: 'seed of the weights and of the run', otherwise: 'random' },
  cooperation: {
    value: '<way>',
    type: { noun: 'way of cooperating', words: ['auto', 'gossip'] },
    help: 'auto, or gossip: only average, never wait',
    default: 'auto',
  },
  strategy: { value: '<name>', type: 'strategy', help: 'averaging: auto, broadcast, pairwise, push-sum, server, none', default: 'auto' },
  expect: { value: '<peers>', type: { min: 1, max: MAX_EXPECTED_PEERS }, help: 'expected number of peers; averaging is tuned for it' },
  partner: { value: '<rule>', type: 'partner', help: 'partners: all, random, matching, exponential, ring, groups, graph:FILE' },
  server: { value: '<peer>', type: 'peer', help: `with ${flag('strategy', 'server')}: which peer it is`, otherwise: 'this one' },
  codec: { value: '<name>', type: 'codec', help: 'parameter encoding: f32, f16, int8, subset:0.1', default: 'f32' },
  period: { value: '<updates>', type: { min: 1, max: MAX_PERIOD_UPDATES, or: 'auto' }, help: 'updates between averaging rounds, or auto' },
  moments: {
    value: '<policy>',
    type: { noun: 'policy of moments', words: ['local', 'averaged', 'reset'] },
    help: 'optimiser moments after averaging: local, averaged, reset',
    default: 'local',
  },
  outer: {
    value: '<step>',
    type: { noun: 'outer step', words: ['auto', 'rounds', 'none', 'nesterov'] },
    help: 'step after averaging: auto, rounds, nesterov, none',
    default: 'auto',
  },
  robust: { value: '<rule>', type: 'robust', help: 'robust aggregation: clip, median, trimmed, none', default: 'clip' },
  'share-experience': { value: '<x>', type: 'share', help: 'auto, adaptive, all, none, up to 0.2', otherwise: 'auto or none' },
  search: { value: '[ranges]', type: 'search', help: 'tune hyperparameters: default ranges, or NAME=LOW..HIGH,...' },
  'init-from': { value: '<file>', type: 'file', help: 'initial weights from an export or checkpoint' },
  demonstrations: { value: '<file>', type: 'file', help: 'episodes to imitate first: .npz, or a Minari dataset' },
  name: { value: '<text>', type: 'name', help: 'name of the run' },
} as const satisfies Flags

/** The flags that each peer sets for itself. */
export const LOCAL_FLAGS = {
  rendezvous: {
    value: '<addr>',
    type: 'rendezvous',
    help: 'same command on all machines: meet at HOST:PORT, or auto',
    startOnly: true,
    combined: true,
  },
  resume: {
    value: '[folder|run]',
    type: 'resume',
    help: 'resume the last run of a data folder, or a named run',
    startOnly: true,
    combined: true,
  },
  hosts: { value: '<list|file>', type: 'hosts', help: 'also start peers over ssh: a,b:4,localhost:2', startOnly: true, combined: true },
  requirements: {
    value: '<file>',
    type: 'file',
    help: 'install these Python packages, and Node, on the hosts',
    startOnly: true,
    combined: true,
  },
  'env-vars': {
    value: '<names>',
    type: 'variables',
    help: "give the hosts this machine's values of these variables: A,B",
    startOnly: true,
    combined: true,
  },
  set: { value: '<key=value>', type: 'set', help: 'a hyperparameter, or env.OPTION; repeatable', inherited: 'adapted', combined: true },
  include: { value: '<path>', type: 'paths', help: "also compare this file or folder with other peers'; repeatable", inherited: 'adapted' },
  exclude: { value: '<path>', type: 'paths', help: 'do not compare this file or folder; repeatable', inherited: 'adapted' },
  accept: { value: '<code>', type: 'findings', help: 'train despite the refusal with this code; repeatable', inherited: true },
  'data-dir': { value: '<folder>', type: 'folder', help: 'where to keep key and state', otherwise: '~/.grapevine/default' },
  'peer-name': {
    value: '<text>',
    type: 'name',
    help: 'what other peers call this one',
    otherwise: "the host's name and the id's end",
    combined: true,
  },
  listen: { value: '<addr>', type: 'listen', help: 'address to listen on; repeatable', otherwise: '127.0.0.1:0' },
  announce: { value: '<addr>', type: 'announce', help: 'address to advertise instead; repeatable' },
  lan: { type: 'switch', help: 'listen on all interfaces and find peers by mDNS', inherited: 'adapted', setting: 'mdns' },
  browsers: { type: 'switch', help: 'let browsers take part: prints a link to open' },
  'no-mdns': { type: 'switch', help: `with ${flag('lan', true)}: do not look for peers`, combined: true },
  metrics: { value: '<files>', type: 'metrics', help: 'write metrics/ into the data folder: tensorboard,csv', inherited: true },
  nice: { value: '<n>', type: { min: 0, max: MAX_NICENESS }, help: 'lower the CPU priority (niceness 0 to 19)', inherited: true },
  http: { value: '<addr:port>', type: 'http', help: 'where the dashboard listens', otherwise: '127.0.0.1, a free port' },
  'no-http': { type: 'switch', help: 'no dashboard', combined: true },
  device: { value: '<name>', type: 'device', help: 'auto (a GPU if faster), cpu, gpu, cuda:N, mps', default: 'auto', inherited: true },
  engine: {
    value: '<name>',
    type: { noun: 'engine', words: ENGINE_NAMES },
    help: 'compute engine: wasm, webgpu, tfjs',
    otherwise: 'by the device',
    inherited: 'adapted',
    combined: true,
  },
  backend: {
    value: '<name>',
    type: { noun: 'backend', words: ['auto', ...BACKEND_NAMES] },
    help: 'of tfjs: auto, tensorflow (native), wasm, cpu',
    default: 'auto',
    inherited: true,
    combined: true,
  },
  network: {
    value: '<module>',
    type: 'module',
    help: 'a custom tf.LayersModel: ./my-model.ts (tfjs)',
    inherited: 'adapted',
    combined: true,
  },
  cores: {
    value: '<n>',
    type: { min: 1, max: MAX_CORES },
    help: 'cores for shards, workers and kernels',
    otherwise: 'all',
    inherited: 'adapted',
    combined: true,
  },
  actors: {
    value: '<n>',
    type: { min: 0, max: MAX_ACTORS, or: 'auto' },
    help: 'actor threads beside the learner: a number or auto',
    default: 0,
    inherited: 'adapted',
    combined: true,
  },
  threads: {
    value: '<n>',
    type: { min: 1, max: MAX_THREADS, or: 'auto' },
    help: 'threads for batches of 1024 or more: 1 to 16',
    default: 'auto',
    inherited: 'adapted',
    combined: true,
  },
  deterministic: { type: 'switch', help: 'make a single peer reproducible from its seed' },
  'allow-python': { type: 'switch', help: 'allow joining runs with a Python environment (gym:...)' },
  'swarm-key': {
    value: '<file>',
    type: 'file',
    help: 'take part in a private swarm, with its key (keygen)',
    inherited: 'adapted',
    combined: true,
  },
  allow: { value: '<file>', type: 'file', help: 'allow only these peers: their ids, one per line' },
  'open-swarm': { type: 'switch', help: 'drop the key and allow-list that the run remembers', inherited: 'adapted', combined: true },
  relay: { type: 'switch', help: 'let peers behind NAT meet through this one (control only)' },
  upnp: { type: 'switch', help: 'ask the router to open the port' },
  trust: { type: 'switch', help: 'trust all peers, also those without the invite token', inherited: true },
  'strict-quotas': { type: 'switch', help: 'apply per-address peer quotas to private addresses too', inherited: true },
  continue: { type: 'switch', help: 'resume the run in the data folder, if there is one', setting: 'continues' },
  observe: { type: 'switch', help: 'follow the run without learning or averaging' },
  'checkpoint-replay': {
    type: 'switch',
    help: 'include the replay buffer in checkpoints',
    otherwise: 'in the last one, or if steps are slow',
    inherited: true,
  },
  'max-memory': {
    value: '<size>',
    type: 'size',
    help: 'exit if this peer uses more memory: 512MiB, 2GiB',
    inherited: true,
    setting: 'memoryLimitBytes',
  },
  until: {
    value: '<goal>',
    type: 'until',
    help: 'stop at: solved, plateau, success=R, steps=N, total=N, minutes=M',
    inherited: true,
    combined: true,
  },
  threshold: { value: '<return>', type: 'number', help: 'mean return that counts as solved', inherited: true },
  'eval-every': {
    value: '<steps>',
    type: { min: 0, max: Number.MAX_SAFE_INTEGER },
    help: 'steps between evaluations; 0: none',
    otherwise: 'by time',
    inherited: true,
  },
  'eval-env': {
    value: '<id>',
    type: 'evalEnvironment',
    help: 'evaluation environment; its options: evalEnv.OPTION',
    inherited: 'adapted',
    combined: true,
  },
  baseline: { value: '<rule>', type: 'file', help: 'your own controller, for the summary to compare: FILE or FILE:NAME' },
  'wait-for-peers': { value: '<n>', type: { min: 0, max: MAX_WAIT_FOR_PEERS }, help: 'peers to wait for', default: 0, hidden: true },
  'planned-peers': {
    value: '<n>',
    type: { min: 1, max: MAX_EXPECTED_PEERS },
    help: "the launcher's count of the peers that train",
    inherited: true,
    hidden: true,
    combined: true,
  },
  'local-peers': { value: '<n>', type: 'count', help: "the launcher's count of the peers on this machine", hidden: true, combined: true },
  'local-rank': {
    value: '<n>',
    type: { min: 0, max: MAX_EXPECTED_PEERS },
    help: "this peer's place among those on this machine",
    hidden: true,
    combined: true,
  },
  'index-group': { value: '<id>', type: 'launch', help: 'the id of the launch, whose peers share {index}', hidden: true, combined: true },
  'run-options': { value: '<json>', type: 'json', help: "the environment's options, for a host's check", hidden: true, combined: true },
  'run-single': { value: '<json>', type: 'json', help: "a run's single instance, for a host's check", hidden: true, combined: true },
  program: { value: '<folder>', type: 'file', help: "where the user's training loop describes itself", hidden: true, combined: true },
} as const satisfies Flags

/** The flags that only the command line takes. A settings file and the libraries do not accept them. */
export const COMMAND_FLAGS: Flags = {
  config: { value: '<file>', type: 'file', help: 'YAML file of these settings; flags override it' },
  detach: { type: 'switch', help: "exit once the hosts' peers train", startOnly: true },
  quiet: { type: 'switch', help: 'print only solved, warnings and errors' },
  verbose: { type: 'switch', help: 'log more detail (stderr)' },
  json: { type: 'switch', help: 'events as JSON lines on stdout' },
  'dry-run': { type: 'switch', help: 'print the resolved settings and exit' },
}

export const FLAGS: Flags = { ...RUN_FLAGS, ...LOCAL_FLAGS, ...COMMAND_FLAGS }

/** Types whose value is a list. */
const LISTS: readonly Flag['type'][] = ['paths', 'findings', 'variables', 'listen', 'announce', 'metrics']

/** Types whose flags may be given more than once. */
export const REPEATABLE: readonly Flag['type'][] = ['paths', 'findings', 'listen', 'announce', 'set', 'search', 'hosts', 'until']

/** A local flag's field in `PeerSettings`. */
export function settingOf(name: string): string {
  return FLAGS[name]?.setting ?? name.replace(/-./g, (letters) => letters[1]!.toUpperCase())
}

/**
 * The local flags that are not `combined`, as fields of `PeerSettings` with the given value or the default. The result's exact type is
 * `CopiedSettings`.
 */
export function copiedSettings(given: Readonly<Record<string, unknown>>): Readonly<Record<string, unknown>> {
  const unset = ({ type, otherwise }: Flag) => (type === 'switch' && otherwise === undefined ? false : LISTS.includes(type) ? [] : null)
  const rows = Object.entries<Flag>(LOCAL_FLAGS).filter(([, row]) => !row.combined)
  return Object.fromEntries(rows.map(([name, row]) => [settingOf(name), given[name] ?? row.default ?? unset(row)]))
}
