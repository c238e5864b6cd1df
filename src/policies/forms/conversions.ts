/**
 * Converts between an environment's structured observations, masks and actions (its "own forms") and the flat arrays that a policy's
 * network uses. It reuses the code that did the conversion in training.
 */

import type { DeclaredSpace } from '../../envs/contract/declared.ts'
import { OBSERVATION_NUMBERS_MAX } from '../../envs/contract/limits.ts'
import { isList } from '../../envs/contract/values.ts'
import { policyActionForm } from '../../envs/javascript/adapting/acting.ts'
import { policyObservationForm } from '../../envs/javascript/adapting/observing.ts'
import { maskIn } from '../../envs/javascript/adapting/results.ts'
import type { DeclaredSpaces, PolicyFacts, StoredSpace, StoredSpaces } from '../../ports/policy.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { requireLength } from '../../util/shapes.ts'
import { isNestedLike } from './nesting.ts'
import { numberCount, restoredActions, restoredObservations, withoutFlatMask } from './restored-spaces.ts'

/** The flat spaces of a policy, or of one of its agents. */
export interface FlatSizes {
  /** The number of values in a flat observation. */
  readonly width: number
  /** The number of options in each discrete component of an action. */
  readonly choices: readonly number[]
  /** The number of continuous actions. */
  readonly continuous: number
}

export interface Conversions {
  /** Whether flattening can change an observation that the environment gives as an array of `width` numbers. */
  readonly changesArrays: boolean
  /** Whether the actions that the environment takes differ from the policy's flat actions. */
  readonly changesActions: boolean
  /** Flattens an observation. `beyond` has the rows of each Sequence that `flat` has no room for. Throws `shape` or `observation`. */
  flatten(observation: unknown): { readonly flat: ArrayLike<number>; readonly beyond: number[][] }
  /** The action mask that an observation contains, or undefined if it has none. */
  maskIn(observation: unknown): unknown
  /** Flattens a mask to one flag for each discrete action. Throws `action_mask` if the mask is invalid. */
  flags(mask: unknown): Uint8Array
  action(flat: number | Float32Array): unknown
}

/** Builds the conversions for `spaces`. Throws `bad_policy` if the spaces are malformed or do not match `sizes`. */
export function conversionsOf(facts: PolicyFacts, spaces: StoredSpaces | DeclaredSpaces, sizes: FlatSizes): Conversions {
  try {
    return conversions(facts, spaces, sizes)
  } catch (error) {
    const message = `The spaces in this policy's file cannot be used (${messageOf(error).replace(/\.$/, '')}); load it with { forms: 'flat' }.`
    throw new GrapevineError('bad_policy', 'local', message)
  }
}

function conversions(facts: PolicyFacts, spaces: StoredSpaces | DeclaredSpaces, { width, choices, continuous }: FlatSizes): Conversions {
  // The file may come from an untrusted source, so the sizes are checked before anything is allocated.
  if (![spaces.observation, spaces.action].every((space) => space === null || numberCount(space) <= OBSERVATION_NUMBERS_MAX))
    throw new Error('they are too large')
  const bounds = new Float32Array(continuous)
  const { declared, isInteger } =
    spaces.action === null
      ? { declared: { kind: 'composite', choices, low: bounds, high: bounds } as const, isInteger: Array(continuous).fill(false) }
      : restoredActions(spaces.action)
  const acted = policyActionForm(declared)
  const isPythons = 'masked' in spaces
  const read = isPythons && spaces.masked ? withoutFlatMask(spaces.observation, acted.layout.size) : spaces.observation
  const seen = policyObservationForm(restoredObservations(read, facts.observationShape), facts.sequences?.[0]?.rows)
  if (seen.space.low.length !== width || String(acted.layout.counts) !== String(choices) || isInteger.length !== continuous)
    throw new Error('they do not fit its network')
  const rounds = isInteger.includes(true)
  return {
    changesArrays: hasChoicesOrRows(read) || (seen.space.parts ?? []).some(({ channelsFirst }) => channelsFirst),
    changesActions: rounds || !isFlatAction(declared),
    flatten(observation) {
      if (read.kind === 'Box' && isList(observation) && typeof observation[0] === 'number') requireLength('observation', observation, width)
      const beyond: number[][] = []
      const flat = reworded(() => (facts.offsets ? seen.exact : seen.row)(observation, beyond), read, observation, width)
      requireRoom(facts, beyond)
      return { flat, beyond }
    },
    maskIn: (observation) => (isPythons && !spaces.masked ? undefined : maskIn(observation)),
    flags: (mask) => acted.mask(mask, false),
    action: (flat) =>
      acted.native(rounds ? (flat as Float32Array).map((value, i) => (isInteger[i - choices.length] ? Math.round(value) : value)) : flat),
  }
}

/** Flattens as in training. The errors of training blame the environment, so they are reworded for the caller of a policy. */
function reworded(flatten: () => ArrayLike<number>, space: StoredSpace, observation: unknown, width: number): ArrayLike<number> {
  try {
    return flatten()
  } catch (error) {
    if (!(error instanceof GrapevineError)) throw error
    const advice = `; give an observation as the environment returns it, or flattened to ${width} numbers.`
    const message = error.message.replace('environment returned', 'policy got').replace(/; correct .*$/, advice)
    throw new GrapevineError(isNestedLike(space, observation) ? 'observation' : 'shape', 'local', message, error.data)
  }
}

/** Throws `shape` if a Sequence has more rows than in training and the network reads it with dense layers, whose input size is fixed. */
function requireRoom({ sequences = [], network }: PolicyFacts, beyond: readonly number[][]): void {
  const index = beyond.findIndex(({ length }) => length > 0)
  if (index < 0 || network.parts?.some(({ table }) => table?.isSequence)) return
  const { name, rows, columns } = sequences[index]!
  const message = `"${name}" has ${rows + beyond[index]!.length / columns} rows, and the dense layers of this policy read at most ${rows}; train with a larger maxRows, or with the observationLayout table.`
  throw new GrapevineError('shape', 'local', message)
}

function hasChoicesOrRows(space: StoredSpace): boolean {
  return 'n' in space || space.kind === 'Sequence' || ('parts' in space && space.parts.some(hasChoicesOrRows))
}

function isFlatAction(space: DeclaredSpace): boolean {
  return space.kind === 'discrete' ? space.start === 0 : space.kind === 'box' || space.kind === 'composite'
}
