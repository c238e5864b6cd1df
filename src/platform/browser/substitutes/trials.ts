/** A tab plays no trials. */
import { hasTrials } from '../../../envs/trials/option.ts'
import { GrapevineError } from '../../../util/errors.ts'

export function inTrials<Vector>(inner: Vector, _id: string, options: Readonly<Record<string, unknown>>): Vector {
  if (!hasTrials(options)) return inner
  throw new GrapevineError('option', 'local', 'A browser tab cannot train in trials (trialEpisodes); join with grapevine join.')
}
export const keepingVariant = <Inner>(inner: Inner): Inner => inner
export const keepingOf = (): string => 'seed'
