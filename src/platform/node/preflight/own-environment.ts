/** Loads the custom environment that `--env` or `--eval-env` names, if it names a module and not an id. */

import { ONE_AGENT } from '../../../envs/contract/options/internal.ts'
import { mayProbe } from '../../../envs/host/grants.ts'
import { withoutQuotedOptions } from '../../../envs/identity/privacy/text.ts'
import { lentName, namedSource } from '../../../envs/identity/source.ts'
import { loadOwnModule, untriedModule } from '../../../envs/loading/own-module.ts'
import type { StatedEnvironment } from '../../../ports/files.ts'
import type { OwnModule } from '../../../ports/learner-settings.ts'
import { GrapevineError } from '../../../util/errors.ts'
import { commandLine } from '../../../util/shell/command.ts'
import { describeForRehearsal, type Trial, tryModule } from './preflight.ts'

/**
 * Loads and registers the module, or returns null if `env` does not name one. The environment is first created and reset once, in a thread
 * or a Python process, so that problems are reported before anything starts. Throws `environment_module`, or the error with which the
 * Python process failed to describe the environment.
 *
 * `options` come from `--set env.NAME`. `isNew` says whether a run will be created. If not, a module that is invalid as a two-player game
 * is tried again as a single-agent environment, because the run may train it that way (envs/rehearsal/fit/upgrade-players.ts). `run` is the
 * environment of the run that is continued or joined.
 */
export async function ownEnvironment(
  env: unknown,
  options: Readonly<Record<string, unknown>> = {},
  isNew = true,
  { idSuffix, run, ...trial }: { readonly idSuffix?: string; readonly run?: StatedEnvironment | undefined } & Trial = {},
): Promise<{ readonly id: string; readonly module: OwnModule } | null> {
  if (typeof env !== 'string') return null
  const source = namedSource(env)
  if (source === null) return null
  if (source.kind === 'program') return loadOwnModule(env)
  if (source.inPython)
    return Promise.resolve(trial.rehearses && mayProbe() && describeForRehearsal(env, options))
      .then(() => loadOwnModule(env, options, { run }, idSuffix))
      .catch((error: unknown) => beforeTraining(withoutQuotedOptions(error, options)))
  const { problems, masked, players, goals, isRemote, glance } = await tryModule(env, options, trial)
  const [problem] = problems
  const tried = { masked, ...(players && { players }), ...(goals && { goals }), ...(isRemote && { isRemote }), glance, run }
  if (problem === undefined) return loadOwnModule(env, options, tried, idSuffix)
  const asOneAgent = isNew ? null : await tryModule(env, { ...options, [ONE_AGENT]: true }, trial)
  if (asOneAgent?.problems.length === 0) return loadOwnModule(env, options, { masked: asOneAgent.masked, players: 2, run })
  const more = lentName(env) === null ? `; \`${commandLine(['envs'], { check: env })}\` lists all problems` : ''
  const message = `The module ${env} cannot serve as an environment: ${problem.replace(/\.$/, '')}${more}.`
  throw withoutQuotedOptions(new GrapevineError('environment_module', 'local', message), options)
}

/**
 * Like `ownEnvironment`, for a peer that joins or resumes a run. The module is only named, and has no id yet. daemon/run-environment.ts
 * loads it once the run's options are known.
 */
export async function untriedEnvironment(env: unknown): Promise<{ readonly id?: string; readonly module: OwnModule } | null> {
  if (typeof env !== 'string' || namedSource(env) === null) return null
  return namedSource(env)?.kind === 'program' ? loadOwnModule(env) : { module: untriedModule(env) }
}

/** Rethrows `environment_failed` as `environment_module`. Before training has begun, a failing environment is a usage error. */
export function beforeTraining(error: unknown): never {
  if (!(error instanceof GrapevineError && error.code === 'environment_failed')) throw error
  throw new GrapevineError('environment_module', error.fault, error.message, error.data)
}
