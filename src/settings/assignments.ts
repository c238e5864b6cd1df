/** Reads the values of `--set`. A reader that finds an invalid value adds a fault, and returns undefined or the default. */

import { type Range, readRange } from '../envs/contract/options/ranges.ts'
import { withoutTrials } from '../envs/contract/options/trials.ts'
import { readArguments } from '../envs/identity/arguments/arguments.ts'
import { withoutKinds } from '../envs/identity/arguments/kinds.ts'
import { namedSource } from '../envs/identity/source.ts'
import { COMMON } from '../learn/algorithms/rules.ts'
import type { HyperValue } from '../ports/learner-settings.ts'
import type { Chosen } from '../ports/machine.ts'
import { assignedName, flag } from '../util/advice.ts'
import { GrapevineError } from '../util/errors.ts'
import type { Faults } from './faults.ts'
import { readAssignments } from './readers.ts'
import type { Read } from './values.ts'

export type Assigned = Readonly<Record<string, HyperValue>>

/** The parsed `set` of one source, or its fault. An instance replaces the raw text, so that the text is parsed only once. */
class ParsedSet {
  readonly read: Read<Assigned>

  constructor(read: Read<Assigned>) {
    this.read = read
  }
}

/** Returns flags, or the values of a settings file, with their `set` parsed. */
export function withSetParsed<Values>(values: Values): Values {
  const { set } = Object(values) as { readonly set?: unknown }
  return set === undefined ? values : { ...values, set: new ParsedSet(readSet(set)) }
}

/** Returns flags whose `set` also has the values `added`. A `set` that cannot be parsed keeps its fault. */
export function withAssigned<Flags extends Readonly<Record<string, unknown>>>(flags: Flags, added: Assigned): Flags {
  const read = readSet(flags.set ?? {})
  return Object.keys(added).length === 0 || !('value' in read)
    ? flags
    : { ...flags, set: new ParsedSet({ value: { ...added, ...read.value } }) }
}

export function readSet(set: unknown): Read<Assigned> {
  return set instanceof ParsedSet ? set.read : readAssignments(set)
}

/** The `--set` names that are local to this peer, and so are also allowed when the peer joins a run. */
export const OWN_ASSIGNMENTS = ['addEnvironments', 'averageGradients', 'minPeriodMs', 'checkpointSeconds', 'maxStepsPerSecond']

export function wholeAssignment(name: string, assigned: Assigned, min: number, max: number, faults: Faults): number | undefined {
  const value = assigned[name]
  if (value === undefined || (typeof value === 'number' && Number.isSafeInteger(value) && value >= min && value <= max)) return value
  faults.add('usage', `${assignedName(name)} must be a whole number from ${min} to ${max}, not ${JSON.stringify(value)}`)
  return undefined
}

/** Reads a switch that is on by default. */
export function isOn(name: string, { [name]: value = true }: Assigned, faults: Faults): boolean {
  if (typeof value !== 'boolean') faults.add('usage', `${assignedName(name)} must be true or false, not ${JSON.stringify(value)}`)
  return value !== false
}

/** The rollout sizes that this peer must not adapt to its machine. `given` lists the hyperparameters that the user set. */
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

/** The prefix of the `--set` names that are options of the environment. */
export const ENVIRONMENT_PREFIX = 'env.'

/** Parses a range such as `--set env.length=0.4..0.9`, from which a value is drawn for each episode. */
function rangeIn(value: HyperValue | undefined): Range | null {
  return typeof value === 'string' ? readRange(value) : null
}

/** The environment's options among values such as `--set env.length=1`, before `readArguments` parses their Python literals. */
export function typedOptions(assigned: Assigned): Readonly<Record<string, unknown>> {
  const ours = Object.entries(assigned).filter(([name]) => name.startsWith(ENVIRONMENT_PREFIX))
  return withRanges(Object.fromEntries(ours.map(([name, value]) => [name.slice(ENVIRONMENT_PREFIX.length), value])))
}

export function withRanges(typed: Assigned): Readonly<Record<string, unknown>> {
  return Object.fromEntries(Object.entries(typed).map(([name, value]) => [name, rangeIn(value) ?? value]))
}

/** The options with which the environment is created. */
export function environmentOptions(assigned: Assigned, inPython: boolean): Readonly<Record<string, unknown>> {
  return readArguments(typedOptions(assigned), inPython)
}

/**
 * The environment's options before the settings are validated, for checks that play single episodes. The option that joins several episodes
 * into a meta-learning trial is left out. If `env` names a JavaScript module, the values are read as that module's run will read them.
 * They keep Python's kinds only if `env` names a Python environment. Throws as `checkedAssignments` does.
 */
export function earlyOptions(sets: readonly unknown[], env?: unknown): Readonly<Record<string, unknown>> {
  const source = typeof env === 'string' ? namedSource(env) : null
  const options = withoutTrials(environmentOptions(checkedAssignments(sets), source?.kind !== 'module'))
  return source?.inPython ? options : withoutKinds(options)
}

/** Whether the user gave `n_envs=1`, under any of its names, before the settings are validated. */
export function givesOneInstance(sets: readonly unknown[]): boolean {
  const { sb3, cleanRl } = COMMON.environments
  const counts = sets.flatMap((set) => ['environments', sb3, cleanRl].flatMap((name) => earlyAssignments([set])[name] ?? []))
  return counts.at(-1) === 1
}

/** Like `earlyAssignments`, for values that reach an environment. Throws `usage` for a source that cannot be parsed, and calls it `place`. */
export function checkedAssignments(sets: readonly unknown[], place = flag('set')): Assigned {
  for (const set of sets) {
    const read = readSet(set ?? {})
    if ('fault' in read) throw new GrapevineError('usage', 'local', `${place} ${read.fault}.`)
  }
  return earlyAssignments(sets)
}

/** The sources that can be parsed, for a caller that reports the others itself and creates no instance if there are any. */
export function parsable(sets: readonly unknown[]): readonly unknown[] {
  return sets.filter((set) => 'value' in readSet(set ?? {}))
}

/** Merges the `set` values of several sources; later ones win. A source that cannot be parsed is left out here, and reported elsewhere. */
export function earlyAssignments(sets: readonly unknown[]): Assigned {
  const read = sets.map((set) => (set === undefined ? null : readSet(set)))
  return Object.assign({}, ...read.map((one) => (one !== null && 'value' in one ? one.value : {})))
}
