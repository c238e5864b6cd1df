/** Describes the spaces of an environment or of a policy file, in the form that `differencesOf` compares and a manifest stores. */

import type { SpacePart, StatedEnvironment, StatedSpaces } from '../../../ports/files.ts'
import type { DeclaredSpaces, PolicyFacts, StoredSpace } from '../../../ports/policy.ts'
import { sha256Hex } from '../../../util/sha256.ts'
import { withoutFitOptions } from '../../contract/options/fit.ts'
import { formsOf, integerParts } from '../../contract/options/integers.ts'
import { OFFSETS, offsetsIn } from '../../contract/options/offsets.ts'
import type { Options } from '../../contract/options/options.ts'
import { PART_ORDER, PARTS_LEFT_OUT } from '../../contract/options/order.ts'
import { withoutTrials } from '../../contract/options/trials.ts'
import { imageShape, isNameOf } from '../../contract/spans.ts'
import type { Space } from '../../contract/types.ts'
import { sourceOf } from '../../identity/source.ts'
import { findEnvironment, lookedOnce } from '../../registry.ts'
import { actionBounds } from '../../wrappers/actions.ts'
import { statedBounds } from './bounds.ts'
import { describedVector } from './described.ts'
import { declaredSpacesOf } from './stored-spaces.ts'
import { withTrainedBounds } from './upgrade-bounds.ts'

/** Bounds beyond this count as infinite, because Gymnasium's versions write either infinity or the largest float. */
const UNBOUNDED = 1e38

/** The most characters that `shortened` keeps of a list. Two such lists fit into one text field of a run's manifest. */
const SHOWN_CHARACTERS = 70

/** The most action dimensions whose bounds a run's manifest lists. Each takes 20 bytes. */
const LISTED_ACTIONS = 128

const probed = new WeakMap()

/**
 * Creates one instance to describe the environment's spaces. The result is cached for these options, because an environment that controls a
 * real system has no instance to spare once training has begun.
 */
export function probeSpaces(id: string, options: Options): Pick<StatedEnvironment, 'players'> & { readonly spaces: StatedSpaces } {
  const spec = findEnvironment(id, options)
  return lookedOnce(probed, spec, options, () => {
    const vector = describedVector(id, withoutTrials(options))
    const { maxEpisodeSteps: timeLimit = spec.maxEpisodeSteps } = options
    const parts = partsOfRoles(spec.storedSpaces ?? declaredSpacesOf(id, options, vector) ?? [])
    const leftOut = (options[PARTS_LEFT_OUT] ?? []) as readonly string[]
    const spaces = {
      ...parts,
      // A Tuple has an empty Box in the place of a part that is left out.
      observation: parts.observation.filter(([name]) => !leftOut.some((other) => isNameOf(name, other))),
      masked: vector.actionMasks !== undefined,
      timeLimit: timeLimit as number | null,
      // Each distinct range is listed once, so that the text does not depend on the padded length of a Sequence.
      observationRange: shortened([...new Set(rangesIn(vector.observationSpace))]),
      actionRange: shortened(rangesIn(vector.actionSpace)),
      ...(offsetsIn(options).length > 0 && { offsets: offsetsIn(options) }),
    }
    const bounds = actionBounds(vector.actionSpace)
    const isListed = bounds.length > 0 && bounds.length <= LISTED_ACTIONS && statedBounds(spaces, bounds.length) === undefined
    return { spaces: isListed ? { ...spaces, actionBounds: bounds } : spaces, players: vector.movers && 2 }
  })
}

/**
 * Describes the environment that a policy was trained in. If the policy's run stated no spaces, the spaces in the policy's file are used.
 */
export function trainedEnvironment(
  facts: Pick<PolicyFacts, 'environment' | 'spaces' | 'declaredSpaces' | 'masked' | 'offsets'>,
): StatedEnvironment {
  const { environment, spaces = facts.declaredSpaces, masked = false, offsets } = facts
  return spaces === undefined
    ? environment
    : { ...environment, spaces: { ...partsOfRoles(spaces), masked, ...(offsets && { offsets }), ...environment.spaces } }
}

/**
 * Adds to `given` the options that make `id` match the spaces `trained`: its Dict keys come in the same order and without those of the
 * critics, its observations get the same offsets, and its actions are read in the same way. Masked actions keep their order, because a
 * flat action mask has no names.
 */
export function inOrderOf(trained: StatedSpaces | undefined, id: string, given: Options): Options {
  const options = withTrainedBounds(trained, id, {
    ...withoutFitOptions(given),
    ...(trained?.offsets && { [OFFSETS]: trained.offsets }),
    ...(trained?.criticOnly && { [PARTS_LEFT_OUT]: trained.criticOnly }),
  })
  if (trained === undefined || !(hasParts(trained) || trained.integers) || sourceOf(id).kind === 'program') return options
  const here = probeSpaces(id, options).spaces
  const order = (['observation', 'action'] as const).flatMap((side) => {
    const [wanted, found] = [trained[side].map(([name]) => name), here[side].map(([name]) => name)]
    const isShuffled = String(wanted) !== String(found) && String(wanted.toSorted()) === String(found.toSorted())
    return isShuffled && !(side === 'action' && here.masked) ? wanted.map((name) => name.replace(/ of role \d+$/, '')) : []
  })
  return { ...options, ...formsOf(trained.integers ?? [], here), ...(order.length > 0 && { [PART_ORDER]: order }) }
}

function hasParts({ observation, action }: StatedSpaces): boolean {
  return observation.length > 1 || action.length > 1
}

function partsOfRoles(roles: readonly DeclaredSpaces[]): Pick<StatedSpaces, 'observation' | 'action' | 'integers'> {
  const of = (side: 'observation' | 'action') =>
    roles.flatMap((role, i) => partsOf(role[side], side).map(([name, space]): SpacePart => [i > 0 ? `${name} of role ${i}` : name, space]))
  const integers = roles.length === 1 && roles[0]!.action ? integerParts(roles[0]!.action) : []
  const isListed = integers.length > 0 && integers.flatMap(({ low }) => low).length <= LISTED_ACTIONS
  return { observation: of('observation'), action: of('action'), ...(isListed && { integers }) }
}

function partsOf(space: StoredSpace | null, name: string): SpacePart[] {
  if (space === null) return []
  if (space.kind === 'Sequence') return partsOf(space.parts[0]!, `${name}[]`)
  if ('parts' in space) return space.parts.flatMap((part, i) => partsOf(part, `${name}.${space.kind === 'Dict' ? space.keys[i] : i}`))
  if ('n' in space) {
    const [counts, starts] = [[space.n].flat(Infinity), [space.start].flat(Infinity)]
    return [
      [
        name,
        `${counts.length > 1 ? 'Multi' : ''}Discrete(${shortened(counts)})${starts.some(Boolean) ? ` from ${shortened(starts)}` : ''}`,
      ],
    ]
  }
  const isObserved = name.startsWith('observation')
  if (isObserved && space.kind === 'Box' && space.image) return [[name, `Image(${imageShape(space.shape).shape.join(', ')})`]]
  // A MultiBinary observation is read as numbers, so it counts as a Box. An axis of length 1 makes no difference, and is left out.
  return [[name, `${isObserved ? 'Box' : space.kind}(${space.shape.filter((length) => length !== 1).join(', ') || 1})`]]
}

/** One text for each discrete component, and one for each run of elements with the same bounds. */
function rangesIn(space: Space): string[] {
  if (space.kind === 'discrete') return [`${space.n} choices`]
  const { low, high } = space
  const shown = (bound: number) => (Math.abs(bound) < UNBOUNDED ? Number(bound.toPrecision(6)) : bound < 0 ? '-inf' : 'inf')
  const ranges = space.kind === 'box' ? [] : space.choices.map((n) => `${n} choices`)
  for (let i = 0; i < low.length; i++)
    if (low[i] !== low[i - 1] || high[i] !== high[i - 1]) ranges.push(`${shown(low[i]!)} to ${shown(high[i]!)}`)
  return ranges
}

/** Joins `items` with commas. A long list is cut off and ends in a digest, so that different lists still give different texts. */
function shortened(items: readonly unknown[]): string {
  const text = items.join(', ')
  return text.length <= SHOWN_CHARACTERS
    ? text
    : `${text.slice(0, SHOWN_CHARACTERS)}... #${sha256Hex(new TextEncoder().encode(text)).slice(0, 8)}`
}
