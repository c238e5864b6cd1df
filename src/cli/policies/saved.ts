/** The arguments that the commands for saved policies share: the path, and the choice of a run and a replica within a data folder. */

import { existsSync } from 'node:fs'
import { basename, dirname } from 'node:path'
import { type Command, Option } from 'commander'
import type { Chosen, RunRequest } from '../../daemon/results/run-policy.ts'
import { namingFlags } from '../../envs/python/tasks/naming.ts'
import { namedSource } from '../../envs/source.ts'
import { harmless } from '../../observe/format.ts'
import type { EnvironmentChoice } from '../../policies/files/played-environment.ts'
import { isSearchFolder, REPLICAS, type SavedPolicy } from '../../policies/files/saved-policy.ts'
import { ENVIRONMENT_PREFIX, earlyAssignments, earlyOptions, typedOptions } from '../../settings/assignments.ts'
import { wholeNumber } from '../../settings/values.ts'
import { byCaller, flag, flagsText } from '../../util/advice.ts'
import { GrapevineError, usageError } from '../../util/errors.ts'
import type { Output } from '../io.ts'
import { collected } from '../peer-options.ts'
import type { RunAt } from '../runs/choice.ts'
import { withProgress } from './progress.ts'

const PATH_MEANS = 'a data folder, a checkpoint, or an exported policy'
export const RUN_MEANS = 'name, or first digits of the id: see grapevine runs'

export function addSavedArguments(command: Command): Command {
  command.argument('[path]', PATH_MEANS).option('--run <id>', RUN_MEANS)
  return addEnvironmentOptions(command).addOption(new Option('--of <replica>', 'of a data folder: best, self, mean or swarm (best)'))
}

/** Adds the options that playing a policy may need. */
export function addEnvironmentOptions(command: Command): Command {
  return command
    .option('--env <module>', 'its custom environment, or another one with the same spaces')
    .option('--set <key=value>', 'env.OPTION, which may differ from training; repeatable', collected)
    .option('--network <module>', 'the module of its network, if that is a custom model')
}

/** Resolves the paths and `--run` values of `command` to at least one run. Throws as `chosenRuns` does. */
export async function namedRuns(
  command: string,
  paths: string | readonly string[] | undefined,
  runs: string | readonly string[] | undefined,
  err: Pick<Output, 'write'>,
): Promise<readonly [RunAt, ...RunAt[]]> {
  const { chosenRuns } = await import('../runs/choice.ts')
  const [first, ...others] = await chosenRuns([paths ?? []].flat(), [runs ?? []].flat(), err)
  if (first !== undefined) return [first, ...others]
  throw usageError(`${command} needs <path>: ${PATH_MEANS}; or --run with a run that grapevine runs lists.`)
}

/**
 * The default of `--of`. It is `swarm` (compare the policies of all trusted peers) for a hyperparameter search, whose result is the best of
 * all candidates, and otherwise `best`.
 */
export async function usualReplica({ path, run }: RunAt): Promise<string> {
  return (await isSearchFolder(path, run)) ? 'swarm' : 'best'
}

export function warningsTo(err: Pick<Output, 'write'>): RunRequest['warn'] {
  return (message) => err.write(`grapevine: ${harmless(message)}\n`)
}

/**
 * Resolves `--env` and `--set` into a choice of environment, and registers a custom module. Passes on the errors of loading that module.
 */
export async function environmentChoice(
  env: string | undefined,
  set: readonly string[] | undefined,
  err: Pick<Output, 'write'>,
): Promise<EnvironmentChoice> {
  const assigned = earlyAssignments([set])
  for (const word of set ?? []) {
    if (Object.keys(earlyAssignments([[word]]))[0]?.startsWith(ENVIRONMENT_PREFIX)) continue
    err.write(`grapevine: --set ${harmless(word)} has no effect here; only env.OPTION=VALUE does.\n`)
  }
  const options = typedOptions(assigned)
  if (env === undefined) return { options }
  const { loadOwnModule } = await import('../../platform/node/modules/own-module.ts')
  return { id: namedSource(env) !== null ? (await loadOwnModule(env, earlyOptions([set]))).id : env, options }
}

/** The checkpoint that `--of` chooses in a data folder, or null for a file. Throws `usage` if `of` is unknown, and the errors of loading. */
export async function chosenReplica(of: string, request: RunRequest, err: Output): Promise<Chosen | null> {
  const which = REPLICAS.find((name) => name === of)
  if (which === undefined) throw usageError(`--of must be ${REPLICAS.join(', ')}, swarm, not "${of}".`)
  const { chosenIfFolder } = await import('../../daemon/results/run-policy.ts')
  return withProgress(err, (progress) => chosenIfFolder(which, { ...request, progress }))
}

/** The policy of what `chosenReplica` gave. */
export async function savedPolicy(chosen: Chosen | null, request: RunRequest): Promise<SavedPolicy> {
  const { policyOfChosen } = await import('../../daemon/results/run-policy.ts')
  return hinted(() => policyOfChosen(chosen, request), request.path)
}

/** Returns `policy` with the environment that it will play in here, and reports on `err` how that differs from training. */
export async function reportedPlay(
  policy: SavedPolicy,
  choice: EnvironmentChoice,
  err: Pick<Output, 'write'>,
): Promise<{ readonly played: SavedPolicy; readonly differences: readonly string[] }> {
  const { playedHere } = await import('../../policies/files/played-environment.ts')
  const here = await hinted(() => playedHere(policy, choice, policy.checkpoint !== null), policy.from)
  if (here.differences.length > 0)
    err.write(`grapevine: The environment differs from training: ${harmless(here.differences.join('; '))}.\n`)
  return here
}

/**
 * Runs `work`. If it fails because an environment is unknown here, the error also says how to name that environment. `path` is the policy's
 * file or folder.
 */
export async function hinted<T>(work: () => T | Promise<T>, path?: string): Promise<T> {
  const { awaitingIfNeeded } = await import('../../platform/node/modules/own-module.ts')
  try {
    return await awaitingIfNeeded(work)
  } catch (error) {
    if (!(error instanceof GrapevineError)) throw error
    const { code, fault, message, data } = error
    if (code === 'unnamed') {
      throw new GrapevineError(
        'usage',
        fault,
        `This policy cannot be played yet: ${message.replace(/\.$/, '')}; name it with ${naming(error, path)}.`,
        data,
      )
    }
    throw code === 'unknown_environment'
      ? new GrapevineError(code, fault, `${message} (a custom environment needs ${flag('env', 'MODULE')}).`, data)
      : error
  }
}

/** The flags with which to name the environment. A Python file's path is suggested only if that file exists. */
function naming(unnamed: GrapevineError, path: string | undefined): string {
  const flags = namingFlags(unnamed, path === undefined ? [] : [path, dirname(dirname(path))])
  const env = String(flags.env)
  if (!env.endsWith('.py') || existsSync(env)) return flagsText(flags)
  const pickled = env.endsWith('-env.py') ? ', which grapevine.train keeps below environments/ in its data folder' : ''
  return byCaller({
    shell: `${flagsText({ ...flags, env: 'FILE' })}, where FILE is the path of ${basename(env)}${pickled}`,
    python: flagsText({ ...flags, env: 'MODULE' }),
  })
}

/** Parses a flag's value as an integer in [min, max]. Throws `usage`. */
export function wholeFlag(typed: string, text: string, min: number, max: number): number {
  const read = wholeNumber(text, min, max)
  if ('value' in read) return read.value
  throw usageError(`${flag(typed.slice('--'.length))} ${read.fault}.`)
}
