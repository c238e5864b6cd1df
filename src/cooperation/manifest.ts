/**
 * Reads how a run's peers cooperate from its manifest, the settings that all peers share. They may run a hyperparameter search, share
 * transitions, average gradients in a synchronous "group", or average parameters. The manifest does not record why its way was chosen, so
 * the reasons returned here are inferred.
 */

import { isPlainAveraging } from '../average/outer.ts'
import { sourceOf } from '../envs/source.ts'
import { findAlgorithm } from '../learn/algorithms/registry.ts'
import { sharesAll } from '../learn/sharing/sharing.ts'
import { sharesReplay } from '../learn/sharing-support.ts'
import type { Manifest } from '../wire/manifest.ts'
import { ruleOf } from '../wire/rule.ts'
import type { Cooperation, Reason } from './types.ts'

/** The manifest fields that determine cooperation. A run with a custom training loop has no `algorithm` and no `environment`. */
type CooperationFields = Pick<Manifest, 'averaging' | 'experience' | 'search'> &
  Partial<Record<'algorithm' | 'environment', { readonly id: string } | undefined>>

export function cooperationOf(manifest: CooperationFields): Cooperation {
  const { search, averaging, algorithm, environment } = manifest
  const experience = experienceOf(manifest)
  if (search !== undefined) return { way: 'search', reason: 'asked' }
  if (pooling(manifest) === 'adaptive') return { way: 'rollouts', reason: 'slow_steps' }
  if (experience !== undefined) return { way: sharesAll(experience.share) ? 'rollouts' : 'samples', reason: 'asked', experience }
  // The user's program steps such an environment at its own pace, so a group could not set the size of its rollouts.
  const isProgram = !ruleOf(manifest).groups && sourceOf(environment?.id ?? '').kind === 'program'
  const unable = algorithmAgainstGroup(algorithm?.id ?? null) ?? (isProgram ? 'own_pace' : null)
  if (unable === null && asksForGroup(manifest) && suitsGroup(averaging)) return { way: 'gradients', reason: 'manifest' }
  return { way: 'averaging', reason: averaging.strategy === 'none' ? 'no_averaging' : (unable ?? 'manifest') }
}

/** Why peers of this algorithm cannot average gradients, or null if they can. `algorithm` is null for a custom training loop. */
export function algorithmAgainstGroup(algorithm: string | null): Reason | null {
  if (algorithm === null) return 'training_loop'
  const { averagesGradients, changes } = findAlgorithm(algorithm) ?? {}
  // `agree` means that peers which start from the same parameters make nearly the same updates.
  return averagesGradients ? null : changes === 'agree' ? 'changes_agree' : 'no_gradients'
}

/**
 * The run's settings for sharing experience, or undefined if it shares none. If a stored manifest asks an on-policy algorithm to share all
 * experience, that is read as a request for gradient averaging instead.
 */
export function experienceOf({ experience, algorithm }: CooperationFields): Manifest['experience'] {
  return sharesAll(experience?.share) && !sharesReplay(algorithm?.id ?? '') ? undefined : experience
}

/**
 * When the run's peers share all transitions. With `adaptive`, they share only while that speeds up training, and otherwise just average
 * parameters.
 */
export function pooling(manifest: CooperationFields): 'always' | 'adaptive' | 'never' {
  const experience = experienceOf(manifest)
  if (!sharesAll(experience?.share)) return 'never'
  return experience?.auto === true ? 'adaptive' : 'always'
}

/** Whether the manifest says `--share-experience all`. Only a peer that trusts the others joins such a run, whatever its algorithm. */
export function needsTrust({ experience }: CooperationFields): boolean {
  return sharesAll(experience?.share) && experience?.auto !== true
}

/** Whether the manifest asks for a gradient-averaging group, even if its algorithm does not support one. */
export function asksForGroup(manifest: CooperationFields): boolean {
  return ruleOf(manifest).groups || experienceOf(manifest) !== manifest.experience
}

/**
 * Whether these settings are compatible with a gradient-averaging group. Averaging steps must only add a delta to the parameters, and must
 * be able to skip the group's own members.
 */
function suitsGroup({ strategy, moments, outer }: Manifest['averaging']): boolean {
  return ['broadcast', 'pairwise', 'none'].includes(strategy) && moments === undefined && (outer === undefined || isPlainAveraging(outer))
}
