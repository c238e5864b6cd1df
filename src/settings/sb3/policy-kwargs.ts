/** Stable-Baselines3's `policy_kwargs` and `net_arch`. Their text is parsed as data, never evaluated. */
import { readKeywords } from '../../envs/identity/arguments/literals.ts'
import type { HyperValue } from '../../ports/learner-settings.ts'
import type { Assigned } from '../assignments.ts'
import { flatValue } from '../readers.ts'

/** Parses a Python dictionary into its entries, with nested values as JSON. Returns null if `value` is not a dictionary. */
export function membersOf(value: HyperValue): Assigned | null {
  const read = readKeywords(String(value))
  if (read === null) return {}
  if (typeof read !== 'object' || Array.isArray(read)) return null
  return Object.fromEntries(Object.entries(read).map(([name, member]) => [name, flatValue(member)]))
}

/**
 * Converts `net_arch`. `critic` is the key of the critic's layers, if the algorithm has a critic. Returns null for an unsupported form,
 * such as shared layers before separate ones.
 */
export function layersOf(netArch: HyperValue, critic: string | undefined): Assigned | null {
  const read = readKeywords(/^\d[\d, ]*$/.test(String(netArch)) ? `[${netArch}]` : String(netArch))
  if (read === null) return {}
  // Before Stable-Baselines3 1.8, the dictionary was written inside a list.
  const given = Array.isArray(read) && read.length === 1 && typeof read[0] === 'object' ? read[0] : read
  if (critic === undefined) return isUnits(given) ? { layers: JSON.stringify(given) } : null
  if (typeof given !== 'object' || given === null) return null
  const { pi = [], [critic]: own = [], ...others } = Array.isArray(given) ? { pi: given, [critic]: given } : given
  const isValid = isUnits(pi) && isUnits(own) && Object.keys(others).length === 0
  return isValid ? { layers: JSON.stringify(pi), criticLayers: JSON.stringify(own) } : null
}

function isUnits(value: unknown): boolean {
  return Array.isArray(value) && value.every((units) => Number.isSafeInteger(units) && units >= 1)
}
