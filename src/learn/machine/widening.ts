/**
 * Widening: a peer may run a multiple of the number of environments in the run's manifest (its shared settings), to keep more cores busy.
 * This module finds the allowed factors, and adjusts the hyperparameters.
 */

import { hasIndex } from '../../envs/indexed.ts'
import { findEnvironment } from '../../envs/registry.ts'
import type { HyperValue, LearnerSettings } from '../../ports/learner-settings.ts'
import type { Chosen } from '../../ports/machine.ts'
import { algorithmNamed } from '../algorithms/registry.ts'
import { rolloutSteps } from '../defaults/recipe.ts'
import { resolveHyperparameters } from '../hyperparameters.ts'
import { forHindsight, preset, presetNames } from '../presets.ts'
import { MIN_SHRUNK_STRETCH_STEPS, MIN_STRETCH_STEPS, WIDENINGS } from './limits.ts'

type Hyperparameters = Readonly<Record<string, HyperValue>>

/**
 * The allowed factors, ascending from 1. Only 1 is allowed if the number of environments affects what is learned (`--deterministic`, or a
 * recurrent layer, which is trained over whole rollouts), if the user numbers the instances with `{index}`, or if the user set a size that
 * would change. Any size that is not a default counts as set by the user.
 */
export function wideningsOf({ algorithm, environment, network, deterministic, chosen }: LearnerSettings): readonly number[] {
  const { widens } = algorithmNamed(algorithm.id)
  const { rolloutLength } = algorithm.hyperparameters
  const isGiven = (name: Chosen) =>
    chosen?.includes(name) || !defaultsOf(name, { algorithm, environment, network }).includes(Number(algorithm.hyperparameters[name]))
  const isCounted = hasIndex(environment.options) || changedByWidening(algorithm.id).some(isGiven)
  if (widens === undefined || deterministic || network.memory !== undefined || isCounted) return [1]
  const divides = (times: number) => Number(rolloutLength) % times === 0 && Number(rolloutLength) / times >= MIN_STRETCH_STEPS
  return WIDENINGS.filter((times) => times === 1 || widens === 'replay' || divides(times))
}

/** The values that the presets would give the size `name` in this run. */
function defaultsOf(
  name: Chosen,
  { algorithm, environment, network }: Pick<LearnerSettings, 'algorithm' | 'environment' | 'network'>,
): number[] {
  const { id, hyperparameters, horizonSteps } = algorithm
  const rules = algorithmNamed(id).hyperparameters
  return presetNames(id, environment.id).flatMap((each) => {
    const { adapts, hyperparameters: values } = forHindsight(id, preset(id, environment.id, each), hyperparameters.hindsight)
    if (!adapts) return Number(resolveHyperparameters(id, values)[name])
    // A preset that adapts to the environment always sets some hyperparameters that older releases lack (`added`). If the run has none of
    // those, it was not created from this preset, which is therefore skipped.
    if (!Object.keys(values).some((key) => rules[key]?.added && key in hyperparameters)) return []
    if (name !== 'rolloutLength') return Number(values[name])
    const layers = [...network.torso, ...(network.parts ?? []).flatMap((part) => part.layers)]
    const isConvolutional = network.input.length > 1 || layers.some(({ kind }) => kind === 'conv')
    const { agents = 1 } = findEnvironment(environment.id, environment.options)
    return Math.round(rolloutSteps(horizonSteps, isConvolutional) / agents / Number(hyperparameters.environments))
  })
}

export function changedByWidening(id: string): readonly Chosen[] {
  return algorithmNamed(id).widens === 'rollouts' ? ['environments', 'rolloutLength'] : ['environments']
}

/** The hyperparameters with which the algorithm `id` runs `times` as many environments. */
export function widened(id: string, hyperparameters: Hyperparameters, times = 1): Hyperparameters {
  if (times === 1) return hyperparameters
  const { environments, rolloutLength } = hyperparameters
  const shorter = algorithmNamed(id).widens === 'rollouts' ? { rolloutLength: Number(rolloutLength) / times } : {}
  return { ...hyperparameters, environments: Number(environments) * times, ...shorter }
}

/** The largest factor by which rollouts may shrink as the swarm grows. It is limited if widening has already shortened them. */
export function mostShrink({ algorithm, machine }: LearnerSettings): number {
  const times = machine?.widening ?? 1
  return times === 1
    ? Number.POSITIVE_INFINITY
    : Math.max(1, Number(algorithm.hyperparameters.rolloutLength) / times / MIN_SHRUNK_STRETCH_STEPS)
}
