/** Keeps private arguments (envs/identity/privacy) out of what `envs --check` prints. */
import { privateOptions } from '../envs/identity/privacy/arguments.ts'
import { isPlainPath, namedValues, withoutPrivateText } from '../envs/identity/privacy/text.ts'
import { gymnasiumId, namedSource } from '../envs/identity/source.ts'
import { ENVIRONMENT_PREFIX, earlyOptions } from '../settings/assignments.ts'
import { customEnvironment, privateNames, withPlaceholders } from '../settings/machines/private-flags.ts'
import type { Flags } from '../util/shell/command.ts'

/**
 * The `problems`, and the `--set` values of the suggested command. On a terminal that command has the values as they were typed, so that it
 * can be pasted. Anywhere else it may end up in a log.
 */
export function checkedTexts(
  env: string,
  sets: readonly string[],
  problems: readonly string[],
  isTerminal: boolean,
): { readonly problems: readonly string[]; readonly set: Flags[string] } {
  if (namedSource(env) === null) return { problems, set: sets }
  const environment = gymnasiumId(env) === null ? customEnvironment(env) : { id: env, version: '1', options: {} }
  const options = earlyOptions([sets], env)
  const values = namedValues(ENVIRONMENT_PREFIX, privateOptions({ ...environment, options }))
  return {
    problems: problems.map((problem) => withoutPrivateText(problem, values, isPlainPath)),
    set: isTerminal ? sets : withPlaceholders({ set: sets }, privateNames(environment, options)).set,
  }
}
