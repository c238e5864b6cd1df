/**
 * An entry of rl-zoo3: settings with both `policy` and `n_timesteps`. It was tuned on top of Stable-Baselines3's defaults, so those apply to what it
 * leaves out, and not a preset's values.
 */
import { algorithmNamed, DEFAULT_ALGORITHM } from '../../learn/algorithms/registry.ts'
import { CLASSIC_PRESET } from '../../learn/presets.ts'
import type { Assigned } from '../assignments.ts'
import type { GivenSettings } from '../flags.ts'
import { asNumber, wholeNumber } from '../values.ts'

export function isEntry(set: object): boolean {
  return 'policy' in set && 'n_timesteps' in set
}

/** Under Stable-Baselines3's names. */
export function entryDefaults(algorithm: string, { policy }: Assigned): Assigned {
  const { net_arch, activation_fn, ...defaults } = algorithmNamed(algorithm).sb3?.defaults ?? {}
  const hasLayers = policy !== 'CnnPolicy' && net_arch !== undefined && activation_fn !== undefined
  return { ...defaults, normalize: false, frame_stack: 1, ...(hasLayers && { net_arch, activation_fn }) }
}

/** The classic presets adapt nothing while they train. */
export function entryFlags(given: GivenSettings, sets: readonly Assigned[]): GivenSettings {
  return sets.some(isEntry) ? { algo: DEFAULT_ALGORITHM, preset: CLASSIC_PRESET, ...given } : given
}

/** The start of a schedule that falls to 0 at the end of the run, as in `lin_3e-4`; null: the value is none. */
export function linearFrom(value: unknown): number | null {
  const start = asNumber(/^lin_(.+)$/.exec(String(value))?.[1])
  return Number.isFinite(start) ? start : null
}

/** Undefined: not given, or no valid number. */
export function timestepsIn({ n_timesteps }: Assigned): number | undefined {
  const read = wholeNumber(n_timesteps, 1, Number.MAX_SAFE_INTEGER)
  return 'value' in read ? read.value : undefined
}

/** `n_timesteps` ends a run for which `until` has no limit. */
export function untilTimesteps(until: GivenSettings['until'], assigned: Assigned): GivenSettings['until'] {
  const steps = timestepsIn(assigned)
  if (steps === undefined) return until
  if (until === undefined) return { kind: 'steps', steps }
  return (until.kind === 'solved' || until.kind === 'success') && until.total === undefined ? { steps, ...until } : until
}
