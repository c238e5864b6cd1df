/**
 * Decides whether a daemon evaluates its policy, and whether it may also play the baselines (random and constant actions) for comparison.
 */

import { sourceOf } from '../envs/source.ts'
import { ALLOWANCES } from '../peer/evaluating/limits.ts'
import type { EvaluationChoice } from '../peer/options.ts'
import { learnerSettings, type Run } from '../peer/run/run.ts'
import type { PeerId } from '../ports/network.ts'
import type { PeerSettings } from '../settings/settings.ts'
import { flag } from '../util/advice.ts'
import { usageError } from '../util/errors.ts'
import { evaluatorSettings } from './eval-env/evaluator-settings.ts'
import type { LoadedEnvironment } from './eval-env/load.ts'
import { areInstancesScarce, mayBeRealSystem, REAL_SYSTEM } from './real-system.ts'

/**
 * Returns how this peer evaluates its policy, or a text that says why it does not. Throws `usage` if `--until plateau` needs evaluations of
 * an environment that may be a real system, such as a robot, and the user has not allowed them with `--eval-every` or by giving `evalEnv`.
 */
export async function evaluationOf(
  run: Run,
  settings: PeerSettings,
  self: PeerId,
  evalEnv: LoadedEnvironment | null,
  keepsBest = false,
): Promise<EvaluationChoice | string> {
  const { manifest, environment, joined } = run
  const { evalEvery: everySteps, observe, until } = settings
  if (observe) return 'this peer only follows the run'
  if (manifest.program || environment === null || sourceOf(environment.id).kind === 'program') return 'your own loop steps the environment'
  if (everySteps === 0) return `${flag('eval-every', 0)} turns evaluations off`
  if (everySteps === null && manifest.search !== undefined) return 'a search scores its own candidates'
  const learner = learnerSettings(manifest, settings, self, joined)
  const mayBeReal = mayBeRealSystem(learner.environment, learner.algorithm)
  const endsAtPlateau = 'plateau' in until
  const allowance = endsAtPlateau ? ALLOWANCES.plateau : keepsBest || evalEnv !== null ? ALLOWANCES.choosing : ALLOWANCES.usual
  const { machine } = run.learner.describe()
  if (evalEnv !== null) return { everySteps, settings: await evaluatorSettings(learner, machine, evalEnv), allowance, playsBaselines: true }
  if (mayBeReal && everySteps === null) {
    if (!endsAtPlateau) return `${REAL_SYSTEM}; ${flag('eval-every')} allows a further instance`
    const message = `${flag('until', 'plateau')} plays random and constant actions in a further instance, and ${REAL_SYSTEM}; add ${flag('eval-every')} to allow that.`
    throw usageError(message)
  }
  const playsBaselines = (!mayBeReal || endsAtPlateau) && manifest.search === undefined
  const waitsForEnd = everySteps === null && allowance === ALLOWANCES.usual && areInstancesScarce(learner)
  return { everySteps, settings: { ...learner, ...(machine && !mayBeReal && { machine }) }, allowance, playsBaselines, waitsForEnd }
}
