/** A run's wrappers with the normalisers that its creator chose, as with Stable-Baselines3's VecNormalize. */
import type { BoxSpace } from '../../envs/contract/types.ts'
import type { WrapperUse } from '../../envs/wrappers/wrap.ts'
import type { HyperValue } from '../../ports/learner-settings.ts'
import { assignedName } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'
import type { AlgorithmDefinition } from '../algorithms/definition.ts'
import { algorithmNamed } from '../algorithms/registry.ts'

/** The options of each normalising wrapper, or null to turn it off. */
export type Normalisers = Readonly<Record<'normaliseObservations' | 'normaliseRewards', WrapperUse['options'] | null>>

/** Without a normaliser, a network hardly notices an element whose bounds are closer together than this. */
const NARROW_BOUNDS = 0.5

export function hasNarrowBounds({ low, high }: BoxSpace): boolean {
  return low.some((least, i) => high[i]! > least && high[i]! - least < NARROW_BOUNDS)
}

/** How a run with these hyperparameters normalises: as its algorithm's definition says, or not at all. */
export function normalisationOf(
  algorithm: string,
  hyperparameters: Readonly<Record<string, HyperValue>>,
): AlgorithmDefinition['normalisation'] {
  const { normalisation, normalisesWith } = algorithmNamed(algorithm)
  return normalisesWith === undefined || hyperparameters[normalisesWith] === true ? normalisation : undefined
}

export const SCREEN_OUTLIERS: WrapperUse = { id: 'screenOutliers', options: {} }

/**
 * Replaces reward normalisation in `wrappers` with outlier screening and value normalisation. Both new wrappers are innermost, because they
 * read raw observations.
 */
export function withValueNormaliser(wrappers: readonly WrapperUse[], popArt: boolean): readonly WrapperUse[] {
  return [
    SCREEN_OUTLIERS,
    { id: 'normaliseValues', options: popArt ? { popArt } : {} },
    ...wrappers.filter(({ id }) => id !== 'normaliseRewards'),
  ]
}

/**
 * Applies the `chosen` normalisers. A normaliser that is already in `wrappers` keeps its position. Throws `usage` for an algorithm that
 * cannot normalise.
 */
export function withNormalisers(
  wrappers: readonly WrapperUse[],
  chosen: Normalisers | undefined,
  algorithm: string,
  normalisation: AlgorithmDefinition['normalisation'],
): readonly WrapperUse[] {
  const all = [...wrappers]
  for (const [id, options] of Object.entries(chosen ?? {})) {
    const values = id === 'normaliseRewards' ? all.findIndex((wrapper) => wrapper.id === 'normaliseValues') : -1
    // Normalised value targets already do what norm_reward asks for, but they have no clip_reward.
    if (values >= 0 && options !== null && !('clip' in options)) continue
    if (values >= 0) all.splice(values, 1)
    const at = all.findIndex((wrapper) => wrapper.id === id)
    if (at >= 0) all.splice(at, 1, ...(options === null ? [] : [{ id, options: { ...all[at]!.options, ...options } }]))
    else if (options !== null) {
      const message = `${assignedName('normalize')} has no equivalent in ${algorithm}, which would learn from a mix of old and new scales; leave it out.`
      if (normalisation === undefined) throw new GrapevineError('usage', 'local', message)
      all.push({ id, options: normalisation === 'deferred' && id === 'normaliseRewards' ? { ...options, deferred: true } : options })
    }
  }
  return all
}
