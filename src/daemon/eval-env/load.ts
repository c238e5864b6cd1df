/** Loads the environment of `--eval-env` beside the training environment, and works out the options with which it is created. */

import { MAX_ROWS_OPTION } from '../../envs/contract/options/max-rows.ts'
import { TRIAL_EPISODES, withoutTrials } from '../../envs/contract/options/trials.ts'
import { readArguments } from '../../envs/identity/arguments/arguments.ts'
import { EVAL_ID_SUFFIX, namedSource, sourceOf } from '../../envs/identity/source.ts'
import { newRunOptions } from '../../envs/python/tasks/atari.ts'
import { ownEnvironment } from '../../platform/node/preflight/own-environment.ts'
import type { LearnerSettings, OwnModule } from '../../ports/learner-settings.ts'
import { withRanges } from '../../settings/assignments.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { withEvalEnvAdvice } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'

export type Environment = LearnerSettings['environment']

/** An environment that is registered in this thread. Another thread must load `module` before it can create the environment. */
export interface LoadedEnvironment extends Environment {
  readonly module: OwnModule | undefined
}

/**
 * Loads the environment that `--eval-env` names, or returns null without that flag. Of the training environment's options, it inherits only
 * the Python interpreter. Throws as `ownEnvironment` does.
 */
export async function loadEvalEnv({ evalEnv, evalEnvOptions = {}, environmentOptions }: PeerSettings): Promise<LoadedEnvironment | null> {
  if (evalEnv === undefined) return null
  const inPython = namedSource(evalEnv)?.inPython === true
  const { python } = environmentOptions
  const options = { ...(inPython && python !== undefined && { python }), ...readArguments(withRanges(evalEnvOptions), inPython) }
  const own = await ownEnvironment(evalEnv, withoutTrials(options), true, { idSuffix: EVAL_ID_SUFFIX }).catch(ofEvalEnv)
  const id = own?.id ?? evalEnv
  return { id, options: newRunOptions(plainId(id), options), module: own?.module }
}

/** The evaluation environment of a run that trains in `trained`. `named` is the result of `loadEvalEnv`. */
export function evalEnvBeside(trained: Environment, named: LoadedEnvironment | null, settings: PeerSettings): LoadedEnvironment {
  const { id, options } = trained
  if (named === null) {
    const own = readArguments(withRanges(settings.evalEnvOptions ?? {}), sourceOf(id).inPython)
    return { ...trained, options: { ...options, ...own }, module: settings.modules[0] }
  }
  // Two options shape the network's input, so they are carried over from training: the number of episodes in a trial (episodes that the
  // policy sees as one), and the number of rows to which a Sequence observation is padded.
  const kept = Object.entries(options).filter(([name]) => name === TRIAL_EPISODES || name === MAX_ROWS_OPTION)
  return { ...trained, ...named, options: { ...Object.fromEntries(kept), ...named.options } }
}

/** The id of an evaluation environment without its suffix, which is the id that the same environment has when `--env` names it. */
export function plainId(id: string): string {
  return id.endsWith(EVAL_ID_SUFFIX) ? id.slice(0, -EVAL_ID_SUFFIX.length) : id
}

/** Rethrows an error with a message that says that it came from the evaluation environment. */
export function ofEvalEnv(error: unknown): never {
  if (!(error instanceof GrapevineError)) throw error
  const message = `The evaluation environment cannot be used. ${withEvalEnvAdvice(error.message)}`
  throw new GrapevineError(error.code, error.fault, message, error.data)
}
