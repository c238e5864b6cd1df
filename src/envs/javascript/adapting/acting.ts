/**
 * Converts a learner's flat action to what a custom environment's `step` expects: a number, an array or an object. Also converts the
 * environment's action mask, nested like its action space or flat, to one flag per discrete action.
 */

import { type ChoicesLeaf, type DeclaredSpace, leavesOf, refused } from '../../contract/declared.ts'
import { OBSERVATION_NUMBERS_MAX } from '../../contract/limits.ts'
import type { CompositeSpace, Space } from '../../contract/types.ts'
import { joined } from '../../contract/values.ts'
import { noteDeclaration } from './declarations.ts'
import { allowedFlags, type MaskLayout, maskLayout } from './masks.ts'

export interface ActionForm {
  readonly space: Space
  /** Converts a flat action to the value that the environment's `step` expects. The environment may keep the arrays in that value. */
  native(action: number | Float32Array): unknown
  readonly layout: MaskLayout
  /**
   * Converts the environment's mask `given` to one flag per discrete action, as `allowedFlags` does. `over` is true if the episode has
   * ended. Throws `action_mask` if `given` does not fit this space.
   */
  mask(given: unknown, over: boolean): Uint8Array
}

/** Builds a value of a space from a flat action row, which has the discrete components first and then the continuous ones. */
type Build = (row: ArrayLike<number>) => unknown

/**
 * Builds the conversions for the action space that an environment declares. Throws the error `space` if `declared` is not a valid action
 * space.
 */
export function actionForm(declared: unknown): ActionForm {
  const form = policyActionForm(declared)
  // No layer of a network is wider than the largest observation. Masks and buffers of this size would be allocated before the network.
  const { size } = form.layout
  if (size > OBSERVATION_NUMBERS_MAX)
    throw refused(`actionSpace has ${size} actions, over the limit of ${OBSERVATION_NUMBERS_MAX}; split it into smaller choices.`)
  return form
}

/** Like `actionForm`, but without the check of its size, which a trained policy has passed and its browser bundle has no room for. */
export function policyActionForm(declared: unknown): ActionForm {
  // A composite space already has the learners' flat form, so its actions need no conversion.
  if (isComposite(declared)) return { space: noteDeclaration({ ...declared }, declared), native: (action) => action, ...masksOf(declared) }
  const leaves = leavesOf(declared, 'actionSpace')
  const choices = leaves.filter((leaf) => leaf.kind === 'choices')
  const boxes = leaves.filter((leaf) => leaf.kind === 'numbers')
  const counts = choices.flatMap((leaf) => leaf.counts)
  const build = buildOf(declared as DeclaredSpace, { choice: 0, number: counts.length })
  return {
    space: noteDeclaration(spaceOf(counts, boxes), declared),
    native: (action) => build(typeof action === 'number' ? [action] : action),
    ...masksOf(declared as DeclaredSpace),
  }
}

/**
 * The flat action space for these discrete components and boxes. A single discrete component, or only continuous ones, gives a plain
 * discrete or box space, which more algorithms support than a composite one.
 */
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

/**
 * Returns the function that builds a value of `space` from a flat action. `next` holds the indices of the next unused discrete and
 * continuous component in the flat action, and is advanced past this space.
 */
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
  const { starts, form } = leaf as ChoicesLeaf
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
