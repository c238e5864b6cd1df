/**
 * The defaults of hindsight replay for large observations. Published runs on Fetch's tasks with an object replay 102 to 2,048 samples a step
 * through three hidden layers (OpenAI Baselines' HER; rl-zoo3's TQC). Small tasks are learned with a sixth of that, in far less CPU time. Pure.
 */
import type { HyperValue } from '../../ports/learner-settings.ts'
import type { Preset } from '../algorithms/definition.ts'
import { algorithmNamed } from '../algorithms/registry.ts'
import { overPreset, resolveHyperparameters } from '../hyperparameters.ts'
import { startingInTime } from './first-update.ts'

/** Values of an observation, goals included, up to which a task counts as small. A robot arm alone has 16, and with an object 24 or more. */
const SMALL_TASK_VALUES = 16

interface Task {
  readonly algorithm: string
  readonly hyperparameters: Readonly<Record<string, HyperValue>>
  readonly given?: readonly string[]
  readonly horizonSteps?: number
}

/** The preset that replaces `chosen` for observations of so many values, with complete hyperparameters that include the given ones; null: `chosen` stays. */
export function forLargeGoals(
  { algorithm, hyperparameters, given = [], horizonSteps }: Task,
  chosen: Preset,
  values: number,
): Preset | null {
  const { '* goals': small, '* large goals': large } = algorithmNamed(algorithm).presets
  if (chosen !== small || large === undefined || values <= SMALL_TASK_VALUES) return null
  const all = resolveHyperparameters(algorithm, hyperparameters)
  const own = Object.fromEntries([...given, 'hindsight'].map((name) => [name, all[name] ?? null]))
  return { ...large, hyperparameters: overPreset(algorithm, startingInTime(large.hyperparameters, horizonSteps), own) }
}
