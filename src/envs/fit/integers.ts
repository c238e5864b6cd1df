/**
 * Keeps the units of a Python environment's integer Box actions. A policy has one output for each value of such a Box, counted from its lower
 * bound, or else one continuous output that is rounded. An option tells the bridge (integers.py) to read the actions as they were trained.
 */
import type { IntegerPart, StatedSpaces } from '../../ports/files.ts'
import type { StoredSpace } from '../../ports/policy.ts'
import type { Options } from '../options.ts'

/** An option that is Grapevine's own. For each part by name, it has `rounded`, or the lower and the upper bounds of training. */
export const INTEGER_FORMS = 'integer forms'

/** An integer Box with more values for an element is always rounded. As CHOICES_MAX in actions.py. */
export const CHOICES_MAX = 1_024

/** A new run rounds above this many values. A thousand outputs take ten times as long as one, and each is learned from few samples. */
const MOST_USUAL_CHOICES = 128

interface Bounded {
  readonly low: readonly number[]
  readonly high: readonly number[]
}

export function countsOf({ low, high }: Bounded): number[] {
  return high.map((bound, i) => bound - low[i]! + 1)
}

/** The integer Boxes of an action space, in the order of the network's outputs. */
export function integerParts(action: StoredSpace): IntegerPart[] {
  let outputs = 0
  const walk = (space: StoredSpace, name: string): IntegerPart[] => {
    if ('parts' in space) return space.parts.flatMap((part, i) => walk(part, `${name}.${space.kind === 'Dict' ? space.keys[i] : i}`))
    if ('n' in space) outputs += sum([space.n].flat(Infinity) as number[])
    if (space.kind === 'MultiBinary') outputs += space.shape.reduce((all, length) => all * length, 2)
    if (space.kind !== 'Box' || !space.low || !space.high || space.dtype?.startsWith('float')) return []
    const part = { name, low: space.low.map(Number), high: space.high.map(Number) }
    if (space.rounded || Math.max(...countsOf(part)) > CHOICES_MAX) return [part]
    outputs += sum(countsOf(part))
    return [{ ...part, firstOutput: outputs - sum(countsOf(part)) }]
  }
  return walk(action, 'action')
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((all, each) => all + each, 0)
}

/** The option with which an environment that has the spaces `here` reads actions as the `trained` parts. Empty if it does so anyway. */
export function formsOf(trained: readonly IntegerPart[], here: StatedSpaces): Options {
  const forms = trained.flatMap(({ name, low, high, firstOutput }) => {
    const now = here.integers?.find((part) => part.name === name)
    // A mask has one flag for each of the environment's own values.
    if (now?.low.length !== low.length || here.masked) return []
    if (firstOutput === undefined) return now.firstOutput === undefined ? [] : [[name, 'rounded']]
    return String([low, high]) === String([now.low, now.high]) ? [] : [[name, [low, high]]]
  })
  return forms.length === 0 ? {} : { [INTEGER_FORMS]: Object.fromEntries(forms) }
}

/** The option with which a new run rounds its wide integer Boxes. */
export function usualForms(here: StatedSpaces): Options {
  const wide = here.integers?.filter((part) => Math.max(...countsOf(part)) > MOST_USUAL_CHOICES) ?? []
  return formsOf(
    wide.map(({ firstOutput: _, ...rounded }) => rounded),
    here,
  )
}
