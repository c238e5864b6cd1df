/**
 * Keeps the meaning of a policy's outputs for a Python environment's integer Box actions. For each element of such a Box, a policy has
 * either one discrete output per value, counted from the lower bound, or one continuous output that is rounded. The option INTEGER_FORMS
 * tells the Python side (integers.py) to read the actions as in training.
 */
import type { IntegerPart, StatedSpaces } from '../../../ports/files.ts'
import type { StoredSpace } from '../../../ports/policy.ts'
import { sumOf } from '../../../util/numbers.ts'
import type { Options } from './options.ts'

/**
 * The name of an internal option that says how to read integer Box actions. The option maps the name of each Box to `rounded`, or to the
 * lower and upper bounds that the policy was trained with.
 */
export const INTEGER_FORMS = 'integer forms'

/**
 * An integer Box in which an element has more values than this is always a continuous action that is rounded. Must equal CHOICES_MAX in
 * actions.py.
 */
export const CHOICES_MAX = 1_024

/**
 * A new run treats an integer Box as a rounded continuous action if an element has more values than this. A thousand discrete outputs take
 * ten times as long as one continuous output, and each of them is learned from few samples.
 */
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
    if ('n' in space) outputs += sumOf([space.n].flat(Infinity) as number[])
    if (space.kind === 'MultiBinary') outputs += space.shape.reduce((all, length) => all * length, 2)
    if (space.kind !== 'Box' || !space.low || !space.high || space.dtype?.startsWith('float')) return []
    const part = { name, low: space.low.map(Number), high: space.high.map(Number) }
    if (space.rounded || Math.max(...countsOf(part)) > CHOICES_MAX) return [part]
    outputs += sumOf(countsOf(part))
    return [{ ...part, firstOutput: outputs - sumOf(countsOf(part)) }]
  }
  return walk(action, 'action')
}

/**
 * The option INTEGER_FORMS that makes an environment with the spaces `here` read its integer actions like the `trained` parts. Returns an
 * empty object if the environment already reads them that way.
 */
export function formsOf(trained: readonly IntegerPart[], here: StatedSpaces): Options {
  const forms = trained.flatMap(({ name, low, high, firstOutput }) => {
    const now = here.integers?.find((part) => part.name === name)
    // An action mask has one flag for each of the environment's own values, so masked actions cannot be read in another form.
    if (now?.low.length !== low.length || here.masked) return []
    if (firstOutput === undefined) return now.firstOutput === undefined ? [] : [[name, 'rounded']]
    return String([low, high]) === String([now.low, now.high]) ? [] : [[name, [low, high]]]
  })
  return forms.length === 0 ? {} : { [INTEGER_FORMS]: Object.fromEntries(forms) }
}

/** The option INTEGER_FORMS for a new run, which rounds each integer Box that has more than MOST_USUAL_CHOICES values for an element. */
export function usualForms(here: StatedSpaces): Options {
  const wide = here.integers?.filter((part) => Math.max(...countsOf(part)) > MOST_USUAL_CHOICES) ?? []
  return formsOf(
    wide.map(({ firstOutput: _, ...rounded }) => rounded),
    here,
  )
}
