/** Extracts metrics from the last `info` of an episode. Entries that are not usable numbers are skipped, and nothing here throws. */
import type { EpisodeInfo } from '../../../ports/info.ts'
import { INFO_NAME_CHARACTERS_MAX, INFO_NAMES_MAX, NUMBER_MAX } from '../limits.ts'

/** The key of the success rate, as in Gymnasium-Robotics and Stable-Baselines3. */
export const SUCCESS = 'is_success'

/**
 * The key used by PointMaze, AntMaze and Meta-World. It stands in for a missing `is_success`, but only if its value is from 0 to 1, because
 * a larger value would be a count.
 */
export const OTHER_SUCCESS = 'success'

/** In an EpisodeInfo, this prefix and a number's name give that number's sum over the episode (sums.ts). */
export const SUM_PREFIX = 'grapevine/sum/'

/**
 * Copies `is_success` and the first INFO_NAMES_MAX other finite numbers and booleans, with their sums. Returns undefined if there are none.
 * Applying this function to its own result changes nothing.
 */
export function readInfo(info: unknown): EpisodeInfo | undefined {
  if (typeof info !== 'object' || info === null || Array.isArray(info) || ArrayBuffer.isView(info)) return undefined
  const found = new Map<string, number>()
  const keys = Object.keys(info)
  for (const key of keys) {
    const value = key === SUCCESS || key === '' || key.startsWith(SUM_PREFIX) ? null : numberAt(info, key)
    if (value !== null) found.set(nameOf(key), value)
    if (found.size === INFO_NAMES_MAX) break
  }
  for (const key of keys) {
    if (!key.startsWith(SUM_PREFIX)) continue
    const [name, sum] = [nameOf(key.slice(SUM_PREFIX.length)), numberAt(info, key)]
    if (sum !== null && found.has(name)) found.set(SUM_PREFIX + name, sum)
  }
  const other = numberAt(info, OTHER_SUCCESS)
  const success = numberAt(info, SUCCESS) ?? (other !== null && other >= 0 && other <= 1 ? other : null)
  if (success !== null) found.set(SUCCESS, success)
  return found.size === 0 ? undefined : Object.fromEntries(found)
}

/** The finite number or boolean under `key`, or null. */
export function numberAt(info: object, key: string): number | null {
  try {
    const value: unknown = Reflect.get(info, key)
    const number = typeof value === 'number' || typeof value === 'boolean' || typeof value === 'bigint' ? Number(value) : Number.NaN
    return Math.abs(number) <= NUMBER_MAX ? number : null
  } catch {
    // An entry whose getter throws is skipped.
    return null
  }
}

/**
 * Makes a key safe to print: one line without control characters. A long key loses its middle, because keys often differ only at their
 * ends.
 */
function nameOf(key: string): string {
  const half = INFO_NAME_CHARACTERS_MAX / 2
  const short = key.length > INFO_NAME_CHARACTERS_MAX ? `${key.slice(0, half)}…${key.slice(1 - half)}` : key
  return short.replace(/[\p{C}\p{Zl}\p{Zp}]/gu, ' ')
}
