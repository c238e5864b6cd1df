/**
 * Reads an entry of rl-zoo3, which is recognised by having both `policy` and `n_timesteps`. Such an entry was tuned on top of
 * Stable-Baselines3's defaults, so those defaults, and not a preset's values, fill in what it leaves out.
 */

import { algorithmNamed, DEFAULT_ALGORITHM } from '../../learn/algorithms/registry.ts'
import { hyperparameterMeant } from '../../learn/other-names.ts'
import { CLASSIC_PRESET, DEFAULT_PRESET } from '../../learn/presets.ts'
import type { Asked } from '../asked.ts'
import type { Assigned } from '../assignments.ts'
import type { GivenSettings } from '../flags.ts'
import { asNumber, wholeNumber } from '../values.ts'

export function isEntry(set: object): boolean {
  return 'policy' in set && 'n_timesteps' in set
}

/** Stable-Baselines3's defaults, under its own names. learn/defaults/entry.ts has the defaults that are not arguments of the algorithm. */
export function entryDefaults(algorithm: string, { policy }: Assigned): Assigned {
  const { sb3 } = algorithmNamed(algorithm)
  const layers = sb3 !== undefined && policy !== 'CnnPolicy' && { net_arch: JSON.stringify(sb3.layers), activation_fn: sb3.activation }
  return { ...sb3?.defaults, normalize: false, frame_stack: 1, ...layers }
}

/** Whether the plan may change an entry's hyperparameter. It may lower only a `buffer_size` that no set gives, if that does not fit. */
export function isLeftToPlan(name: string, sets: readonly Assigned[]): boolean {
  return name === 'replayCapacity' && !sets.some((set) => Object.keys(set).some((typed) => hyperparameterMeant(typed) === name))
}

/**
 * The flags that an entry implies: the default algorithm, and the plain preset `classic`, which does not turn on features such
 * as hindsight replay unless the user asks for them.
 */
export function entryFlags(given: GivenSettings, sets: readonly Assigned[]): GivenSettings {
  if (!sets.some(isEntry)) return given
  return { algo: DEFAULT_ALGORITHM, ...given, ...(!namesPreset(given) && { preset: CLASSIC_PRESET }) }
}

/** Whether the run starts from Stable-Baselines3's defaults instead of a preset, because the settings are an rl-zoo3 entry. */
export function startsFromSb3({ given, sets }: Asked, algorithm: string): boolean {
  return sets.some(isEntry) && !namesPreset(given) && algorithmNamed(algorithm).sb3 !== undefined
}

function namesPreset({ preset = DEFAULT_PRESET }: GivenSettings): boolean {
  return preset !== DEFAULT_PRESET
}

/** The initial value of a schedule that falls to 0 at the end of the run, as in `lin_3e-4`. Returns null for any other value. */
export function linearFrom(value: unknown): number | null {
  const start = asNumber(/^lin_(.+)$/.exec(String(value))?.[1])
  return Number.isFinite(start) ? start : null
}

/** The value of `n_timesteps`, or undefined if it is missing or invalid. */
export function timestepsIn({ n_timesteps }: Assigned): number | undefined {
  const read = wholeNumber(n_timesteps, 1, Number.MAX_SAFE_INTEGER)
  return 'value' in read ? read.value : undefined
}

/** Adds `n_timesteps` as the step limit of a run for which `until` has no limit. */
export function untilTimesteps(until: GivenSettings['until'], assigned: Assigned): GivenSettings['until'] {
  const steps = timestepsIn(assigned)
  if (steps === undefined) return until
  if (until === undefined) return { kind: 'steps', steps }
  if (until.kind === 'plateau') return { kind: 'steps', steps, plateau: true }
  return (until.kind === 'solved' || until.kind === 'success') && until.total === undefined ? { steps, ...until } : until
}
