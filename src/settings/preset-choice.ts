/**
 * Chooses between an environment's tuned preset and the general defaults. The general defaults learn more if the run's step budget is
 * smaller than the tuned preset needs.
 */
import { DEFAULT_PRESET, hasPreset, MODERN_PRESET, preset } from '../learn/presets.ts'
import type { Assigned } from './assignments.ts'
import type { GivenSettings } from './flags.ts'
import { horizonAtEnd } from './horizon.ts'
import { hasGoal } from './until.ts'

/** Adds the general preset to `given` if the user has named no preset, and the run is too short for the tuned preset. */
export function withPresetForBudget(given: GivenSettings, assigned: Assigned, algorithm: string, environment: string): GivenSettings {
  // A search keeps the tuned preset, because its default ranges are centred on that preset.
  if ((given.preset ?? DEFAULT_PRESET) !== DEFAULT_PRESET || given.search || !hasPreset(algorithm, environment)) return given
  const budget = assigned.horizonSteps ?? horizonAtEnd(hasGoal(given.until) ? undefined : given.until, assigned)?.horizonSteps
  const { leastSteps = 0 } = preset(algorithm, environment)
  return budget !== undefined && Number(budget) < leastSteps ? { ...given, preset: MODERN_PRESET } : given
}
