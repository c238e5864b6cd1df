/** Lowers `learningStarts` for an algorithm with a replay buffer, if the run is short. */
import type { Preset } from '../algorithms/definition.ts'
import { OFF_POLICY } from '../algorithms/rules.ts'

/** The largest share of a run's steps that passes before the first update, so that a short run shows learning too. */
const MOST_SHARE_BEFORE_UPDATES = 0.1

/**
 * A preset's hyperparameters for a run that ends after `steps`. A long `learningStarts` shrinks with the run, but not below its usual
 * default.
 */
export function startingInTime(preset: Preset['hyperparameters'], steps: number | undefined): Preset['hyperparameters'] {
  const most = Math.max(OFF_POLICY.learningStarts.initial, Math.floor((steps ?? Number.POSITIVE_INFINITY) * MOST_SHARE_BEFORE_UPDATES))
  return Number(preset.learningStarts) > most ? { ...preset, learningStarts: most } : preset
}
