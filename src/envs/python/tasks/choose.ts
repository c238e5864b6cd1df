/**
 * Resolves the Python environment that the local user named with `--env`: finds it, asks Python once for its spaces and other facts, and
 * registers it in this thread.
 */
import { resolve } from 'node:path'
import type { OwnModule } from '../../../ports/learner-settings.ts'
import { GrapevineError, messageOf } from '../../../util/errors.ts'
import { fileDigest } from '../../identity/files/digest.ts'
import { DIGEST_DIGITS } from '../../identity/files/limits.ts'
import { GYMNASIUM_VERSION, nameTask, type PythonTask, readTask, versionOf, wordsOf } from '../../identity/python-names.ts'
import { gymnasiumId, namedSource } from '../../identity/source.ts'
import { describe } from './description.ts'
import { readBridgeOptions } from './options.ts'

/**
 * Whether the environment is a plain Gymnasium id. Any Python with the right packages has such an environment, so joining peers need not
 * give `--env`.
 */
export function isKnownTask({ file, version }: OwnModule): boolean {
  return version === GYMNASIUM_VERSION && gymnasiumId(file) !== null
}

/**
 * Returns the environment's id, and the name and version (`module`) that other threads pass to `nameTask` to register the environment too.
 * Throws the errors of `describe`, and `unknown_environment` if `env` is malformed.
 */
export function chooseTask(
  env: string,
  options: Readonly<Record<string, unknown>>,
  idSuffix?: string,
): { readonly id: string; readonly module: OwnModule } {
  const { task, digest } = findTask(env)
  const { maxEpisodeSteps: _, ...rest } = options
  const { id, release } = describe(task, readBridgeOptions(env, rest), env)
  return registered('file' in task || id === null ? task : { ...task, id }, digest ?? release, idSuffix)
}

/**
 * Like `chooseTask`, but creates no instance. The result is the same for a file. For an id, it lacks what only Python knows: the id's
 * newest version, and the release of its package.
 */
export function assumeTask(env: string, idSuffix?: string): ReturnType<typeof chooseTask> {
  const { task, digest } = findTask(env)
  return registered(task, digest, idSuffix)
}

function findTask(env: string): { readonly task: PythonTask; readonly digest: string | null } {
  const task = readTask(namedSource(env)?.kind === 'python-file' ? resolve(env) : env)
  if (task !== null) return { task, digest: 'file' in task ? digestOf(env, task.file) : null }
  const message = `"${env}" names nothing in Python; write gym:ID, as in gym:CartPole-v1, or gym:MODULE:ID.`
  throw new GrapevineError('unknown_environment', 'local', message, { id: env })
}

function registered(found: PythonTask, release: string | null | undefined, idSuffix?: string): ReturnType<typeof chooseTask> {
  const foundWords = wordsOf(found)
  const isKnown = !('file' in found || 'module' in found) && gymnasiumId(foundWords) !== null
  const version = isKnown ? GYMNASIUM_VERSION : versionOf(found, release ?? 'unknown')
  const module = { file: 'file' in found ? found.file : foundWords, version, ...(idSuffix && { idSuffix }) }
  return { id: nameTask(module), module }
}

function digestOf(env: string, file: string): string {
  try {
    return fileDigest(file).slice(0, DIGEST_DIGITS)
  } catch (error) {
    const message = `The file ${env} cannot serve as an environment: it cannot be read (${messageOf(error)}).`
    throw new GrapevineError('environment_module', 'local', message, { file })
  }
}
