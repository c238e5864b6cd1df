/** Reads a run's way of cooperating from its manifest, which does not record the reason. */
import { isPlainAveraging } from '../average/outer.ts'
import { findAlgorithm } from '../learn/algorithms/registry.ts'
import { sharesAll } from '../learn/sharing/sharing.ts'
import { algorithmOf, type Manifest, type RunManifest } from '../wire/manifest.ts'
import type { Cooperation } from './types.ts'

export function cooperationOf(manifest: RunManifest): Cooperation {
  const { search, experience, averaging } = manifest
  if (search !== undefined) return { way: 'search', reason: 'asked' }
  if (pooling(manifest) === 'adaptive') return { way: 'rollouts', reason: 'slow_steps' }
  if (experience !== undefined) return { way: sharesAll(experience.share) ? 'rollouts' : 'samples', reason: 'asked', experience }
  if (hasRounds(manifest)) return { way: 'rounds', reason: 'manifest' }
  if (averaging.strategy === 'none') return { way: 'averaging', reason: 'no_averaging' }
  return { way: 'averaging', reason: findAlgorithm(algorithmOf(manifest))?.changes === 'agree' ? 'changes_agree' : 'manifest' }
}

/**
 * When the run's peers share whole rollouts. `adaptive` means while that is faster; the rest of the time they average as the manifest
 * specifies.
 */
export function pooling({ experience }: Pick<RunManifest, 'experience'>): 'always' | 'adaptive' | 'never' {
  if (!sharesAll(experience?.share)) return 'never'
  return experience?.auto === true ? 'adaptive' : 'always'
}

/**
 * A manifest marks rounds with a common start by an outer step that does nothing, so that versions without such rounds can still join and
 * average.
 */
export function hasRounds({ averaging: { outer } }: Pick<Manifest, 'averaging'>): boolean {
  return outer !== undefined && isPlainAveraging(outer)
}
