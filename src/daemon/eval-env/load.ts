/** Loads the environment of `--eval-env` beside the training environment, and works out the options with which it is created. */

import { MAX_ROWS_OPTION } from '../../envs/max-rows.ts'
import { readArguments } from '../../envs/python/tasks/arguments.ts'
import { newRunOptions } from '../../envs/python/tasks/atari.ts'
import { EVAL_ID_SUFFIX, namedSource, sourceOf } from '../../envs/source.ts'
import { TRIAL_EPISODES, withoutTrials } from '../../envs/trials/option.ts'
import { ownEnvironment } from '../../platform/node/modules/own-environment.ts'
import type { LearnerSettings, OwnModule } from '../../ports/learner-settings.ts'
import { withRanges } from '../../settings/assignments.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { withEvalEnvAdvice } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'

export type Environment = LearnerSettings['environment']

/** An environment that is registered in this thread. Other threads register `module` first. */
export interface LoadedEnvironment extends Environment {
  readonly module: OwnModule | undefined
}

/** Null without `--eval-env`. The environment inherits only the interpreter from training. Throws as `ownEnvironment` does. */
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
  // A network that was trained on trials needs their inputs in any environment, and one for a Sequence its padding.
  const kept = Object.entries(options).filter(([name]) => name === TRIAL_EPISODES || name === MAX_ROWS_OPTION)
  return { ...trained, ...named, options: { ...Object.fromEntries(kept), ...named.options } }
}

/** The id that the environment would have as `--env`. */
export function plainId(id: string): string {
  return id.endsWith(EVAL_ID_SUFFIX) ? id.slice(0, -EVAL_ID_SUFFIX.length) : id
}

/** Rethrows an environment's error, saying which environment it is about. */
export function ofEvalEnv(error: unknown): never {
  if (!(error instanceof GrapevineError)) throw error
  const message = `The evaluation environment cannot be used. ${withEvalEnvAdvice(error.message)}`
  throw new GrapevineError(error.code, error.fault, message, error.data)
}
