/** Builds and validates an algorithm's search space: the default one, one from named ranges, or one that a user or a peer gave. */

import type { HyperValue } from '../../ports/learner-settings.ts'
import type { SearchRange, SearchScale, SearchSpace } from '../../ports/search-space.ts'
import { byCaller, flag } from '../../util/advice.ts'
import { listed } from '../../util/listed.ts'
import { algorithmNamed, algorithmsWith } from '../algorithms/registry.ts'
import { type DefaultRange, type HyperparameterRule, withDefaults } from '../algorithms/rules.ts'
import { replacementOf } from '../hyperparameters.ts'

export type Ends = readonly [low: number, high: number]

/** The significant digits of a range's ends when they are computed from a given value, so that they stay readable. */
const END_DIGITS = 2

/** The hyperparameters that a search may vary. */
export function searchable(algorithm: string): string[] {
  const rules = algorithmNamed(algorithm).hyperparameters
  return Object.keys(rules).filter((name) => rules[name]!.mutable)
}

/** The algorithm's default search space, widened to include the run's `hyperparameters`. */
export function defaultSpace(algorithm: string, hyperparameters: Readonly<Record<string, HyperValue>>): SearchSpace {
  const { search = {}, hyperparameters: rules } = algorithmNamed(algorithm)
  const given = withDefaults(rules, hyperparameters)
  const ranges = Object.entries(search).filter(
    ([name, { unless }]) => (unless === undefined || given[unless] === null) && replacementOf(algorithm, name, given) === undefined,
  )
  return Object.fromEntries(
    ranges.map(([name, range]) => [name, namedRange(algorithm, name, endsAround(range, Number(given[name]), rules[name]!))]),
  )
}

function endsAround(range: DefaultRange, given: number, rule: HyperparameterRule): Ends {
  const short = (end: number) => (rule.kind === 'integer' ? Math.round(end) : Number(end.toPrecision(END_DIGITS)))
  const [low, high] = 'factor' in range ? [short(given / Math.sqrt(range.factor)), short(given * Math.sqrt(range.factor))] : range.ends
  const [min, max] = limitsOf(rule)
  return [Math.max(min, Math.min(low, given)), Math.min(max, Math.max(high, given))]
}

/**
 * A range on the scale that the definition gives this hyperparameter. Without one, the scale is logarithmic unless the range has negative
 * values.
 */
export function namedRange(algorithm: string, name: string, [low, high]: Ends): SearchRange {
  const { search = {}, hyperparameters: rules } = algorithmNamed(algorithm)
  const scale: SearchScale = search[name]?.scale ?? (low < 0 ? 'linear' : 'log')
  return { low, high, scale, ...(rules[name]?.kind === 'integer' ? { whole: true } : {}) }
}

/** The reasons why the algorithm cannot search this space, each a sentence without a full stop. Empty if it can. */
export function spaceFaults(algorithm: string, space: SearchSpace): string[] {
  const { search, hyperparameters: rules } = algorithmNamed(algorithm)
  if (search === undefined)
    return [
      `${algorithm} has no search space, as ${listed(algorithmsWith((other) => other.search !== undefined))} have; choose one with ${flag('algo')}`,
    ]
  if (Object.keys(space).length === 0) return ['the search space is empty']
  return Object.entries(space).flatMap(([name, range]) => {
    const rule = Object.hasOwn(rules, name) ? rules[name] : undefined
    if (!rule?.mutable) return [`${name} cannot change during a run`]
    const fault = rangeFault(rule, range)
    return fault === null ? [] : [`the range ${name}=${range.low}..${range.high} ${fault}`]
  })
}

function rangeFault(rule: HyperparameterRule, { low, high, scale, whole }: SearchRange): string | null {
  const [min, max] = limitsOf(rule)
  const isWhole = rule.kind === 'integer'
  if (low > high) return `is reversed; write ${high}..${low}`
  if (low === high) return `is empty; give two different ends, or fix the value with ${byCaller({ shell: '--set', python: 'its keyword' })}`
  if (low < min || high > max) return `must lie within ${min}..${max}`
  if (isWhole && !(Number.isInteger(low) && Number.isInteger(high))) return 'must have whole numbers as its ends'
  if ((whole === true) !== isWhole || (scale === 'log' && low < 0) || (scale === 'horizon' && high > 1))
    return 'has a scale that does not suit it'
  return null
}

function limitsOf(rule: HyperparameterRule): Ends {
  return 'min' in rule ? [rule.min, rule.max] : [0, 0]
}
