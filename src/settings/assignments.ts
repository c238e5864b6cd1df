/** What `--set` assigned, by name: numbers within their bounds. A fault that is found is added, and the value is undefined then. */

import { hasIndex } from '../envs/indexed.ts'
import { LOCAL_OPTIONS, readArguments } from '../envs/python/tasks/arguments.ts'
import { type Range, readRange } from '../envs/singles/varying.ts'
import { withoutTrials } from '../envs/trials/option.ts'
import type { HyperValue } from '../ports/learner-settings.ts'
import type { Chosen } from '../ports/machine.ts'
import { assignedName } from '../util/advice.ts'
import type { Faults } from './faults.ts'
import { readAssignments } from './readers.ts'
import type { Read } from './values.ts'

export type Assigned = Readonly<Record<string, HyperValue>>

/** What one source gave as `set`, or what is wrong with it. It stands in for the text, so that all that need it share one parse. */
class ParsedSet {
  readonly read: Read<Assigned>

  constructor(written: unknown) {
    this.read = readAssignments(written)
  }
}

/** Flags, or the values of a file, with their `set` parsed. */
export function withSetParsed<Values>(values: Values): Values {
  const { set } = Object(values) as { readonly set?: unknown }
  return set === undefined ? values : { ...values, set: new ParsedSet(set) }
}

export function readSet(set: unknown): Read<Assigned> {
  return set instanceof ParsedSet ? set.read : readAssignments(set)
}

/** Names that are this peer's own choice, also in a run that others created. */
export const OWN_ASSIGNMENTS = ['addEnvironments', 'averageGradients', 'minPeriodMs', 'checkpointSeconds', 'maxStepsPerSecond']

export function wholeAssignment(name: string, assigned: Assigned, min: number, max: number, faults: Faults): number | undefined {
  const value = assigned[name]
  if (value === undefined || (typeof value === 'number' && Number.isSafeInteger(value) && value >= min && value <= max)) return value
  faults.add('usage', `${assignedName(name)} must be a whole number from ${min} to ${max}, not ${JSON.stringify(value)}`)
  return undefined
}

/** Of a switch that is on by default. */
export function isOn(name: string, { [name]: value = true }: Assigned, faults: Faults): boolean {
  if (typeof value !== 'boolean') faults.add('usage', `${assignedName(name)} must be true or false, not ${JSON.stringify(value)}`)
  return value !== false
}

/** The sizes of a rollout that this peer must not adapt to its machine. `given`: names of hyperparameters. */
export function keptSizes(assigned: Assigned, given: readonly string[], faults: Faults): Chosen[] {
  const addEnvironments = isOn('addEnvironments', assigned, faults)
  return (['environments', 'rolloutLength'] as const).filter((name) => given.includes(name) || !addEnvironments)
}

export function assignedBetween(name: string, assigned: Assigned, min: number, max: number, faults: Faults): number | undefined {
  const value = assigned[name]
  if (value === undefined || (typeof value === 'number' && value >= min && value <= max)) return value
  faults.add('usage', `${assignedName(name)} must be a number from ${min} to ${max}, not ${JSON.stringify(value)}`)
  return undefined
}

/** Of names with --set that are the environment's. */
export const ENVIRONMENT_PREFIX = 'env.'

/** `--set env.length=0.4..0.9`: drawn anew for each episode. */
function rangeIn(value: HyperValue | undefined): Range | null {
  return typeof value === 'string' ? readRange(value) : null
}

/** `--set env.length=1`: what the environment is made with. `inPython`: text may be written as Python has it, such as None. */
export function environmentOptions(assigned: Assigned, inPython: boolean): Readonly<Record<string, unknown>> {
  const ours = Object.entries(assigned).filter(([name]) => name.startsWith(ENVIRONMENT_PREFIX))
  const options = Object.fromEntries(ours.map(([name, value]) => [name.slice(ENVIRONMENT_PREFIX.length), rangeIn(value) ?? value]))
  return inPython ? readArguments(options) : options
}

/** The same before anything else is judged, for a look at single episodes. */
export function earlyOptions(sets: readonly unknown[]): Readonly<Record<string, unknown>> {
  return withoutTrials(environmentOptions(earlyAssignments(sets), true))
}

/** `sets`: what `--set` was given, in the order in which later ones win. What cannot be read is left out, and reported elsewhere. */
export function earlyAssignments(sets: readonly unknown[]): Assigned {
  const read = sets.map((set) => (set === undefined ? null : readSet(set)))
  return Object.assign({}, ...read.map((one) => (one !== null && 'value' in one ? one.value : {})))
}

/**
 * Whether who joins or resumes a run may say this: what is local, a range and an `{index+N}` of its own. `namesTask`: they named its task in Python, whose arguments
 * everybody gives, and which are compared.
 */
export function isOwnAssignment(name: string, assigned: Assigned, namesTask: boolean): boolean {
  if (OWN_ASSIGNMENTS.includes(name)) return true
  return (
    name.startsWith(ENVIRONMENT_PREFIX) &&
    (namesTask ||
      hasIndex(assigned[name]) ||
      rangeIn(assigned[name]) !== null ||
      LOCAL_OPTIONS.includes(name.slice(ENVIRONMENT_PREFIX.length)))
  )
}
