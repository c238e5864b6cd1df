/**
 * Decides whether an environment matches the one that a run or a policy was trained in. Every entry point calls `differencesOf`. An empty
 * result means that the environment is the same, and the kind of each difference says whether a policy can still act there. Python's
 * `load_policy` runs without Node, so grapevine/_fit.py repeats the rules for the parts of spaces; test/vectors/fit.json checks both
 * implementations.
 */

import type { SpacePart, StatedEnvironment, StatedSpaces } from '../../../ports/files.ts'
import { byCaller, spelled } from '../../../util/advice.ts'
import { withHeldNumbers } from '../../../util/class-and-file.ts'
import { sortedJson } from '../../../util/sorted-json.ts'
import { MAX_ROWS, MAX_ROWS_OPTION } from '../../contract/options/max-rows.ts'
import { literalOf } from '../../identity/arguments/literals.ts'
import { codeClauses } from '../../identity/files/difference.ts'
import { isSameArgument, isSeal, privateOptions } from '../../identity/privacy/arguments.ts'

export interface Difference {
  /**
   * With a difference of the kind `misfit`, the policy would misread observations or take wrong actions. With `form`, the policy can act,
   * but its inputs or outputs may mean something else. `padding` is another value of `maxRows`, which changes nothing that the policy sees.
   */
  readonly kind: 'misfit' | 'form' | 'observation bounds' | 'more masks' | 'time limit' | 'argument' | 'padding' | 'code'
  /** A clause of a message, which names what differs. */
  readonly text: string
}

/**
 * Lists how the environment `here` differs from the `trained` one. Spaces are compared only if both sides state them. Create `here` with
 * the options from `inOrderOf`, because Dict keys in another order count as a `misfit`.
 */
export function differencesOf(ofTraining: StatedEnvironment, ofHere: StatedEnvironment): Difference[] {
  const [trained, here] = [withHeldNumbers(ofTraining), withHeldNumbers(ofHere)]
  const options = [...new Set([...Object.keys(trained.options), ...Object.keys(here.options)])]
    .filter((name) => !isSameArgument(name, trained.options[name], here.options[name]))
    .map((name) => ofOption(name, trained, here))
  const stated = [...options, ...codeClauses(trained, here).map((text): Difference => ({ kind: 'code', text }))]
  if (trained.spaces === undefined || here.spaces === undefined) return stated
  const isLimitAnOption = trained.options.maxEpisodeSteps !== here.options.maxEpisodeSteps
  return [
    ...stated,
    ...ofSpaces(trained.spaces, here.spaces),
    ...changed('form', 'the number of players in turns is', trained.players ?? 1, here.players ?? 1),
    ...(isLimitAnOption ? [] : changed('time limit', 'the time limit is', trained.spaces.timeLimit, here.spaces.timeLimit)),
  ]
}

/** The texts of the differences that have one of these `kinds`. By default, that is all kinds except `padding`. */
export function clausesOf(differences: readonly Difference[], kinds?: readonly Difference['kind'][]): string[] {
  return differences.filter(({ kind }) => kinds?.includes(kind) ?? kind !== 'padding').map(({ text }) => text)
}

/** Returns one difference if the two values differ, and otherwise none. An undefined value is unknown, and so never differs. */
function changed(kind: Difference['kind'], subject: string, trained: unknown, here: unknown): Difference[] {
  if (trained === here || trained === undefined || here === undefined) return []
  return [{ kind, text: `${subject} ${here ?? 'missing'} here and was ${trained ?? 'missing'} in training` }]
}

/** What a message says in place of a private value. */
const HIDDEN = 'private text'

/** The value of an option as a message may show it. */
function shownOption(name: string, environment: StatedEnvironment, hidden: string): string {
  const value = environment.options[name]
  return isSeal(value) || name in privateOptions(environment)
    ? hidden
    : value === undefined
      ? 'not set'
      : literalOf(JSON.parse(sortedJson(value)))
}

function ofOption(name: string, ofTraining: StatedEnvironment, ofHere: StatedEnvironment): Difference {
  const [trained, here] = [ofTraining.options[name], ofHere.options[name]]
  const shown = shownOption(name, ofHere, HIDDEN)
  const before = shownOption(name, ofTraining, shown === HIDDEN ? 'another text' : HIDDEN)
  const [is, was] = [`is ${shown} here`, `was ${before} in training`]
  if (name === MAX_ROWS_OPTION) return { kind: 'padding', text: `${spelled(MAX_ROWS)} ${is} and ${was}` }
  // A user of the Python package may have set an argument inside the pickled environment, where the options do not show it. So the message
  // for that user omits the side that lacks the argument, instead of saying "not set".
  const known = here === undefined ? was : trained === undefined ? is : `${is} and ${was}`
  return { kind: 'argument', text: byCaller({ shell: `option env.${name} ${is} and ${was}`, policy: `${name} ${known}` }) }
}

function ofSpaces(trained: StatedSpaces, here: StatedSpaces): Difference[] {
  const given = ({ masked }: StatedSpaces) => (masked ? 'given' : null)
  const seen = here.observation.filter(([name]) => !trained.criticOnly?.includes(name.split('[]')[0]!))
  const found = [
    ...ofParts(trained.observation, seen),
    ...ofParts(trained.action, here.action),
    ...changed(trained.masked ? 'misfit' : 'more masks', 'the action mask is', given(trained), given(here)),
  ]
  if (found.some(({ kind }) => kind === 'misfit')) return found
  return [
    ...found,
    ...changed('form', 'the range of actions is', trained.actionRange, here.actionRange),
    ...changed('observation bounds', 'the range of observations is', trained.observationRange, here.observationRange),
  ]
}

function ofParts(trained: readonly SpacePart[], here: readonly SpacePart[]): Difference[] {
  if (trained.length === 0 || here.length === 0) return []
  const [theirs, ours] = [new Map(trained), new Map(here)]
  const isFlattened = mayBeFlattened(trained, here) || mayBeFlattened(here, trained)
  const found = [...new Set([...theirs.keys(), ...ours.keys()])].flatMap((name) => {
    const [was = null, is = null] = [theirs.get(name), ours.get(name)]
    const isShifted = was?.split(' from ')[0] === is?.split(' from ')[0]
    return changed(isFlattened || isShifted ? 'form' : 'misfit', `${name} is`, was, is)
  })
  if (isFlattened || found.some(({ kind }) => kind === 'misfit')) return found
  return [...found, ...changed('misfit', 'the order of parts is', [...theirs.keys()].join(', '), [...ours.keys()].join(', '))]
}

/**
 * Whether the first entry of the second list, `flat`, may be `parts` after Gymnasium's FlattenObservation, or may be the only array in
 * `parts`. The names cannot settle this, so the network's input size decides later whether the policy fits.
 */
function mayBeFlattened(parts: readonly SpacePart[], [flat]: readonly SpacePart[]): boolean {
  const seen = parts.filter(([name]) => name !== 'observation.action_mask').map(([, space]) => space)
  const [whole, space] = flat!
  const isInside = ([name, own]: SpacePart) => (name === whole ? own.includes('Discrete') : name.includes('[]') === whole.includes('[]'))
  if (!['observation', 'observation[]'].includes(whole) || space.includes('Discrete') || !parts.every(isInside)) return false
  return String(seen) === space || [...seen, space].every((one) => /^Box\(\d+\)|Discrete/.test(one))
}
