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

/** When peers share whole rollouts. `adaptive`: while that pays; the manifest's `averaging` holds for the rest of the time. */
export function pooling({ experience }: Pick<RunManifest, 'experience'>): 'always' | 'adaptive' | 'never' {
  if (!sharesAll(experience?.share)) return 'never'
  return experience?.auto === true ? 'adaptive' : 'always'
}

/** Rounds with a common start are written as an outer step that does nothing, so releases without them can join and average. */
export function hasRounds({ averaging: { outer } }: Pick<Manifest, 'averaging'>): boolean {
  return outer !== undefined && isPlainAveraging(outer)
}
