/** Flattens only the parts that a policy reads, in the order that it was trained with. grapevine_bridge/order.py does the same. */
import type { Offsets } from '../../../ports/files.ts'
import type { DeclaredSpace, OwnEnvironment } from '../declared.ts'

/**
 * The name of the internal option that lists the parts of Dict spaces in the order of training. The name contains a space, so it cannot
 * clash with an environment's argument. The option is never stored.
 */
export const PART_ORDER = 'part order'

/** The internal option that lists the parts of an observation that are not read, because only a policy's critics read them. */
export const PARTS_LEFT_OUT = 'parts left out'

export type OwnSpaces = Pick<OwnEnvironment, 'observationSpace' | 'actionSpace'> & { readonly offsets?: Offsets }

/**
 * Applies the options PARTS_LEFT_OUT and PART_ORDER to the spaces in `own`. If either is given, the spaces must already have been
 * validated.
 */
export function spacesInOrder(own: OwnSpaces, options: Readonly<Record<string, unknown>>): OwnSpaces {
  const [order, leftOut] = [options[PART_ORDER], options[PARTS_LEFT_OUT]] as (readonly string[] | undefined)[]
  if (order === undefined && leftOut === undefined) return own
  const one = (space: DeclaredSpace, name: string) => inOrder(without(space, name, leftOut ?? []) ?? space, name, order ?? [])
  const each = (spaces: OwnSpaces['actionSpace'], name: string) =>
    'kind' in spaces ? one(spaces, name) : spaces.map((space) => one(space, name))
  return { observationSpace: each(own.observationSpace, 'observation'), actionSpace: each(own.actionSpace, 'action') }
}

/** Null if nothing is left. A Tuple keeps a hole for each part that it loses before its last, so that the others keep their indices. */
function without(space: DeclaredSpace, name: string, leftOut: readonly string[]): DeclaredSpace | null {
  if (leftOut.includes(name)) return null
  if (space.kind !== 'dict' && space.kind !== 'tuple') return space
  const kept = Object.entries(space.spaces).flatMap(([key, part]) => {
    const rest = without(part, `${name}.${key}`, leftOut)
    return rest === null ? [] : [[key, rest] as const]
  })
  return kept.length === 0 ? null : { ...space, spaces: Object.assign(space.kind === 'tuple' ? [] : {}, Object.fromEntries(kept)) as never }
}

function inOrder(space: DeclaredSpace, name: string, order: readonly string[]): DeclaredSpace {
  if (space.kind === 'sequence') return { ...space, space: inOrder(space.space, `${name}[]`, order) }
  if (space.kind === 'tuple') return { ...space, spaces: space.spaces.map((part, i) => inOrder(part, `${name}.${i}`, order)) }
  if (space.kind !== 'dict') return space
  const place = (key: string) => order.findIndex((part) => ['.', '['].some((next) => `${part}.`.startsWith(`${name}.${key}${next}`)))
  const keys = Object.keys(space.spaces).sort((a, b) => place(a) - place(b))
  return { ...space, spaces: Object.fromEntries(keys.map((key) => [key, inOrder(space.spaces[key]!, `${name}.${key}`, order)])) }
}
