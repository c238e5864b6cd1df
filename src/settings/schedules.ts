/**
 * Hyperparameters that go linearly from a first to a final value: `learningRate` and `finalLearningRate`, `clipRange` and `finalClipRange`. Where
 * only the first is given, the final one keeps its ratio to it, so that a schedule keeps its shape.
 */
import { hyperparameterRules } from '../learn/hyperparameters.ts'
import type { Assigned } from './assignments.ts'

/** Significant digits of a scaled value: more than a float32 holds, and without the rounding noise of the division. */
const SCALED_DIGITS = 12

/** The names of the first and the final value of each schedule of an algorithm. */
export function schedulesOf(algorithm: string): readonly (readonly [first: string, final: string])[] {
  const rules = hyperparameterRules(algorithm)
  return Object.keys(rules)
    .map((name) => [name, `final${name[0]!.toUpperCase()}${name.slice(1)}`] as const)
    .filter(([, final]) => final in rules)
}

/** The final values for the first ones that are `given` alone, in the ratios of `base` (or of the defaults) and within their ranges. */
export function scaledFinals(algorithm: string, base: Assigned, given: Assigned): Assigned {
  const rules = hyperparameterRules(algorithm)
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
