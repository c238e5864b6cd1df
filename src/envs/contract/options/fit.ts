/**
 * The internal options that make an environment show its spaces as a policy was trained with them. They follow from the spaces that a run
 * states (`inOrderOf`), are never stored among its options, and never reach the user's code. Their names contain a space, so they cannot
 * clash with an environment's argument.
 */

import { INTEGER_FORMS } from './integers.ts'
import { OFFSETS } from './offsets.ts'
import type { Options } from './options.ts'
import { PART_ORDER, PARTS_LEFT_OUT } from './order.ts'

/** Keeps the infinite action bounds that Gymnasium's ClipAction declares (upgrade-bounds.ts, and clipped.py in the bridge). */
export const DECLARED_BOUNDS = 'declared bounds'

export const FIT_OPTIONS: readonly string[] = [PART_ORDER, PARTS_LEFT_OUT, INTEGER_FORMS, DECLARED_BOUNDS, OFFSETS]

export function withoutFitOptions(options: Options): Options {
  const rest = { ...options }
  for (const name of FIT_OPTIONS) delete rest[name]
  return rest
}
