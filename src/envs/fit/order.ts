/** Flattens the parts of a Dict in the order that a policy was trained with. grapevine_bridge/order.py does the same. */
import type { Offsets } from '../../ports/files.ts'
import type { DeclaredSpace, OwnEnvironment } from '../module/declared.ts'

/**
 * The name of the internal option that lists the parts of Dict spaces in the order of training. The name contains a space, so it cannot
 * clash with an environment's argument. The option is never stored.
 */
export const PART_ORDER = 'part order'

export type OwnSpaces = Pick<OwnEnvironment, 'observationSpace' | 'actionSpace'> & { readonly offsets?: Offsets }

/**
 * Sorts the keys of the Dict spaces in `own` by `order`, a list of part names. If `order` is given, the spaces must already have been
 * validated.
 */
export function spacesInOrder(own: OwnSpaces, order: readonly string[] | undefined): OwnSpaces {
  if (order === undefined) return own
  const each = (spaces: OwnSpaces['actionSpace'], name: string) =>
    'kind' in spaces ? inOrder(spaces, name, order) : spaces.map((space) => inOrder(space, name, order))
  return { observationSpace: each(own.observationSpace, 'observation'), actionSpace: each(own.actionSpace, 'action') }
}

function inOrder(space: DeclaredSpace, name: string, order: readonly string[]): DeclaredSpace {
  if (space.kind === 'sequence') return { ...space, space: inOrder(space.space, `${name}[]`, order) }
  if (space.kind === 'tuple') return { ...space, spaces: space.spaces.map((part, i) => inOrder(part, `${name}.${i}`, order)) }
  if (space.kind !== 'dict') return space
  const place = (key: string) => order.findIndex((part) => ['.', '['].some((next) => `${part}.`.startsWith(`${name}.${key}${next}`)))
  const keys = Object.keys(space.spaces).sort((a, b) => place(a) - place(b))
  return { ...space, spaces: Object.fromEntries(keys.map((key) => [key, inOrder(space.spaces[key]!, `${name}.${key}`, order)])) }
}
