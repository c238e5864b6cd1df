/**
 * Remembers which declared space a flat space was made from, so that a policy file can store it. The flat spaces themselves stay as they
 * are, because they are compared and shown to users. A copy of a flat space, as another thread gets it, has no declaration.
 */
import type { Space } from '../types.ts'
import type { OwnEnvironment } from './declared.ts'

/** One space for all agents, or a list with one for each. */
export type Declaration = OwnEnvironment['observationSpace']

const declarations = new WeakMap<Space, Declaration>()

/** Returns `flat`. `declared` must already have been validated. */
export function noteDeclaration<Flat extends Space>(flat: Flat, declared: unknown): Flat {
  declarations.set(flat, declared as Declaration)
  return flat
}

export function declarationOf(flat: Space): Declaration | undefined {
  return declarations.get(flat)
}
