/** Reads the run's rollout and minibatch sizes from a learner's settings, and finds out which of them the user has fixed. */
import { layout } from '../../engines/layout/layout.ts'
import { hasIndex } from '../../envs/contract/options/indexed.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import type { Chosen } from '../../ports/machine.ts'
import { algorithmNamed } from '../algorithms/registry.ts'
import { activationsOf } from '../footprint.ts'
import { resolveHyperparameters } from '../hyperparameters.ts'
import { isConvolutional } from '../networks/pictures.ts'
import { forHindsight, preset, presetNames } from '../presets.ts'
import { Sizer } from '../sizes/sizer.ts'
import { fragmentInMemory, MOST_STEPS, ROLLOUT_PER_ROOT, type RunSizes, sizesByRule, traceStepsOf } from '../sizes/sizes.ts'

/** A minibatch grows until its inputs and activations take this many bytes. */
const MINIBATCH_BYTES = 64 * 1_048_576

export function sizerOf(settings: LearnerSettings): Sizer {
  return new Sizer(settings, (agents) => runSizesOf(settings, agents), hasGivenEnvironments(settings, runSizesOf(settings, 1)))
}

/** `agents` is the number of samples in one environment step. */
export function runSizesOf({ algorithm, network }: Pick<LearnerSettings, 'algorithm' | 'network'>, agents: number): RunSizes {
  const values = resolveHyperparameters(algorithm.id, algorithm.hyperparameters)
  const { environments, rolloutLength: fragment } = values
  const minibatch = Number(values.batchSize ?? environments * agents * fragment)
  const isRecurrent = network.memory !== undefined
  const traceSteps = values.adaptiveLambda || isRecurrent ? Number.POSITIVE_INFINITY : traceStepsOf(values)
  const fixed = { environments, agents, fragment, minibatch, traceSteps, isRecurrent, rule: null }
  if (algorithm.sizing === undefined) return fixed
  const { rule: _, given, ...formula } = algorithm.sizing
  const made = layout(network)
  const rowBytes = Float32Array.BYTES_PER_ELEMENT * (made.inputSize + activationsOf(made))
  const mostRows = Math.min(MOST_STEPS, Math.floor(MINIBATCH_BYTES / rowBytes))
  const inMemory = fragmentInMemory(Float32Array.BYTES_PER_ELEMENT * made.inputSize, environments * agents)
  const most = {
    fragment: Math.max(fragment, isRecurrent ? Math.min(mostRows, inMemory) : inMemory),
    minibatch: Math.max(minibatch, mostRows),
  }
  return { ...fixed, rule: { ...formula, most, keepsMinibatch: given.includes('batchSize') } }
}

/** The hyperparameters that change if a peer of the algorithm `id` steps more environments than the manifest has. */
export function changedByMoreEnvironments(id: string): readonly Chosen[] {
  return algorithmNamed(id).widens === 'rollouts' ? ['environments', 'rolloutLength'] : ['environments']
}

/**
 * Whether a peer must step exactly the manifest's number of environments. That is so if the user gave each environment its own options with
 * `{index}`, or set a size that would change, or if the number affects what is learned.
 */
export function keepsEnvironments(settings: LearnerSettings, run: RunSizes): boolean {
  const { algorithm, environment, deterministic, chosen = [] } = settings
  const names = changedByMoreEnvironments(algorithm.id)
  if (deterministic || hasIndex(environment.options) || names.some((name) => chosen.includes(name))) return true
  if (algorithm.sizing !== undefined) return algorithm.sizing.given.includes('environments')
  return algorithmNamed(algorithm.id).widens === undefined || run.isRecurrent || !names.every((name) => isDefault(name, settings, run))
}

/** Whether the user set `n_envs`, or gave each environment its own options with `{index}`. */
function hasGivenEnvironments(settings: LearnerSettings, run: RunSizes): boolean {
  const { algorithm, environment, chosen = [] } = settings
  if (hasIndex(environment.options)) return true
  if (algorithm.sizing !== undefined) return algorithm.sizing.given.includes('environments')
  // With a tuned preset or an rl-zoo3 entry, `n_envs` does not count as given. There it only sets the size of the rollout, `n_envs` times
  // `n_steps`, which the peers may divide.
  if (!algorithm.fitted || run.environments === 1) return false
  return chosen.includes('environments') || !isDefault('environments', settings, run)
}

/**
 * Whether the size `name` has a value that a preset gives it. A manifest without `sizing` does not record what the user set, so any other
 * value counts as the user's.
 */
function isDefault(name: Chosen, settings: LearnerSettings, run: RunSizes): boolean {
  return defaultsOf(name, settings, run).includes(Number(settings.algorithm.hyperparameters[name]))
}

/** The values that the presets would give the size `name` in this run. */
function defaultsOf(name: Chosen, { algorithm, environment, network }: LearnerSettings, run: RunSizes): number[] {
  const { id, hyperparameters, horizonSteps, fitted } = algorithm
  return presetNames(id, environment.id).flatMap((each) => {
    const { adapts, hyperparameters: values } = forHindsight(id, preset(id, environment.id, each), hyperparameters.hindsight)
    if (!adapts) return Number(resolveHyperparameters(id, values)[name])
    if (!fitted) return []
    if (name !== 'rolloutLength') return Number(values[name])
    const rows = run.environments * run.agents
    const perRoot = ROLLOUT_PER_ROOT[isConvolutional(network) ? 'convolutional' : 'dense']
    const most = { fragment: MOST_STEPS, minibatch: MOST_STEPS }
    return sizesByRule({ perRoot, minibatches: 1, most }, rows, horizonSteps).fragment
  })
}
