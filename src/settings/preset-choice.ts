/** Chooses between an environment's tuned preset and the general defaults, which learn more where the preset needs a larger budget. */
import { DEFAULT_PRESET, hasPreset, MODERN_PRESET, preset } from '../learn/presets.ts'
import type { Assigned } from './assignments.ts'
import type { GivenSettings } from './flags.ts'
import { horizonAtEnd } from './horizon.ts'
import { hasGoal } from './until.ts'

/** Adds the general preset to `given` if the user has named none, and the run is too short for the tuned one. */
export function withPresetForBudget(given: GivenSettings, assigned: Assigned, algorithm: string, environment: string): GivenSettings {
  // The default ranges of a search are centred on the tuned preset.
  if ((given.preset ?? DEFAULT_PRESET) !== DEFAULT_PRESET || given.search || !hasPreset(algorithm, environment)) return given
  const budget = assigned.horizonSteps ?? horizonAtEnd(hasGoal(given.until) ? undefined : given.until, assigned)?.horizonSteps
  const { leastSteps = 0 } = preset(algorithm, environment)
  return budget !== undefined && Number(budget) < leastSteps ? { ...given, preset: MODERN_PRESET } : given
}
