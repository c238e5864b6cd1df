/**
 * Reads user-written action masks into one flag per discrete action. A mask has the form that Gymnasium's `sample(mask=)` takes:
 *
 * - discrete: n flags
 * - multiDiscrete: a list of discrete masks
 * - multiBinary: n numbers, where 0 and 1 fix the bit and 2 leaves it free
 * - tuple, dict: a list of masks, an object of masks by key
 * - box: null
 *
 * Any part may be null or missing, which allows everything in that part, or may be one flat list of all its flags. A component that allows
 * nothing takes its first value, as in Gymnasium. python/server/grapevine_bridge/masks.py does the same, and test/vectors/masks.json checks
 * both.
 */

import { GrapevineError } from '../../../util/errors.ts'
import type { DeclaredSpace } from '../../contract/declared.ts'
import { isList, isScalar } from '../../contract/values.ts'

/** How the parts of an action space map to a flat mask. */
export interface MaskLayout {
  /**
   * `row` stands for the discrete components of a composite space (an action space that is already flat), whose original nesting is
   * unknown.
   */
  readonly kind: 'choice' | 'bits' | 'list' | 'dict' | 'row'
  /** The number of values of each discrete component, in the order of the flags. */
  readonly counts: readonly number[]
  /** The total number of flags. */
  readonly size: number
  readonly parts: ReadonlyMap<string | number, MaskLayout>
}

/** In a multiBinary mask, the value that leaves a bit free. */
const EITHER = 2

/** Derives the layout of the flat action mask from an action space, which must already have been validated. */
export function maskLayout(space: DeclaredSpace): MaskLayout {
  switch (space.kind) {
    case 'discrete':
      return leaf('choice', [space.n])
    case 'multiBinary':
      return leaf('bits', Array(space.n).fill(2))
    case 'box':
    case 'sequence':
      return leaf('choice', [])
    case 'multiDiscrete':
      return choicesLayout('list', Array.from(space.n))
    case 'composite':
      return choicesLayout('row', space.choices)
    case 'tuple':
      return branch(
        'list',
        space.spaces.map((inner, i) => [i, maskLayout(inner)]),
      )
    case 'dict':
      return branch(
        'dict',
        Object.entries(space.spaces).map(([key, inner]) => [key, maskLayout(inner)]),
      )
  }
}

/** The layout of several discrete components with `counts` values each. */
function choicesLayout(kind: 'list' | 'row', counts: readonly number[]): MaskLayout {
  return branch(
    kind,
    counts.map((n, i) => [i, leaf('choice', [n])]),
  )
}

function leaf(kind: MaskLayout['kind'], counts: readonly number[]): MaskLayout {
  return { kind, counts, size: counts.reduce((sum, n) => sum + n, 0), parts: new Map() }
}

function branch(kind: MaskLayout['kind'], parts: readonly (readonly [string | number, MaskLayout])[]): MaskLayout {
  return {
    ...leaf(
      kind,
      parts.flatMap(([, part]) => part.counts),
    ),
    parts: new Map(parts),
  }
}

/**
 * The flags exactly as `mask` states them, 0 or 1, so a component may allow nothing. Throws `action_mask` if `mask` does not fit the
 * layout.
 */
export function statedFlags(layout: MaskLayout, mask: unknown): Uint8Array {
  const flags = new Uint8Array(layout.size).fill(1)
  read(layout, mask, flags, [])
  return flags
}

/** Like `statedFlags`, but a component that allows nothing gets its first value allowed, or all its values if the episode is `over`. */
export function allowedFlags(layout: MaskLayout, mask: unknown, over = false): Uint8Array {
  const flags = statedFlags(layout, mask)
  let at = 0
  for (const n of layout.counts) {
    if (!flags.subarray(at, at + n).includes(1)) flags.fill(1, at, at + (over ? n : 1))
    at += n
  }
  return flags
}

type Path = readonly (string | number)[]

function read(layout: MaskLayout, mask: unknown, flags: Uint8Array, path: Path): void {
  const { kind, counts, size, parts } = layout
  if (mask === undefined || mask === null || size === 0) return
  if (kind === 'dict' && typeof mask === 'object' && !isList(mask)) {
    requireKeys(layout, mask, path)
    readParts(layout, mask, flags, path)
    return
  }
  const values = flattened(mask)
  const isNested = isList(mask) && mask.length === parts.size && Array.from(mask).some((part) => !isScalar(part))
  const isBits = (kind === 'bits' || (kind === 'row' && counts.every((n) => n === 2))) && values.length === counts.length
  if (isNested && (kind === 'list' || (kind === 'row' && values.length !== size))) readParts(layout, mask, flags, path)
  else if (values.length === size && values.every(isScalar)) for (const [i, value] of values.entries()) flags[i] = value ? 1 : 0
  else if (isBits) readBits(values, flags, path)
  else throw badMask(path, `is none for ${size} actions`, 'it needs one flag for each, true where it is allowed')
}

function readParts({ parts }: MaskLayout, mask: object, flags: Uint8Array, path: Path): void {
  let at = 0
  for (const [key, part] of parts) {
    read(part, Reflect.get(mask, key), flags.subarray(at, at + part.size), [...path, key])
    at += part.size
  }
}

function readBits(values: readonly unknown[], flags: Uint8Array, path: Path): void {
  for (const [i, value] of values.entries()) {
    if (value !== 0 && value !== 1 && value !== EITHER)
      throw badMask(path, `has ${String(value)} for a bit`, 'it needs 0 or 1 where the bit is fixed, and 2 where it is free')
    flags[2 * i] = value === 1 ? 0 : 1
    flags[2 * i + 1] = value === 0 ? 0 : 1
  }
}

/**
 * Throws if the mask has an unknown key and also lacks a known one. The key is then probably misspelt, which would leave its part unmasked.
 */
function requireKeys({ parts }: MaskLayout, mask: object, path: Path): void {
  const unknown = Object.keys(mask).find((key) => !parts.has(key))
  if (unknown === undefined || [...parts].every(([key, { size }]) => size === 0 || key in mask)) return
  throw badMask(path, `has the unknown key "${unknown}"`, `the keys of the action space are ${[...parts.keys()].join(', ')}`)
}

/** The values of nested lists as one flat list, without nulls. */
function flattened(mask: unknown, values: unknown[] = []): unknown[] {
  if (isList(mask)) for (let i = 0; i < mask.length; i++) flattened(mask[i], values)
  else if (mask !== undefined && mask !== null) values.push(mask)
  return values
}

function badMask(path: Path, what: string, remedy: string): GrapevineError {
  const place = path.length === 0 ? '' : ` of "${path.join('.')}"`
  return new GrapevineError('action_mask', 'local', `The action mask ${what}${place}; ${remedy}.`)
}
