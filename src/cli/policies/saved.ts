/**
 * The arguments that the commands for saved policies share: the path, and the choice of a run and of its weights (`--of`) in a data folder.
 */

import { stat } from 'node:fs/promises'
import { type Command, Option } from 'commander'
import type { Chosen, RunRequest } from '../../daemon/results/run-policy.ts'
import { namedSource } from '../../envs/identity/source.ts'
import { terminalSafe } from '../../observe/format.ts'
import type { RunAt } from '../../ports/hosts.ts'
import { meantRun } from '../../saved/meant-run.ts'
import type { EnvironmentChoice } from '../../saved/played-environment.ts'
import { isSearchFolder, REPLICAS, type SavedPolicy } from '../../saved/saved-policy.ts'
import type { Output } from '../../session/io.ts'
import { hinted, warningsTo } from '../../session/results/hints.ts'
import { withProgress } from '../../session/results/progress.ts'
import { checkedAssignments, ENVIRONMENT_PREFIX, earlyAssignments, earlyOptions, typedOptions } from '../../settings/assignments.ts'
import { wholeNumber } from '../../settings/values.ts'
import { byCaller, flag } from '../../util/advice.ts'
import { usageError } from '../../util/errors.ts'
import { collected } from '../peer-options.ts'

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

/** Resolves the paths and `--run` values of `command` to at least one run. Throws as `chosenRuns` and `meantRun` do. */
export async function namedRuns(
  command: string,
  paths: string | readonly string[] | undefined,
  runs: string | readonly string[] | undefined,
  err: Pick<Output, 'write'>,
): Promise<readonly [RunAt, ...RunAt[]]> {
  const { chosenRuns } = await import('../runs/choice.ts')
  const named = await chosenRuns([paths ?? []].flat(), [runs ?? []].flat(), err)
  const choosing = (digits: string) => byCaller({ shell: `--run ${digits}`, python: `run="${digits}"` })
  // The logs of a run that was stopped at once are just what its user is looking for.
  const [first, ...others] = command === 'logs' ? named : await Promise.all(named.map((at) => meantRun(at, choosing, warningsTo(err))))
  if (first !== undefined) return [first, ...others]
  throw usageError(`${command} needs <path>: ${PATH_MEANS}; or --run with a run that grapevine runs lists.`)
}

/**
 * The default of `--of`. For a hyperparameter search, whose result is the best of all candidates, the default is `swarm` (compare the
 * policies of all trusted peers). For any other run it is `best`.
 */
export async function usualReplica({ path, run }: RunAt): Promise<string> {
  return (await isSearchFolder(path, run)) ? 'swarm' : 'best'
}

/**
 * Resolves `--env` and `--set` into a choice of environment, and registers a custom module. Passes on the errors of loading that module.
 */
export async function environmentChoice(
  env: string | undefined,
  set: readonly string[] | undefined,
  err: Pick<Output, 'write'>,
): Promise<EnvironmentChoice> {
  const assigned = checkedAssignments([set])
  for (const word of set ?? []) {
    if (Object.keys(earlyAssignments([[word]]))[0]?.startsWith(ENVIRONMENT_PREFIX)) continue
    err.write(`grapevine: --set ${terminalSafe(word)} has no effect here; only env.OPTION=VALUE does.\n`)
  }
  const options = typedOptions(assigned)
  if (env === undefined) return { options }
  const { loadPlayedModule } = await import('../../envs/loading/own-module.ts')
  return { id: namedSource(env) !== null ? await loadPlayedModule(env, earlyOptions([set], env)) : env, options }
}

/**
 * The checkpoint that `--of` chooses in a data folder, or null for a file. Throws `usage` if `of` is unknown, and the errors of loading.
 */
export async function chosenReplica(of: string, request: RunRequest, err: Output): Promise<Chosen | null> {
  const which = [...REPLICAS, 'swarm' as const].find((name) => name === of)
  if (which === undefined) throw usageError(`--of must be ${REPLICAS.join(', ')}, swarm, not "${of}".`)
  const { chosenIfFolder } = await import('../../daemon/results/run-policy.ts')
  const choose = (): Promise<Chosen | null> => withProgress(err, (progress) => chosenIfFolder(which, { ...request, progress }))
  if (which !== 'swarm') return choose()
  if ((await stat(request.path).catch(() => null))?.isDirectory() === false)
    throw usageError(`--of swarm needs the data folder of a peer, and ${request.path} is a file; leave --of out to use it.`)
  return hinted(choose, request.path)
}

/** Loads the policy of the checkpoint that `chosenReplica` returned. If `chosen` is null, it loads the file at the request's path. */
export async function savedPolicy(chosen: Chosen | null, request: RunRequest): Promise<SavedPolicy> {
  const { policyOfChosen } = await import('../../daemon/results/run-policy.ts')
  return hinted(() => policyOfChosen(chosen, request), request.path)
}

/** Parses a flag's value as an integer in [min, max]. Throws `usage`. */
export function wholeFlag(typed: string, text: string, min: number, max: number): number {
  const read = wholeNumber(text, min, max)
  if ('value' in read) return read.value
  throw usageError(`${flag(typed.slice('--'.length))} ${read.fault}.`)
}
