/** How many times the manifest's environments a peer may run, and what its algorithm is given then. */
import { hasIndex } from '../../envs/indexed.ts'
import type { HyperValue, LearnerSettings } from '../../ports/learner-settings.ts'
import { algorithmNamed } from '../algorithms/registry.ts'
import { preset, presetNames } from '../presets.ts'
import { MIN_SHRUNK_STRETCH_STEPS, MIN_STRETCH_STEPS, WIDENINGS } from './limits.ts'

type Hyperparameters = Readonly<Record<string, HyperValue>>

/**
 * Ascending from 1. The manifest's number stays where it decides what is learned (`--deterministic`, or a recurrent layer, which is
 * trained over a stretch), and where the user has counted the instances: by `{index}`, or with another number than a preset's.
 */
export function wideningsOf({ algorithm, environment, network, deterministic, chosen }: LearnerSettings): readonly number[] {
  const { widens } = algorithmNamed(algorithm.id)
  const { environments, rolloutLength } = algorithm.hyperparameters
  const presets = presetNames(algorithm.id, environment.id).map((name) => preset(algorithm.id, environment.id, name))
  const isCounted =
    chosen?.includes('environments') ||
    hasIndex(environment.options) ||
    !presets.some(({ hyperparameters }) => hyperparameters.environments === environments)
  if (widens === undefined || deterministic || network.memory !== undefined || isCounted) return [1]
  const divides = (times: number) => Number(rolloutLength) % times === 0 && Number(rolloutLength) / times >= MIN_STRETCH_STEPS
  return WIDENINGS.filter((times) => times === 1 || widens === 'replay' || divides(times))
}

/** Those with which the algorithm `id` runs `times` as many environments. */
export function widened(id: string, hyperparameters: Hyperparameters, times = 1): Hyperparameters {
  if (times === 1) return hyperparameters
  const { environments, rolloutLength } = hyperparameters
  const shorter = algorithmNamed(id).widens === 'rollouts' ? { rolloutLength: Number(rolloutLength) / times } : {}
  return { ...hyperparameters, environments: Number(environments) * times, ...shorter }
}

/** How many times smaller the rollouts of such settings may get as the swarm grows: widening has shortened their stretches already. */
export function mostShrink({ algorithm, machine }: LearnerSettings): number {
  const times = machine?.widening ?? 1
  return times === 1
    ? Number.POSITIVE_INFINITY
    : Math.max(1, Number(algorithm.hyperparameters.rolloutLength) / times / MIN_SHRUNK_STRETCH_STEPS)
}
