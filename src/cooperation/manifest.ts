/** Reads a run's way of cooperating from its manifest, which does not record the reason. */

import { isPlainAveraging } from '../average/outer.ts'
import { sourceOf } from '../envs/source.ts'
import { findAlgorithm } from '../learn/algorithms/registry.ts'
import { sharesAll } from '../learn/sharing/sharing.ts'
import { sharesReplay } from '../learn/sharing-support.ts'
import type { Manifest } from '../wire/manifest.ts'
import { ruleOf } from '../wire/rule.ts'
import type { Cooperation, Reason } from './types.ts'

/** The manifest of a training loop has no algorithm and no environment. */
type Stated = Pick<Manifest, 'averaging' | 'experience' | 'search'> &
  Partial<Record<'algorithm' | 'environment', { readonly id: string } | undefined>>

export function cooperationOf(manifest: Stated): Cooperation {
  const { search, averaging, algorithm, environment } = manifest
  const experience = experienceOf(manifest)
  if (search !== undefined) return { way: 'search', reason: 'asked' }
  if (pooling(manifest) === 'adaptive') return { way: 'rollouts', reason: 'slow_steps' }
  if (experience !== undefined) return { way: sharesAll(experience.share) ? 'rollouts' : 'samples', reason: 'asked', experience }
  const isDriven = !ruleOf(manifest).groups && sourceOf(environment?.id ?? '').kind === 'program'
  const unable = algorithmAgainstGroup(algorithm?.id ?? null) ?? (isDriven ? 'own_pace' : null)
  if (unable === null && asksForGroup(manifest) && suitsGroup(averaging)) return { way: 'gradients', reason: 'manifest' }
  return { way: 'averaging', reason: averaging.strategy === 'none' ? 'no_averaging' : (unable ?? 'manifest') }
}

/** Why peers of this algorithm cannot average gradients, or null if they can. `algorithm` is null for a training loop. */
export function algorithmAgainstGroup(algorithm: string | null): Reason | null {
  if (algorithm === null) return 'training_loop'
  const { averagesGradients, changes } = findAlgorithm(algorithm) ?? {}
  return averagesGradients ? null : changes === 'agree' ? 'changes_agree' : 'no_gradients'
}

/** The experience that peers share. A stored manifest may ask an on-policy algorithm to share all, which stands for a group instead. */
export function experienceOf({ experience, algorithm }: Stated): Manifest['experience'] {
  return sharesAll(experience?.share) && !sharesReplay(algorithm?.id ?? '') ? undefined : experience
}

/** When the run's peers share all transitions. `adaptive` means while that is faster; otherwise they average as the manifest specifies. */
export function pooling(manifest: Stated): 'always' | 'adaptive' | 'never' {
  const experience = experienceOf(manifest)
  if (!sharesAll(experience?.share)) return 'never'
  return experience?.auto === true ? 'adaptive' : 'always'
}

/** Whether the manifest says `--share-experience all`. Only a peer that trusts the others joins such a run, whatever its algorithm. */
export function needsTrust({ experience }: Stated): boolean {
  return sharesAll(experience?.share) && experience?.auto !== true
}

/** Whether the manifest asks for a group, even if its algorithm cannot have one. */
export function asksForGroup(manifest: Stated): boolean {
  return ruleOf(manifest).groups || experienceOf(manifest) !== manifest.experience
}

/** A group needs averaging steps that only add a difference to the parameters, and that can leave its members out. */
function suitsGroup({ strategy, moments, outer }: Manifest['averaging']): boolean {
  return ['broadcast', 'pairwise', 'none'].includes(strategy) && moments === undefined && (outer === undefined || isPlainAveraging(outer))
}
