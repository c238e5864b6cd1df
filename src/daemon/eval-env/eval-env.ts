/**
 * Manages a daemon's evaluation environment (`--eval-env`). The environment is loaded first, checked once the training environment is
 * known, and then recorded in the data folder.
 */

import { hasIndex } from '../../envs/contract/options/indexed.ts'
import { inOrderOf } from '../../envs/rehearsal/fit/spaces.ts'
import { actorSpaces } from '../../learn/networks/actor-alone.ts'
import { learnerSettings, type PeerPorts, type Run } from '../../peer/run/run.ts'
import type { Workers } from '../../ports/workers.ts'
import { hasEvalEnv } from '../../settings/eval-env.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { assignment, flag, withEvalEnvAdvice } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'
import { requireFit } from './fit.ts'
import { evalEnvBeside, type LoadedEnvironment, loadEvalEnv } from './load.ts'
import { rememberEvalEnv, withRememberedEvalEnv } from './remembered.ts'

const CHANGED =
  'This run was evaluated in another environment, or with other options. Its best policy is now chosen in the new one, and earlier evaluations are not comparable.'

export class EvalEnv {
  readonly #settings: PeerSettings
  #named: LoadedEnvironment | null
  #fit: Awaited<ReturnType<typeof requireFit>> | undefined

  private constructor(settings: PeerSettings, named: LoadedEnvironment | null) {
    this.#settings = settings
    this.#named = named
  }

  /** An environment with `{index}` in its options is loaded only with the learner, when the peer knows which numbers are its own. */
  static async load(settings: PeerSettings): Promise<EvalEnv> {
    return new EvalEnv(settings, hasIndex(settings.evalEnvOptions) ? null : await loadEvalEnv(settings))
  }

  /**
   * Wraps `workers` so that the spaces of the training and evaluation environments are compared before a learner is built. The comparison
   * needs an instance of the environment, and the learner may hold the only one, as with a real robot.
   */
  checking(workers: Workers): Workers {
    if (!hasEvalEnv(this.#settings)) return workers
    return {
      ...workers,
      learner: async (learner) => {
        if (learner.search !== undefined) {
          const message = `This run is a search, which scores its candidates in the training environment; leave ${flag('eval-env')} and its options out.`
          throw new GrapevineError('usage', 'local', message)
        }
        this.#named ??= await loadEvalEnv(this.#settings)
        this.#fit = await requireFit(learner.environment, evalEnvBeside(learner.environment, this.#named, this.#settings), learner.wrappers)
        return workers.learner(learner)
      },
    }
  }

  /** The evaluation environment that the user gave, or else the one that the data folder records for `run`. Null if there is neither. */
  async of(
    run: Run,
    given: PeerSettings,
    { storage, network }: PeerPorts,
    warn: (code: string, message: string) => void,
  ): Promise<LoadedEnvironment | null> {
    const settings = await withRememberedEvalEnv(given, storage, run.id)
    if (!hasEvalEnv(settings)) return null
    const named = this.#named ?? (await loadEvalEnv(settings))
    if (await rememberEvalEnv(settings, named, storage, run.id)) warn('eval_env_changed', CHANGED)
    const { environment: trained, wrappers } = learnerSettings(run.manifest, settings, network.id, run.joined)
    const evaluated = evalEnvBeside(trained, named, settings)
    const stated = run.manifest.environment?.spaces
    const { spaces = stated && actorSpaces(stated, wrappers), remarks = [] } = this.#fit ?? {}
    if (remarks.length > 0) warn('eval_env_differs', `The evaluation environment differs: ${remarks.join('; ')}.`)
    const { maxEpisodeSteps: limit } = evaluated.options
    if (typeof limit === 'number' && limit === trained.options.maxEpisodeSteps) {
      const remedy = withEvalEnvAdvice(assignment('env.maxEpisodeSteps', 'N'))
      warn(
        'evaluation_cut',
        `Episodes of the evaluation environment are cut at the time limit of training, ${limit} steps; if they should be longer, give ${remedy}.`,
      )
    }
    return { ...evaluated, options: inOrderOf(spaces, evaluated.id, evaluated.options) }
  }
}
