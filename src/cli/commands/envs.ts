/** `grapevine envs`: lists the built-in environments. With `--check`, it reports a custom environment's problems and gives advice. */

import type { EnvironmentSpec } from '../../envs/contract/types.ts'
import type { FileChoice } from '../../envs/contract/used-files.ts'
import { rounded } from '../../envs/rehearsal/check/advice.ts'
import { plural } from '../../observe/format.ts'
import { table } from '../../observe/terminal/table.ts'
import type { Preflight } from '../../platform/node/preflight/result.ts'
import { BAD_USAGE, DONE } from '../../session/exit.ts'
import type { Io } from '../../session/io.ts'
import { programOf } from '../../session/program-words.ts'
import { usageError } from '../../util/errors.ts'
import { flagWords } from '../../util/shell/command.ts'
import { type AddCommand, examples } from '../command.ts'
import { collected } from '../peer-options.ts'

/** The most files that the check prints. A listed folder may have thousands. */
const SHOWN_FILES_MAX = 400

/** The flags that `--check` shares with `start`. */
interface Given extends FileChoice {
  readonly set: readonly string[]
}

export const addEnvs: AddCommand = (program, { io }, finish) => {
  const command = program
    .command('envs')
    .description('List the built-in environments, or check a custom one.')
    .option('--json', 'print one JSON object per line')
    .option('--check <env>', 'check an environment and report its problems; takes the same values as start --env')
    .option('--set <env.name=value>', 'an environment option for --check; also environments=N', collected, [])
    .option('--include <path>', "add this file or folder to the environment's files", collected, [])
    .option('--exclude <path>', 'remove this file or folder from that list', collected, [])
    .addHelpText('after', examples('grapevine envs', 'grapevine envs --json', 'grapevine envs --check ./my-env.ts'))
  command.action(async ({ json, check, ...given }: Given & { json?: boolean; check?: string }) => {
    if (check !== undefined) {
      finish(await checkTask(check, given, json === true, io))
      return
    }
    const { listEnvironments } = await import('../../envs/registry.ts')
    const known = listEnvironments().map(({ id, description, threshold, options = {} }) => ({ id, description, threshold, options }))
    const rows = known.map(({ id, description, threshold }) => [id, threshold === null ? '-' : String(threshold), description])
    const lines = json
      ? known.map((entry) => JSON.stringify(entry))
      : [...table([['ID', 'SOLVED AT', 'DESCRIPTION'], ...rows], [false, true, false]), '', ...optionLines(known)]
    io.out.write(`${lines.join('\n')}\n`)
  })
}

/** The lines that list the environments' options for `--set`. */
function optionLines(known: readonly Pick<EnvironmentSpec, 'id' | 'options'>[]): readonly string[] {
  const rows = known.flatMap(({ id, options = {} }) =>
    Object.entries(options).map(([name, { initial, meaning }]) => [id, `env.${name}=${initial}`, meaning]),
  )
  return [
    'Options, with start --set env.NAME=VALUE (of all: env.maxEpisodeSteps, where an',
    'episode is cut):',
    ...table(rows, [false, false, false]),
  ]
}

/**
 * Checks an environment and prints one line per problem. If there are no problems, it prints the results of random actions, the
 * environment's files, advice, and the training command. Returns the exit code.
 */
async function checkTask(env: string, { set: sets, include, exclude }: Given, json: boolean, io: Io): Promise<number> {
  const print = (line: string) => io.out.write(`${line}\n`)
  const [{ checkedEnvironment }, { earlyAssignments, earlyOptions }, { beforeTraining }] = await Promise.all([
    import('../checked-environment.ts'),
    import('../../settings/assignments.ts'),
    import('../../platform/node/preflight/own-environment.ts'),
  ])
  const { DEFAULT_ALGORITHM } = await import('../../learn/algorithms/registry.ts')
  const { underOurNames } = await import('../../settings/hyperparameters.ts')
  const { environments } = underOurNames(DEFAULT_ALGORITHM, [earlyAssignments([sets])])
  if (environments !== undefined && !(Number.isInteger(environments) && Number(environments) >= 1))
    throw usageError(`environments (--set) must be an integer of at least 1, not ${JSON.stringify(environments)}.`)
  const check = { env, options: earlyOptions([sets], env), instances: environments as number | undefined, include, exclude }
  const say = (sentence: string) => json || io.err.write(`${sentence}\n`)
  const { id, problems: found, players, seen, advice = [], files = [] } = await checkedEnvironment(check, say).catch(beforeTraining)
  const { problems, set } = (await import('../checked-texts.ts')).checkedTexts(env, sets, found, io.out.isTerminal && !json)
  const command = [programOf(io), 'start', ...flagWords({ env, set, include, exclude })].join(' ')
  const code = problems.length === 0 ? DONE : BAD_USAGE
  if (json) {
    print(JSON.stringify({ id, problems, players, advice, seen: seen ?? null, files, command }))
    return code
  }
  if (problems.length > 0) {
    for (const problem of problems) print(problem)
    return code
  }
  print(`${id} keeps the contract: train on it with ${flagWords({ env }).join(' ')}`)
  if (seen !== undefined) print(seenLine(seen, players === 2))
  for (const word of advice) print(`Note: ${word}`)
  // A single file needs no list, because the first line has already named it.
  if (files.length > 1 || include.length + exclude.length > 0)
    print(`Peers compare these files (--include and --exclude correct the list): ${shownFiles(files)}.`)
  print(`  ${command}`)
  return code
}

function shownFiles(files: readonly string[]): string {
  const more = files.length - SHOWN_FILES_MAX
  return (files.slice(0, SHOWN_FILES_MAX).join(', ') || 'none') + (more > 0 ? `, and ${more} more, which --json lists` : '')
}

function seenLine({ stepMs, episodes, returnMean, lengthMean }: NonNullable<Preflight['seen']>, isGame: boolean): string {
  const took = stepMs < 1 ? `${rounded(stepMs * 1_000)} µs` : `${rounded(stepMs)} ms`
  const played =
    returnMean === null || lengthMean === null
      ? 'no episode ended'
      : isGame
        ? `in ${plural(episodes, 'game')} of ${rounded(lengthMean)} random moves by two players, player 0 had a mean return of ${rounded(returnMean)}`
        : `random actions reached a mean return of ${rounded(returnMean)} in ${plural(episodes, 'episode')} of ${rounded(lengthMean)} steps`
  return `A step takes ${took}; ${played}.`
}
