/**
 * The schema of what a person may set, by flag or in a file, under the flags' names. Values may come as text (flags) or as YAML gives them;
 * `settings.ts` makes the settings of a peer of them.
 * Each message completes a sentence that begins with the name of the flag or field.
 */
import { z } from 'zod'
import { ROBUST_RULES } from '../average/combine.ts'
import { ENGINE_NAMES, usefulThreads } from '../engines/capabilities.ts'
import { environmentMeant, listEnvironments } from '../envs/registry.ts'
import { gymnasiumId, sourceOf } from '../envs/source.ts'
import { ALGORITHMS, algorithmsWith } from '../learn/algorithms/registry.ts'
import { MAX_ACTORS } from '../learn/limits.ts'
import { peerIdBytes } from '../util/addresses/peer-id.ts'
import { nearest } from '../util/nearest.ts'
import { readSet } from './assignments.ts'
import { MAX_CORES, MAX_EXPECTED_PEERS, MAX_PERIOD_UPDATES, MAX_WAIT_FOR_PEERS } from './limits.ts'
import { readHosts } from './machines/hosts.ts'
import {
  addresses,
  ofOneHost,
  readCodec,
  readFileName,
  readHttp,
  readMemory,
  readMetrics,
  readName,
  readPartner,
  readPaths,
  readShare,
  readUntil,
  yesOrNo,
} from './readers.ts'
import { readSearch } from './search/read.ts'
import { strategyNames } from './strategy-names.ts'
import { asNumber, chosen, field, oneOf, shown, unknown, wholeNumber } from './values.ts'

/** Nesterov momentum on what happens between mixes, or nothing. */
const OUTER_STEPS = ['auto', 'none', 'nesterov'] as const

/** What a mix does to the optimiser's moments. */
const MOMENTS = ['local', 'averaged', 'reset'] as const

/** The kernels split no batch into more parts. */
const MAX_ENGINE_THREADS = usefulThreads(Number.MAX_SAFE_INTEGER)

/** Below 0 needs a right that few have. */
const MAX_NICENESS = 19

/** Seeds are 32-bit words. */
const MAX_SEED = 4_294_967_295

/** The environment that is named without its version, as in `cartpole`, where there is only one of that name. */
function withoutVersion(name: string, ids: readonly string[]): string | undefined {
  const [found, ...others] = ids.filter((id) => chosen(name, [id.replace(/-v\d+$/, '')]) !== undefined)
  return others.length === 0 ? found : undefined
}

/** What deciding a run takes; only `start` takes it. */
const newRunShape = {
  env: field((value) => {
    // What Gymnasium knows is asked in Python, when the environment is made.
    if (typeof value === 'string' && sourceOf(value).inPython) {
      if (gymnasiumId(value) !== null) return { value }
      return { fault: `must be written as gym:CartPole-v1 or gym:ALE/Pong-v5, not ${shown(value)}`, code: 'unknown_environment' }
    }
    const ids = listEnvironments().map((spec) => spec.id)
    const known = chosen(value, ids) ?? withoutVersion(String(value), ids)
    if (known !== undefined) return { value: known }
    const meant = environmentMeant(String(value), nearest(String(value), ids, 1))
    return { fault: `names no environment known here: ${shown(value)}; ${meant}`, code: 'unknown_environment' }
  }),
  algo: field((value) => {
    const algorithm = chosen(value, ALGORITHMS) ?? algorithmsWith(({ aliases = [] }) => chosen(value, aliases))[0]
    return algorithm === undefined ? { fault: unknown('algorithm', value, ALGORITHMS), code: 'unknown_algorithm' } : { value: algorithm }
  }),
  // Which there are depends on the algorithm and the environment.
  preset: field((value) => (typeof value === 'string' ? { value } : { fault: `must be a name, not ${shown(value)}` })),
  seed: field((value) => wholeNumber(value, 0, MAX_SEED)),
  strategy: field((value) => oneOf('strategy', value, ['auto', ...strategyNames()])),
  expect: field((value) => wholeNumber(value, 1, MAX_EXPECTED_PEERS)),
  partner: field(readPartner),
  server: field((value) =>
    typeof value === 'string' && peerIdBytes(value) !== null
      ? { value }
      : { fault: `must be the id of a peer (12D3KooW...), not ${shown(value)}` },
  ),
  codec: field(readCodec),
  period: field<number | 'auto'>((value) => (value === 'auto' ? { value } : wholeNumber(value, 1, MAX_PERIOD_UPDATES, ', or auto'))),
  outer: field((value) => oneOf('outer step', value, OUTER_STEPS)),
  moments: field((value) => oneOf('policy of moments', value, MOMENTS)),
  robust: field((value) => oneOf('robust rule', value, ROBUST_RULES)),
  'share-experience': field(readShare),
  search: field(readSearch),
  'init-from': field((value) => readFileName(value)),
  name: field(readName),
}

const localShape = {
  set: field(readSet),
  include: field(readPaths),
  exclude: field(readPaths),
  'data-dir': field((value) =>
    typeof value === 'string' && value !== '' ? { value } : { fault: `must be a folder, not ${shown(value)}` },
  ),
  listen: field((value) => addresses(value, 'listen')),
  announce: field((value) => ofOneHost(addresses(value, 'dial'))),
  hosts: field(readHosts),
  lan: field(yesOrNo),
  rendezvous: field((value) => (typeof value === 'string' ? { value } : { fault: `must be HOST:PORT or auto, not ${shown(value)}` })),
  browsers: field(yesOrNo),
  'no-mdns': field(yesOrNo),
  metrics: field(readMetrics),
  nice: field((value) => wholeNumber(value, 0, MAX_NICENESS)),
  http: field(readHttp),
  'no-http': field(yesOrNo),
  engine: field((value) => oneOf('engine', value, ENGINE_NAMES)),
  // Read and judged elsewhere: it is code.
  network: field((value) =>
    typeof value === 'string' && value !== '' ? { value } : { fault: `must be the file of a module, not ${shown(value)}` },
  ),
  // Read elsewhere: what a program of the user's says of itself.
  program: field(readFileName),
  cores: field((value) => wholeNumber(value, 1, MAX_CORES)),
  actors: field<number | 'auto'>((value) => (value === 'auto' ? { value } : wholeNumber(value, 0, MAX_ACTORS, ', or auto'))),
  threads: field<number | 'auto'>((value) => (value === 'auto' ? { value } : wholeNumber(value, 1, MAX_ENGINE_THREADS, ', or auto'))),
  deterministic: field(yesOrNo),
  'allow-python': field(yesOrNo),
  'swarm-key': field((value) => readFileName(value)),
  allow: field((value) => readFileName(value)),
  'strict-quotas': field(yesOrNo),
  trust: field(yesOrNo),
  'peer-name': field(readName),
  relay: field(yesOrNo),
  upnp: field(yesOrNo),
  resume: field<string | boolean>((value) =>
    typeof value === 'boolean' || (typeof value === 'string' && value !== '')
      ? { value }
      : { fault: `must be a data folder, or the first digits of a run's id, not ${shown(value)}` },
  ),
  continue: field(yesOrNo),
  observe: field(yesOrNo),
  'checkpoint-replay': field(yesOrNo),
  'max-memory': field(readMemory),
  until: field(readUntil),
  threshold: field((value) => {
    const number = asNumber(value)
    return Number.isFinite(number) ? { value: number } : { fault: `must be a number, not ${shown(value)}` }
  }),
  'eval-every': field((value) => wholeNumber(value, 1, Number.MAX_SAFE_INTEGER)),
  'wait-for-peers': field((value) => wholeNumber(value, 0, MAX_WAIT_FOR_PEERS)),
}

export const settingsSchema = z.strictObject({ ...newRunShape, ...localShape })

export const NEW_RUN_NAMES: readonly string[] = Object.keys(newRunShape)
export const SETTING_NAMES: readonly string[] = Object.keys(settingsSchema.shape)

export type GivenSettings = z.output<typeof settingsSchema>

/** `--cores` where nobody gave it: one of the `available` is left to everything else, where that leaves two. */
export function defaultCores(available: number): number {
  return Math.min(available, Math.max(2, available - 1))
}

/** Actor threads: `auto` is every core but the learner's, or none where the same curve is wanted twice, which threads cannot give. */
export function actorCount({ actors, deterministic }: GivenSettings, cores: number): number | 'not deterministic' {
  if (actors === 'auto') return deterministic === true ? 0 : Math.max(0, cores - 1)
  return deterministic === true && actors !== undefined && actors > 0 ? 'not deterministic' : (actors ?? 0)
}

/** Threads of the engine at most: unless a number is given, the cores that actor threads leave. The plan starts those that the run's batches can use. */
export function engineThreads({ threads }: GivenSettings, actors: number, cores: number): number {
  return typeof threads === 'number' ? threads : Math.min(MAX_ENGINE_THREADS, Math.max(1, cores - actors))
}
