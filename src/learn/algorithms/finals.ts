/** Scales the final value of a linear schedule when the user changes only its initial value. */
import type { HyperValue } from '../../ports/learner-settings.ts'
import { algorithmNamed } from './registry.ts'

type Assigned = Readonly<Record<string, HyperValue>>

/** Significant digits of a scaled value: more than a float32 holds, and without the rounding noise of the division. */
const SCALED_DIGITS = 12

/** Hyperparameters that go linearly from a first to a final value, such as `learningRate` and `finalLearningRate`. */
export function schedulesOf(algorithm: string): readonly (readonly [first: string, final: string])[] {
  const rules = algorithmNamed(algorithm).hyperparameters
  return Object.keys(rules)
    .map((name) => [name, `final${name[0]!.toUpperCase()}${name.slice(1)}`] as const)
    .filter(([, final]) => final in rules)
}

/**
 * For each schedule whose initial value is `given` without a final one, returns a final value that keeps the ratio of `base` (or of the
 * defaults), clamped to its valid range.
 */
export function scaledFinals(algorithm: string, base: Assigned, given: Assigned): Assigned {
  const rules = algorithmNamed(algorithm).hyperparameters
  const finals: Record<string, number> = {}
  for (const [first, final] of schedulesOf(algorithm)) {
    const [value, rule] = [given[first], rules[final]!]
    if (typeof value !== 'number' || final in given || rule.kind !== 'number') continue
    const [from, to] = [Number(base[first] ?? rules[first]!.initial), Number(base[final] ?? rule.initial)]
    const scaled = from === to ? value : value === from ? to : Number(((value * to) / from).toPrecision(SCALED_DIGITS))
    finals[final] = Math.min(Math.max(scaled, rule.min), rule.max)
  }
  return finals
}
