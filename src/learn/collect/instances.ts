/**
 * Limits the number of environment instances that an evaluation creates. A custom environment gets no more instances than in training,
 * because a simulator may have only one port or one world.
 */

import { hasIndex } from '../../envs/contract/options/indexed.ts'
import { sourceOf } from '../../envs/identity/source.ts'
import { findEnvironment } from '../../envs/registry.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'

/**
 * The number of instances used in training. Empty for a built-in environment, which can have any number of instances.
 */
export function trainedInstances(id: string, { hyperparameters }: LearnerSettings['algorithm']): { readonly instances?: number } {
  const { environments } = hyperparameters
  return typeof environments === 'number' && sourceOf(id).kind !== 'builtin' ? { instances: environments } : {}
}

/** The instances that Grapevine may use for an algorithm that needs only one, if the rehearsal has shown them to be independent. */
const FREE_INSTANCES = 8

/** Like `trainedInstances`, but more if the user did not ask for a single instance. */
export function playedInstances(
  { id, options, sharing }: LearnerSettings['environment'],
  algorithm: LearnerSettings['algorithm'],
): { readonly instances?: number } {
  const isFree = algorithm.freeInstances && sharing === 'independent' && !hasIndex(options)
  return isFree ? { instances: FREE_INSTANCES } : trainedInstances(id, algorithm)
}

/** Rounds `rows` up to a multiple of the number of agents, because the policy must play all agents of a multi-agent environment. */
export function withAllAgents(rows: number, { id, options }: Pick<LearnerSettings['environment'], 'id' | 'options'>): number {
  const agents = findEnvironment(id, options).vector?.agents ?? 1
  return Math.ceil(rows / agents) * agents
}

export function instancesWithin(wanted: number, { instances = wanted }: { readonly instances?: number }): number {
  return Math.min(wanted, instances)
}
