/** Reads a run's way of cooperating from its manifest, which does not record the reason. */
import { isPlainAveraging } from '../average/outer.ts'
import { sourceOf } from '../envs/source.ts'
import { findAlgorithm } from '../learn/algorithms/registry.ts'
import { sharesAll } from '../learn/sharing/sharing.ts'
import { sharesReplay } from '../learn/sharing-support.ts'
import type { Manifest } from '../wire/manifest.ts'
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
  const isDriven = !hasMarker(manifest) && sourceOf(environment?.id ?? '').kind === 'program'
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

/**
 * Whether the manifest has an outer step that does nothing, which every release accepts. It marks a run whose trusted peers may form a
 * group, and a training loop with the default averaging settings.
 */
export function hasMarker({ averaging: { outer } }: Pick<Manifest, 'averaging'>): boolean {
  return outer !== undefined && isPlainAveraging(outer)
}

/** Whether the run's built-in learners gossip changes. Its strategy then serves only peers of earlier releases. */
export function gossipsChanges({ averaging }: Pick<Manifest, 'averaging'>): boolean {
  return averaging.boost === true || averaging.divides === true
}

/** Whether a peer hears every other equally often. */
function reachesAll(strategy: string, partner: string): boolean {
  return strategy === 'broadcast' ? partner === 'all' : strategy === 'pairwise' && ['random', 'groups'].includes(partner)
}

/** Whether an on-policy training loop gossips changes. `--outer rounds` gives the marker also beside settings that rule that out. */
export function boostsLoop(manifest: Pick<Manifest, 'averaging'>): boolean {
  const { strategy, partner, codec, robust, shrink } = manifest.averaging
  return hasMarker(manifest) && reachesAll(strategy, partner) && codec === 'f32' && robust === 'clip' && shrink !== undefined
}

/** Whether the manifest asks for a group, even if its algorithm cannot have one. */
export function asksForGroup(manifest: Stated): boolean {
  return hasMarker(manifest) || experienceOf(manifest) !== manifest.experience
}

/** A group needs averaging steps that only add a difference to the parameters, and that can leave its members out. */
function suitsGroup({ strategy, moments, outer }: Manifest['averaging']): boolean {
  return ['broadcast', 'pairwise', 'none'].includes(strategy) && moments === undefined && (outer === undefined || isPlainAveraging(outer))
}
