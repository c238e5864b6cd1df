/** A settings file in rl-zoo3's form: one entry, or entries by the ids of their environments. */
import { isGame } from '../../envs/python/tasks/atari.ts'
import { listEnvironments } from '../../envs/registry.ts'
import { algorithmsWith } from '../../learn/algorithms/registry.ts'
import { flag } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'
import { hint } from '../faults.ts'
import { SETTING_NAMES } from '../flags.ts'
import { chosen } from '../values.ts'

/** As our settings files have it; any other file is returned unchanged. `env`: as given beside the file. Throws `config` where no entry is its. */
export function fromZoo(values: unknown, path: string, env: unknown): unknown {
  if (hasZooNames(values)) return settingsOf(values, path)
  const entries: Readonly<Record<string, unknown>> = Object(values)
  const ids = Object.keys(entries).filter((id) => !SETTING_NAMES.includes(id) && hasZooNames(entries[id]))
  if (ids.length === 0) return values
  const others = Object.fromEntries(Object.entries(entries).filter(([name]) => !ids.includes(name)))
  const id = ids.length === 1 ? ids[0]! : entryOf(env ?? others.env, ids)
  const named = listEnvironments().some((spec) => spec.id === id) ? id : `gym:${id}`
  return settingsOf({ ...((env ?? others.env) === undefined && { env: named }), ...Object(entries[id]), ...others }, path)
}

function hasZooNames(value: unknown): value is object {
  return typeof value === 'object' && value !== null && ('policy' in value || 'n_timesteps' in value)
}

function entryOf(env: unknown, ids: readonly string[]): string {
  if (typeof env !== 'string') throw new GrapevineError('config', 'local', `it has ${ids.length} entries; choose one with ${flag('env')}`)
  // Python writes an environment that it pickles into a file with the name of its id.
  const names = [env.replace(/^gym:/, ''), stemOf(env), ...(isGame(env) ? ['atari'] : []), 'default']
  const [found] = names.flatMap((name) => chosen(name, ids) ?? [])
  if (found === undefined) throw new GrapevineError('config', 'local', `it has no entry for ${names[1]} (${hint(names[1]!, ids)})`)
  return found
}

/** rl-zoo3 names a file after its algorithm. */
function settingsOf(entry: object, path: string): object {
  const { flags = [], set = [] } = Object.groupBy(Object.entries(entry), ([name]) => (SETTING_NAMES.includes(name) ? 'flags' : 'set'))
  const words = stemOf(path)
    .toLowerCase()
    .split(/[-_. ]/)
  const [algo] = algorithmsWith(({ id, aliases = [] }) => [id, ...aliases].some((name) => words.includes(name)))
  const given = Object.fromEntries(flags)
  return { algo, ...given, set: { ...Object.fromEntries(set), ...given.set } }
}

function stemOf(path: string): string {
  return path.replace(/^gym:|^.*[\\/]|\.\w+$/g, '')
}
