/** What `--env` names where it is a module of the user's own rather than the id of an environment. */

import { ONE_AGENT } from '../envs/module/turns.ts'
import { namedSource } from '../envs/source.ts'
import { loadOwnModule } from '../platform/node/modules/own-module.ts'
import { tryModule } from '../platform/node/threads/preflight.ts'
import type { OwnModule } from '../ports/learner-settings.ts'
import { GrapevineError } from '../util/errors.ts'
import { commandLine } from '../util/shell/command.ts'

/**
 * The module, registered here; null where `env` names none. It is made and reset once, in a thread or in a process of Python, so that what is wrong with
 * it is told before anything starts: throws `environment_module`, and what `describe` of the bridge throws. `options`: of `--set env.NAME`.
 * `isNew`: whether a run is to be created with it. An existing one may train as one agent in what cannot be learned as a game.
 */
export async function ownEnvironment(
  env: unknown,
  options: Readonly<Record<string, unknown>> = {},
  isNew = true,
): Promise<{ readonly id: string; readonly module: OwnModule } | null> {
  if (typeof env !== 'string') return null
  const source = namedSource(env)
  if (source === null) return null
  if (source.kind === 'program') return loadOwnModule(env)
  if (source.inPython) return loadOwnModule(env, options).catch(beforeTraining)
  const { problems, masked, players, goals } = await tryModule(env, false, undefined, options)
  const [problem] = problems
  if (problem === undefined) return loadOwnModule(env, options, { masked, ...(players && { players }), ...(goals && { goals }) })
  const asOneAgent = isNew ? null : await tryModule(env, false, undefined, { ...options, [ONE_AGENT]: true })
  if (asOneAgent?.problems.length === 0) return loadOwnModule(env, options, { masked: asOneAgent.masked, players: 2 })
  const message = `The module ${env} cannot serve as an environment: ${problem.replace(/\.$/, '')}; \`${commandLine(['envs'], { check: env })}\` lists all problems.`
  throw new GrapevineError('environment_module', 'local', message)
}

/** What ends a run that trains is, before it began, the same as of a module that cannot serve. */
export function beforeTraining(error: unknown): never {
  if (!(error instanceof GrapevineError && error.code === 'environment_failed')) throw error
  throw new GrapevineError('environment_module', error.fault, error.message, error.data)
}
