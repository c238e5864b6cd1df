/**
 * Keeps private arguments (envs/identity/privacy) out of printed commands, which end up in logs, events and reports. A command for the run's own data
 * folder needs none of them, since the folder keeps them. Any other command names the settings file that holds them, or has a placeholder.
 */
import type { Options } from '../../envs/contract/options/options.ts'
import { manifestOptions, readArguments } from '../../envs/identity/arguments/arguments.ts'
import { privateOptions, type Stated, sealedNames } from '../../envs/identity/privacy/arguments.ts'
import { namedSource } from '../../envs/identity/source.ts'
import type { Flags } from '../../util/shell/command.ts'
import { ENVIRONMENT_PREFIX, withRanges } from '../assignments.ts'
import { EVAL_ENV_PREFIX, type EvalEnvSettings, hasCustomEvalEnv } from '../eval-env.ts'

/** What a command has in place of a value that the user must fill in. */
export const PLACEHOLDER = 'VALUE'

/** Stands for the custom environment that `--env` or `--eval-env` names, before it is loaded. Its language decides what is private. */
export function customEnvironment(named: string): Stated {
  return { id: namedSource(named)?.inPython ? 'gym:custom' : 'custom', version: '', options: {} }
}

/** The `--set` names of the private arguments, among those of the run's `environment` and the `typed` ones. */
export function privateNames(environment: Stated, typed: Options): string[] {
  const options = { ...environment.options, ...manifestOptions(environment.id, typed) }
  return [...Object.keys(privateOptions({ ...environment, options })), ...sealedNames(options)].map((name) => ENVIRONMENT_PREFIX + name)
}

/** The private options of the evaluation environment, which is the one of `--eval-env`, or else the run's `environment`. */
export function privateEvalOptions(settings: EvalEnvSettings, environment: Stated): Options {
  const { evalEnv = '', evalEnvOptions = {} } = settings
  const played = hasCustomEvalEnv(settings) ? customEnvironment(evalEnv) : environment
  return privateOptions({ ...played, options: manifestOptions(played.id, readArguments(withRanges(evalEnvOptions))) })
}

/** Like `privateNames`, for the evaluation environment. */
export function privateEvalNames(settings: EvalEnvSettings, environment: Stated): string[] {
  return Object.keys(privateEvalOptions(settings, environment)).map((name) => EVAL_ENV_PREFIX + name)
}

/** Returns `flags` without the `--set` values that have these `names`. */
export function withoutSets(flags: Flags, names: readonly string[]): Flags {
  return { ...flags, set: setsOf(flags).filter((set) => !names.includes(nameIn(set))) }
}

/** Returns `flags` with a placeholder for each `--set` value that has one of these `names`. */
export function withPlaceholders(flags: Flags, names: readonly string[]): Flags {
  if (flags.set === undefined) return flags
  return { ...flags, set: setsOf(flags).map((set) => (names.includes(nameIn(set)) ? `${nameIn(set)}=${PLACEHOLDER}` : set)) }
}

/** Returns `flags` with the run's private arguments, which have these `names`: in the settings `file` if it can be named, or else as placeholders. */
export function withPrivateArguments(flags: Flags, names: readonly string[], file: string | undefined): Flags {
  if (names.length === 0) return flags
  const others = withoutSets(flags, names)
  if (file !== undefined && flags.config === undefined) return { ...others, config: file }
  return { ...others, set: [...setsOf(others), ...names.map((name) => `${name}=${PLACEHOLDER}`)] }
}

function setsOf({ set = [] }: Flags): string[] {
  return [set].flat().map(String)
}

function nameIn(set: string): string {
  return set.split('=')[0]!
}
