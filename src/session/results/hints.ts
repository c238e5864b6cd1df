/** Tells the user how a saved policy's environment differs from training, or which flags load that environment. */
import { existsSync } from 'node:fs'
import { basename, dirname } from 'node:path'
import type { RunRequest } from '../../daemon/results/run-policy.ts'
import { namingFlags } from '../../envs/python/tasks/naming.ts'
import { terminalSafe } from '../../observe/format.ts'
import type { EnvironmentChoice } from '../../saved/played-environment.ts'
import type { SavedPolicy } from '../../saved/saved-policy.ts'
import { byCaller, flag, flagsText } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'
import type { Output } from '../io.ts'

export function warningsTo(err: Pick<Output, 'write'>): RunRequest['warn'] {
  return (message) => err.write(`grapevine: ${terminalSafe(message)}\n`)
}

/** Returns `policy` with the environment that it will play in here, and reports on `err` how that differs from training. */
export async function reportedPlay(
  policy: SavedPolicy,
  choice: EnvironmentChoice,
  err: Pick<Output, 'write'>,
): Promise<{ readonly played: SavedPolicy; readonly differences: readonly string[] }> {
  const { playedHere } = await import('../../saved/played-environment.ts')
  const here = await hinted(() => playedHere(policy, choice, policy.isOfFolder ?? policy.checkpoint !== null), policy.from)
  if (here.differences.length > 0)
    err.write(`grapevine: The environment differs from training: ${terminalSafe(here.differences.join('; '))}.\n`)
  return here
}

/**
 * Runs `work`. If it fails because an environment is unknown here, the error also says how to name that environment. `path` is the policy's
 * file or folder.
 */
export async function hinted<T>(work: () => T | Promise<T>, path?: string): Promise<T> {
  const { awaitingIfNeeded } = await import('../../envs/loading/own-module.ts')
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

/** The flags with which the user can name the environment. A Python file's path is suggested only if that file exists. */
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
