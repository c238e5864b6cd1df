/**
 * The defaults of hindsight replay for large observations. On the Fetch robot tasks that have an object to move, published runs use three
 * hidden layers, and train on 102 to 2,048 replayed samples per environment step (OpenAI Baselines' HER; rl-zoo3's TQC). Small tasks are
 * learned with a sixth of that, in far less CPU time.
 */
import type { HyperValue } from '../../ports/learner-settings.ts'
import type { Preset } from '../algorithms/definition.ts'
import { algorithmNamed } from '../algorithms/registry.ts'
import { overPreset, resolveHyperparameters } from '../hyperparameters.ts'
import { startingInTime } from './first-update.ts'

/**
 * The largest observation, including goals, of a task that counts as small. A robot arm alone has 16 values, and with an object 24 or more.
 */
const SMALL_TASK_VALUES = 16

interface Task {
  readonly algorithm: string
  readonly hyperparameters: Readonly<Record<string, HyperValue>>
  readonly given?: readonly string[]
  readonly horizonSteps?: number
}

/**
 * The preset for large goal-conditioned tasks, which replaces `chosen` if the observation has too many `values`. Its hyperparameters are
 * complete, and include those that the user gave. Null if `chosen` should be kept.
 */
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
