/**
 * From an action as learners have it to what `step` of an environment of one's own expects: a number, an array of choices, an object. And from the
 * mask that it gives, which has the form of its action space or is one list, to a flag for each choice.
 */
import type { CompositeSpace, Space } from '../types.ts'
import { type DeclaredSpace, leavesOf } from './declared.ts'
import { allowedFlags, type MaskLayout, maskLayout } from './masks.ts'
import { joined } from './values.ts'

export interface ActionForm {
  readonly space: Space
  /** What `step` gets; arrays are its own to keep. */
  native(action: number | Float32Array): unknown
  readonly layout: MaskLayout
  /** One flag for each choice, as `allowedFlags` reads them. Throws `action_mask` where `given` is no mask of this space. */
  mask(given: unknown, over: boolean): Uint8Array
}

/** Builds the value of a space from a row of choices, which come first, and numbers. */
type Build = (row: ArrayLike<number>) => unknown

/** Throws `space` where `declared` is none that can be acted in. */
export function actionForm(declared: unknown): ActionForm {
  // Learners' own form needs no other.
  if (isComposite(declared)) return { space: declared, native: (action) => action, ...masksOf(declared) }
  const leaves = leavesOf(declared, 'actionSpace')
  const choices = leaves.filter((leaf) => leaf.kind === 'choices')
  const boxes = leaves.filter((leaf) => leaf.kind === 'numbers')
  const counts = choices.flatMap((leaf) => leaf.counts)
  const build = buildOf(declared as DeclaredSpace, { choice: 0, number: counts.length })
  return {
    space: spaceOf(counts, boxes),
    native: (action) => build(typeof action === 'number' ? [action] : action),
    ...masksOf(declared as DeclaredSpace),
  }
}

/** One choice alone, and numbers alone, are the simplest spaces: every algorithm that can act at all can act in them. */
export function spaceOf(
  counts: readonly number[],
  boxes: readonly { shape: readonly number[]; low: Float32Array; high: Float32Array }[],
): Space {
  const low = joined(boxes.map((box) => box.low))
  const high = joined(boxes.map((box) => box.high))
  if (counts.length === 0) return { kind: 'box', shape: boxes.length === 1 ? boxes[0]!.shape : [low.length], low, high }
  if (counts.length === 1 && low.length === 0) return { kind: 'discrete', n: counts[0]! }
  return { kind: 'composite', choices: counts, low, high }
}

/** `next`: where in a row the next choice and the next number stand. */
function buildOf(space: DeclaredSpace, next: { choice: number; number: number }): Build {
  if (space.kind === 'tuple') {
    const items = space.spaces.map((inner) => buildOf(inner, next))
    return (row) => items.map((build) => build(row))
  }
  if (space.kind === 'dict') {
    const entries = Object.entries(space.spaces).map(([name, inner]) => [name, buildOf(inner, next)] as const)
    return (row) => Object.fromEntries(entries.map(([name, build]) => [name, build(row)]))
  }
  const leaf = leavesOf(space, 'actionSpace')[0]!
  if (leaf.kind === 'numbers') {
    const from = next.number
    next.number += leaf.low.length
    const to = next.number
    return (row) => Float32Array.from({ length: to - from }, (_, i) => row[from + i]!)
  }
  const { starts, form } = leaf
  const from = next.choice
  next.choice += starts.length
  return form === 'one' ? (row) => row[from]! + starts[0]! : (row) => starts.map((start, i) => row[from + i]! + start)
}

function masksOf(space: DeclaredSpace): Pick<ActionForm, 'layout' | 'mask'> {
  const layout = maskLayout(space)
  return { layout, mask: (given, over) => allowedFlags(layout, given, over) }
}

function isComposite(space: unknown): space is CompositeSpace {
  return typeof space === 'object' && space !== null && 'kind' in space && space.kind === 'composite' && 'choices' in space
}
