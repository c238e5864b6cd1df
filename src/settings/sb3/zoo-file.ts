/** Reads a settings file in rl-zoo3's form, which holds either one entry of hyperparameters, or several entries keyed by environment id. */
import { isGame } from '../../envs/python/tasks/atari.ts'
import { listEnvironments } from '../../envs/registry.ts'
import { algorithmNamed, algorithmsWith } from '../../learn/algorithms/registry.ts'
import { flag } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'
import { listed } from '../../util/listed.ts'
import { hint } from '../faults.ts'
import { SETTING_NAMES } from '../flags.ts'
import { chosen } from '../values.ts'

/** The settings that the user gave in addition to the file. */
export interface Beside {
  readonly env?: unknown
  readonly algo?: unknown
  /** The Gymnasium id from which a wrapped environment was created. */
  readonly registeredId?: unknown
}

export interface TakenEntry {
  /** The entry's key in the file. */
  readonly id: string
  /** The environment's name, if the file has no entry of that name and another entry was taken instead. */
  readonly insteadOf?: string
}

/** Matches, in a file's name, the algorithms of Stable-Baselines3, SB3-Contrib and SBX that Grapevine lacks. */
const UNSUPPORTED_ALGORITHM = /(?<![a-z\d])(tqc|td3|ddpg|trpo|cross[-_]?q|qr[-_]?dqn|ars|droq)(?![a-z\d])/

/**
 * Converts an rl-zoo3 file's values to our settings; the values of any other file are returned unchanged. Throws `config` if no entry suits
 * the environment, or if the file is for an algorithm that Grapevine lacks.
 */
export function fromZoo(values: unknown, path: string, beside: Beside): { readonly values: unknown; readonly entry?: TakenEntry } {
  if (hasZooNames(values)) return { values: settingsOf(values, path, beside) }
  const entries: Readonly<Record<string, unknown>> = Object(values)
  const ids = Object.keys(entries).filter((id) => !SETTING_NAMES.includes(id) && hasZooNames(entries[id]))
  if (ids.length === 0) return { values }
  const others = Object.fromEntries(Object.entries(entries).filter(([name]) => !ids.includes(name)))
  // Check the algorithm first, because a missing algorithm matters more than a missing entry.
  if (!ids.some((id) => 'algo' in Object(entries[id]))) algorithmOf(path, beside.algo ?? others.algo)
  const env = beside.env ?? others.env
  const entry = entryOf(env, beside.registeredId, ids)
  const named = listEnvironments().some((spec) => spec.id === entry.id) ? entry.id : `gym:${entry.id}`
  const settings = { ...(env === undefined && { env: named }), ...Object(entries[entry.id]), ...others }
  return { values: settingsOf(settings, path, beside), entry }
}

export function hasZooNames(value: unknown): value is object {
  return typeof value === 'object' && value !== null && ('policy' in value || 'n_timesteps' in value)
}

/**
 * Chooses the entry for the environment's id. The fallbacks are another version of that id, `atari` for an Atari game, `default`, and the
 * file's only entry.
 */
function entryOf(env: unknown, registeredId: unknown, ids: readonly string[]): TakenEntry {
  const only = ids.length === 1 ? ids[0] : undefined
  if (typeof env !== 'string') {
    if (only !== undefined) return { id: only }
    throw new GrapevineError('config', 'local', `it has ${ids.length} entries; choose one with ${flag('env')}`)
  }
  // For an environment object from Python, `env` is a generated file, which is named after its id, or after its class followed by "-env".
  const own = /\.\w+$/.test(env) ? stemOf(env).replace(/-env$/, '') : env.replace(/^gym:(?:[\w.]+:)?/, '')
  const name = typeof registeredId === 'string' ? registeredId : own
  const names = [own, name, env.replace(/^gym:/, ''), stemOf(env)]
  const [exact] = names.flatMap((one) => chosen(one, ids) ?? [])
  if (exact !== undefined) return { id: exact }
  const isAtari = isGame(env) || isGame(`gym:${registeredId}`)
  const id = otherVersion(name, ids) ?? (isAtari ? chosen('atari', ids) : undefined) ?? chosen('default', ids) ?? only
  if (id === undefined) throw new GrapevineError('config', 'local', `it has no entry for ${name} (${hint(name, ids)})`)
  return { id, insteadOf: name }
}

/**
 * The id among `ids` that has the same name and the nearest version, with the older version winning a tie. A name without a version means
 * the newest version, as in Gymnasium.
 */
function otherVersion(name: string, ids: readonly string[]): string | undefined {
  const unversioned = (id: string) => id.replace(/-v\d+$/i, '')
  const versionOf = (id: string) => Number(/-v(\d+)$/i.exec(id)?.[1] ?? Number.MAX_SAFE_INTEGER)
  const distance = (id: string) => Math.abs(versionOf(id) - versionOf(name))
  const versions = ids.filter((id) => chosen(unversioned(name), [unversioned(id)]) !== undefined)
  return versions.sort((one, other) => distance(one) - distance(other) || versionOf(one) - versionOf(other))[0]
}

function settingsOf(entry: object, path: string, beside: Beside): object {
  const { flags = [], set = [] } = Object.groupBy(Object.entries(entry), ([name]) => (SETTING_NAMES.includes(name) ? 'flags' : 'set'))
  const given = Object.fromEntries(flags)
  return { algo: algorithmOf(path, beside.algo ?? given.algo), ...given, set: { ...Object.fromEntries(set), ...given.set } }
}

/**
 * The algorithm in the file's name, since rl-zoo3 names its files that way. Throws `config` for an algorithm that Grapevine lacks, unless
 * the user has `given` another algorithm.
 */
function algorithmOf(path: string, given: unknown): string | undefined {
  const stem = stemOf(path).toLowerCase()
  const lacked = UNSUPPORTED_ALGORITHM.exec(stem)?.[1]
  if (lacked !== undefined && given === undefined) {
    const ours = listed(algorithmsWith(({ sb3 }) => sb3 !== undefined).map((id) => algorithmNamed(id).aliases?.[0] ?? id))
    const message = `its name says that it is tuned for ${lacked.toUpperCase()}, which Grapevine does not have; take the file of one of ${ours}, or give ${flag('algo')} to use these values with another algorithm`
    throw new GrapevineError('config', 'local', message)
  }
  const words = stem.split(/[-_. ]/)
  return algorithmsWith(({ id, aliases = [] }) => [id, ...aliases].some((name) => words.includes(name)))[0]
}

function stemOf(path: string): string {
  return path.replace(/^gym:|^.*[\\/]|\.\w+$/g, '')
}
