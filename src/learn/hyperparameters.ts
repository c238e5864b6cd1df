/**
 * Validates hyperparameters against the rules in their algorithm's definition. A run's manifest (the settings that all its peers share)
 * holds them as flat values. Whether they come from a flag or from a peer, they pass `resolveHyperparameters` before anything is built from
 * them.
 */

import { momentKinds } from '../engines/optimisers.ts'
import type { HyperValue } from '../ports/learner-settings.ts'
import type { MomentKind } from '../ports/replica.ts'
import { GrapevineError } from '../util/errors.ts'
import { scaledFinals } from './algorithms/finals.ts'
import { algorithmNamed } from './algorithms/registry.ts'
import { type HyperparameterRule, type HyperparameterRules, withDefaults } from './algorithms/rules.ts'

type Values = Readonly<Record<string, HyperValue>>

/** All hyperparameters of one algorithm, each with a valid value. */
type Resolved = Readonly<Record<string, HyperValue>> & { readonly environments: number; readonly rolloutLength: number }

/** Throws `algorithm` for an unknown id. */
export function hyperparameterRules(algorithm: string): HyperparameterRules {
  return algorithmNamed(algorithm).hyperparameters
}

/** One sentence per invalid entry of `given`; empty if all are valid. Missing names are not an error, because they take their defaults. */
export function hyperparameterFaults(algorithm: string, given: Readonly<Record<string, HyperValue>>): readonly string[] {
  const rules = hyperparameterRules(algorithm)
  const faults: string[] = []
  for (const [name, value] of Object.entries(given)) {
    const rule = Object.hasOwn(rules, name) ? rules[name] : undefined
    if (rule === undefined) {
      faults.push(`${algorithm} has no hyperparameter '${name}'; it has: ${Object.keys(rules).join(', ')}.`)
    } else if (!isValid(rule, value)) {
      faults.push(`The hyperparameter ${name} of ${algorithm} must be ${rangeOf(rule)}, not ${JSON.stringify(value)}.`)
    }
  }
  return faults
}

/** `given` completed with the defaults; throws GrapevineError `hyperparameter` whose message holds one sentence per fault. */
export function resolveHyperparameters(algorithm: string, given: Readonly<Record<string, HyperValue>>): Resolved {
  const faults = hyperparameterFaults(algorithm, given)
  if (faults.length > 0) throw new GrapevineError('hyperparameter', 'local', faults.join(' '), { faults })
  return withDefaults(hyperparameterRules(algorithm), given) as Resolved
}

/** All hyperparameters, for a run's manifest. `given` overrides `preset`, which overrides the defaults. */
export function overPreset(algorithm: string, preset: Values, given: Values): Values {
  return withDefaults(hyperparameterRules(algorithm), { ...preset, ...given, ...scaledFinals(algorithm, preset, given) })
}

/** The hyperparameter in `values` that makes `name` ineffective, or undefined if there is none. */
export function replacementOf(algorithm: string, name: string, values: Values): string | undefined {
  return hyperparameterRules(algorithm)[name]?.replacedBy?.find((other) => (values[other] ?? null) !== null)
}

/** The kinds of moments that the algorithm's optimiser keeps with these hyperparameters. */
export function momentsOf(algorithm: string, given: Readonly<Record<string, HyperValue>>): readonly MomentKind[] {
  const { optimiser, hyperparameters } = algorithmNamed(algorithm)
  return momentKinds(optimiser(withDefaults(hyperparameters, given)))
}

export function isValid(rule: HyperparameterRule, value: HyperValue): boolean {
  switch (rule.kind) {
    case 'boolean':
      return typeof value === 'boolean'
    case 'choice':
      return typeof value === 'string' && rule.choices.includes(value)
    case 'integer':
      return Number.isInteger(value) && within(rule, value as number)
    case 'optional':
      return value === null || (typeof value === 'number' && within(rule, value))
    case 'number':
      return typeof value === 'number' && within(rule, value)
  }
}

function within(rule: { readonly min: number; readonly max: number }, value: number): boolean {
  return value >= rule.min && value <= rule.max
}

/** Describes a rule's valid values, for messages. */
export function rangeOf(rule: HyperparameterRule): string {
  switch (rule.kind) {
    case 'boolean':
      return 'true or false'
    case 'choice':
      return `one of ${rule.choices.join(', ')}`
    case 'integer':
      return `a whole number from ${rule.min} to ${rule.max}`
    case 'optional':
      return `a number from ${rule.min} to ${rule.max}, or null`
    case 'number':
      return `a number from ${rule.min} to ${rule.max}`
  }
}
