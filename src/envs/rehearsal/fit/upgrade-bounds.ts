/** Releases up to 0.9.0 trained on the infinite action bounds that Gymnasium's ClipAction declares. Their runs and policies keep them. */
import type { StatedSpaces } from '../../../ports/files.ts'
import { DECLARED_BOUNDS } from '../../contract/options/fit.ts'
import type { Options } from '../../contract/options/options.ts'
import { sourceOf } from '../../identity/source.ts'
import { findEnvironment } from '../../registry.ts'
import { isClipped } from './bounds.ts'

export function withTrainedBounds(trained: StatedSpaces | undefined, id: string, options: Options): Options {
  if (trained?.actionRange !== '-inf to inf' || !sourceOf(id).inPython) return options
  return isClipped(findEnvironment(id, options).storedSpaces?.[0]?.action) ? { ...options, [DECLARED_BOUNDS]: true } : options
}
