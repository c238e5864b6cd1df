/** Locates the parts of the environment's observation in a policy's flat observation, from the spaces that the policy stores. */

import { type Span, spansOf } from '../../envs/contract/spans.ts'
import { policyActionForm } from '../../envs/javascript/adapting/acting.ts'
import type { MaskLayout } from '../../envs/javascript/adapting/masks.ts'
import { policyObservationForm } from '../../envs/javascript/adapting/observing.ts'
import type { DeclaredSpaces, PolicyFacts, StoredSpace, StoredSpaces } from '../../ports/policy.ts'
import { product } from '../../util/shapes.ts'
import { numberCount, restoredActions, restoredObservations, withoutFlatMask } from '../forms/restored-spaces.ts'
import { choicesIn } from '../observing.ts'
import { type Key, type Leaf, leavesIn } from './onnx-description.ts'

export interface ObservedPart extends Span {
  /** One leaf, or for a Sequence the leaves of a row. */
  readonly leaves: readonly Leaf[]
  /** Set for an image that the environment gives channels-first, and that the flat observation has channels-last. */
  readonly channelsFirst: boolean
}

export interface ObservedSpaces {
  /** What the network reads, in order. */
  readonly parts: readonly ObservedPart[]
  /** The leaves that hold the action mask, in the order of its flags. Empty if an observation does not hold one flag for each action. */
  readonly mask: readonly Leaf[]
  /** Null if the environment takes flat actions. */
  readonly action: StoredSpace | null
}

/** Null unless the policy stores one pair of spaces, which fits its network. */
export function observedSpaces(facts: PolicyFacts): ObservedSpaces | null {
  const all = facts.declaredSpaces ?? facts.spaces
  if (facts.roles !== undefined || all?.length !== 1) return null
  const spaces: StoredSpaces | DeclaredSpaces = all[0]!
  const [choices, none] = [choicesIn(facts.action), new Float32Array(0)]
  const { layout } = policyActionForm(
    spaces.action === null ? { kind: 'composite', choices, low: none, high: none } : restoredActions(spaces.action).declared,
  )
  const read = 'masked' in spaces && spaces.masked ? withoutFlatMask(spaces.observation, layout.size) : spaces.observation
  const { space } = policyObservationForm(restoredObservations(read, facts.observationShape), facts.sequences?.[0]?.rows)
  if (space.low.length !== product(facts.observationShape)) return null
  const groups = [...Map.groupBy(leavesIn(read), ({ key }) => JSON.stringify(key)).values()]
  const parts = spansOf(space).map((span, i) => ({ ...span, leaves: groups[i]!, channelsFirst: space.parts?.[i]?.channelsFirst === true }))
  const maskKeys = !facts.masked ? [] : 'masked' in spaces ? ['action_mask'] : ['actionMask', 'action_mask']
  const masks = maskKeys.map((key) => maskLeaves(layout, leavesIn(spaces.observation), [key]))
  return { parts, mask: masks.find((leaves) => leaves !== null) ?? [], action: spaces.action }
}

/** The `leaves` at or below `key` that hold the flags of `layout`. Null if some flags are missing. */
function maskLeaves(layout: MaskLayout, leaves: readonly Leaf[], key: Key): readonly Leaf[] | null {
  if (layout.size === 0) return []
  const found = leaves.find((leaf) => leaf.column === undefined && JSON.stringify(leaf.key.map(String)) === JSON.stringify(key.map(String)))
  if (found !== undefined) return numberCount(found.space) === layout.size ? [found] : null
  const inner = [...layout.parts].map(([name, part]) => maskLeaves(part, leaves, [...key, name]))
  return inner.length > 0 && inner.every((each) => each !== null) ? inner.flat() : null
}
