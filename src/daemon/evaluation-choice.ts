/**
 * Decides whether a daemon evaluates its policy, and whether it may also play the baselines (random and constant actions) for comparison.
 */

import { grant, refusal } from '../envs/host/grants.ts'
import { sourceOf } from '../envs/identity/source.ts'
import { limitsOf } from '../learn/instance-limits.ts'
import { ALLOWANCES } from '../peer/evaluating/limits.ts'
import type { EvaluationChoice } from '../peer/options.ts'
import { learnerSettings, type Run } from '../peer/run/run.ts'
import type { PeerId } from '../ports/network.ts'
import type { PeerSettings } from '../settings/settings.ts'
import { flag } from '../util/advice.ts'
import { usageError } from '../util/errors.ts'
import { evaluatorSettings } from './eval-env/evaluator-settings.ts'
import type { LoadedEnvironment } from './eval-env/load.ts'
import { triedRule } from './rule.ts'

/**
 * Returns how this peer evaluates its policy, or a text that says why it does not. Throws `usage` if `--until plateau` needs evaluations of
 * an environment that may be a real system, such as a robot, and the user has not allowed them with `--eval-every` or by giving `evalEnv`.
 * Also throws if the rule of `--baseline` cannot be played.
 */
export async function evaluationOf(...asked: Parameters<typeof withoutRule>): Promise<EvaluationChoice | string> {
  const [choice, { baseline }] = [await withoutRule(...asked), asked[1]]
  if (baseline === null) return choice
  if (typeof choice === 'string')
    throw usageError(
      `${flag('baseline')} needs evaluations, and there are none, because ${choice}. Leave it out, and give it to grapevine eval afterwards.`,
    )
  return { ...choice, settings: { ...choice.settings, rule: await triedRule(baseline, choice.settings.environment) } }
}

async function withoutRule(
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
  const endsAtPlateau = 'plateau' in until
  const allowance = endsAtPlateau ? ALLOWANCES.plateau : keepsBest || evalEnv !== null ? ALLOWANCES.choosing : ALLOWANCES.usual
  const { machine } = run.learner.describe()
  if (evalEnv !== null) return { everySteps, settings: await evaluatorSettings(learner, machine, evalEnv), allowance, playsBaselines: true }
  const limits = limitsOf(learner)
  const granted = grant('evaluation', limits, everySteps !== null)
  if ('why' in granted) {
    if (!endsAtPlateau) return `${granted.why}; ${flag('eval-every')} allows a further instance`
    const message = `${flag('until', 'plateau')} plays random and constant actions in a further instance, and ${granted.why}; add ${flag('eval-every')} to allow that.`
    throw usageError(message)
  }
  const playsBaselines = refusal('baselines', limits, endsAtPlateau) === null && manifest.search === undefined
  const waitsForEnd = granted.when === 'at the end' && allowance === ALLOWANCES.usual
  // An evaluation that exists only by the user's wish gets no workers of its own.
  const spreads = machine !== undefined && refusal('evaluation', limits) === null
  return { everySteps, settings: { ...learner, ...(spreads && { machine }) }, allowance, playsBaselines, waitsForEnd }
}
