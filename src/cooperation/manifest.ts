/**
 * Reads how a run's peers cooperate from its manifest, the settings that all peers share. They may run a hyperparameter search, share
 * transitions, average gradients in a synchronous "group", or average parameters. The manifest does not record why its way was chosen, so
 * the reasons returned here are inferred.
 */

import { sourceOf } from '../envs/identity/source.ts'
import { findAlgorithm } from '../learn/algorithms/registry.ts'
import { sharesAll } from '../learn/sharing/sharing.ts'
import type { Manifest } from '../wire/manifest.ts'
import type { Cooperation, Reason } from './types.ts'

/** The manifest fields that determine cooperation. A run with a custom training loop has no `algorithm` and no `environment`. */
type CooperationFields = Pick<Manifest, 'averaging' | 'experience' | 'search'> &
  Partial<Record<'algorithm' | 'environment', { readonly id: string } | undefined>>

export function cooperationOf(manifest: CooperationFields): Cooperation {
  const { search, experience, averaging, algorithm, environment } = manifest
  if (search !== undefined) return { way: 'search', reason: 'asked' }
  if (pooling(manifest) === 'adaptive') return { way: 'rollouts', reason: 'slow_steps' }
  if (experience !== undefined) return { way: sharesAll(experience.share) ? 'rollouts' : 'samples', reason: 'asked', experience }
  // The user's program steps such an environment at its own pace, so a group could not set the size of its rollouts.
  const isProgram = !averaging.group && sourceOf(environment?.id ?? '').kind === 'program'
  const unable = algorithmAgainstGroup(algorithm?.id ?? null) ?? (isProgram ? 'own_pace' : null)
  if (unable === null && averaging.group && suitsGroup(averaging)) return { way: 'gradients', reason: 'manifest' }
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
 * When the run's peers share all transitions. With `adaptive`, they share only while that speeds up training, and otherwise just average
 * parameters.
 */
export function pooling({ experience }: CooperationFields): 'always' | 'adaptive' | 'never' {
  if (!sharesAll(experience?.share)) return 'never'
  return experience?.auto === true ? 'adaptive' : 'always'
}

/** Whether the manifest says `--share-experience all`. Only a peer that trusts the others joins such a run. */
export function needsTrust(manifest: CooperationFields): boolean {
  return pooling(manifest) === 'always'
}

/**
 * Whether these settings are compatible with a gradient-averaging group. Averaging steps must only add a delta to the parameters, and must
 * be able to skip the group's own members.
 */
function suitsGroup({ strategy, moments, outer }: Manifest['averaging']): boolean {
  return ['broadcast', 'pairwise', 'none'].includes(strategy) && moments === undefined && outer === undefined
}
