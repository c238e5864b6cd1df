/**
 * Matches the parts of an observation, by name, with those that a policy was trained on. It also rebuilds the flat space of that training,
 * because a stored policy states only the names and shapes of its parts.
 */

import { spansOf } from '../../envs/contract/spans.ts'
import type { BoxSpace, ObservationPart } from '../../envs/contract/types.ts'
import type { SpacePart } from '../../ports/files.ts'
import { product } from '../../util/shapes.ts'

const PREFIX = 'observation.'

/** Stated parts that no network reads. */
const UNREAD = ['action_mask', 'mission']

/** A removed part may have had either of these bounds, which decide whether a normaliser covered it. */
const UNIT = [0, 1] as const
const OPEN = [Number.NEGATIVE_INFINITY, Number.POSITIVE_INFINITY] as const

/** Every combination of bounds is tried, so this many removed vector parts give 256 spaces. */
const MOST_REMOVED_PARTS = 8

interface BoundedPart {
  readonly part: ObservationPart
  readonly low: Float32Array
  readonly high: Float32Array
}

export interface MatchedParts {
  /** The names of the parts here, and of those in training. */
  readonly names: readonly string[]
  readonly trainedNames: readonly string[]
  /** For each part here, its index in training, or -1 if it is new. */
  readonly sources: readonly number[]
  /** Whether these are the parts of training, in their order. */
  readonly isSame: boolean
  /** The spaces that training may have had. They differ in the bounds of removed parts. */
  readonly trainedSpaces: readonly BoxSpace[]
}

/**
 * `space` is the flat observation whose parts `stated` lists. Returns null if no part is one of training, or if there are
 * Sequences or agents with different spaces. A part that takes the place of the only removed one, in the same space, counts as renamed.
 */
export function matchedParts(trained: readonly SpacePart[], stated: readonly SpacePart[], space: BoxSpace): MatchedParts | null {
  const [there, here] = [readParts(trained), readParts(stated)]
  const own = boundedParts(space)
  if (own.length !== here.length || [...there, ...here].some(([name]) => name.includes('[]') || name.includes(' of role '))) return null
  const sources = here.map(([name, text]) => there.findIndex((part) => part[0] === name && part[1] === text))
  for (const [at, [, text]] of here.entries()) {
    const gone = there.flatMap((part, i) => (part[1] === text && !sources.includes(i) ? i : []))
    const added = here.filter((part, i) => part[1] === text && sources[i] === -1)
    if (sources[at] === -1 && gone.length === 1 && added.length === 1) sources[at] = gone[0]!
  }
  const isSame = there.length === here.length && sources.every((source, at) => source === at)
  if (sources.every((source) => source === -1)) return null
  const choices = there.map(([name, text], i) => {
    const kept = own[sources.indexOf(i)]
    return kept ? [{ ...kept, part: { ...kept.part, name } }] : removedPart(name, text)
  })
  if (choices.filter(({ length }) => length > 1).length > MOST_REMOVED_PARTS) return null
  const combined = choices.reduce<BoundedPart[][]>((lists, each) => lists.flatMap((list) => each.map((part) => [...list, part])), [[]])
  return {
    names: here.map(([name]) => name),
    trainedNames: there.map(([name]) => name),
    sources,
    isSame,
    trainedSpaces: combined.map(spaceOf),
  }
}

function readParts(parts: readonly SpacePart[]): SpacePart[] {
  const named = parts.map(([name, text]): SpacePart => [name.startsWith(PREFIX) ? name.slice(PREFIX.length) : name, text])
  return named.filter(([name]) => !UNREAD.includes(name))
}

function boundedParts(space: BoxSpace): BoundedPart[] {
  return spansOf(space).map(({ from, size }, i) => ({
    part: space.parts?.[i] ?? { name: 'observation', kind: 'vector', shape: [size], axes: space.axes ?? space.shape },
    low: space.low.subarray(from, from + size),
    high: space.high.subarray(from, from + size),
  }))
}

/** The forms that a part may have had, of which only a text such as "Box(2, 3)" is left. Empty if that text was shortened. */
function removedPart(name: string, text: string): BoundedPart[] {
  const [, kind, listed] = /^(\w+)\(([\d, ]+)\)/.exec(text) ?? []
  if (listed === undefined) return []
  const numbers = listed.split(',').map(Number)
  const size = kind!.endsWith('Discrete') ? numbers.reduce((sum, count) => sum + count) : product(numbers)
  const part: ObservationPart =
    kind === 'Image'
      ? { name, kind: 'picture', shape: numbers }
      : { name, kind: 'vector', shape: [size], axes: kind === 'Box' ? numbers : [size] }
  return (kind === 'Box' ? [OPEN, UNIT] : [UNIT]).map(([low, high]) => ({
    part,
    low: new Float32Array(size).fill(low),
    high: new Float32Array(size).fill(high),
  }))
}

function spaceOf(parts: readonly BoundedPart[]): BoxSpace {
  const [low, high] = (['low', 'high'] as const).map((side) => Float32Array.from(parts.flatMap((part) => [...part[side]])))
  const shape = parts.length === 1 ? parts[0]!.part.shape : [low!.length]
  return { kind: 'box', shape, low: low!, high: high!, parts: parts.map(({ part }) => part) }
}
