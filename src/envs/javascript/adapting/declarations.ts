/**
 * Remembers which user-declared space a flat space was made from, so that a policy file can store the declared space. The flat spaces
 * themselves are not changed, because they are compared and shown to users. A copy of a flat space, such as another thread receives, has no
 * declaration.
 */

import type { OwnEnvironment } from '../../contract/declared.ts'
import type { Space } from '../../contract/types.ts'

/** One space for all agents, or a list with one for each. */
export type Declaration = OwnEnvironment['observationSpace']

const declarations = new WeakMap<Space, Declaration>()

/** Records that `flat` was made from `declared`, and returns `flat`. `declared` must already have been validated. */
export function noteDeclaration<Flat extends Space>(flat: Flat, declared: unknown): Flat {
  declarations.set(flat, declared as Declaration)
  return flat
}

export function declarationOf(flat: Space): Declaration | undefined {
  return declarations.get(flat)
}
