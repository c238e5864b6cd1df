/** Warnings for the user about what makes an evaluation's result misleading. */

import type { EvaluationWarning, Seeding } from '../../ports/evaluator.ts'
import { assignment, byCaller } from '../../util/advice.ts'
import { BROKEN_EPISODES } from './broken.ts'
import type { Episode } from './rounds.ts'

const NO_INFO = 'Such an episode is no success, and the other metrics from info describe only the episodes that ended.'

/** The warning that `cut` of the `played` episodes were stopped after `mostLength` steps. `wanted` episodes were asked for. */
export function cutWarning(cut: number, played: number, wanted: number, mostLength: number): EvaluationWarning {
  const others = played < wanted ? `, and ${wanted - played} more were not played` : ''
  const steps = mostLength.toLocaleString('en-US')
  const message = `The evaluation cut ${cut} of ${played} episodes after ${steps} steps, because the environment has no time limit. They count with their return so far${others}; set a longer or shorter limit with ${assignment('env.maxEpisodeSteps', 'N')}. ${NO_INFO}`
  return { code: 'evaluation_cut', message }
}

export function stuckWarning(stuck: number, played: number): EvaluationWarning {
  const message = `In ${stuck} of ${played} episodes the policy was stuck: observations and rewards stood still, or repeated in a cycle, for most of the episode. Those episodes were cut, and count with their return so far. ${NO_INFO} If the policy repeats a move that changes nothing, forbid that move with an action mask. If the environment really waits that long, set a time limit with ${assignment('env.maxEpisodeSteps', 'N')}.`
  return { code: 'evaluation_cut', message }
}

/** The seeds that a warning lists. The result has all of them. */
const LISTED_SEEDS = 3

export function brokenWarning(broken: readonly Pick<Episode, 'seed'>[], played: number, isFloored: boolean, fault = ''): EvaluationWarning {
  const seeds = broken.flatMap(({ seed }) => seed ?? []).slice(0, LISTED_SEEDS)
  const which = seeds.length === 0 ? '' : `, as with the seed${seeds.length === 1 ? '' : 's'} ${seeds.join(', ')}`
  const counted = isFloored ? 'as no better than the worst episode seen' : 'with what they had earned, which may be too good'
  const message =
    `The environment failed in ${broken.length} of ${played} episodes of an evaluation${which}. Those episodes count ${counted}. ${NO_INFO} ${fault}`.trimEnd()
  return { code: BROKEN_EPISODES, message }
}

/** For an environment of which no further instance may be made. `repeats` of the `played` episodes were equal to an earlier one. */
export function countedOnceWarning(repeats: number, played: number): EvaluationWarning {
  const found =
    repeats > 0
      ? `${repeats} of ${played} episodes only repeated an earlier episode of their instance, and such repeats count once`
      : 'The returns depend on the instance that plays, so the episodes are not independent, and the standard error is too small'
  const message = `${found}. No further instance was made, because the environment may be a real system. Draw each episode from the seed that reset gets.`
  return { code: 'evaluation_repeats', message }
}

/**
 * Warns if episodes were cut at the time limit of training. `steps` is that limit, and is given only if it still applies although the
 * policy is evaluated in a different environment. Otherwise the result is empty.
 */
export function keptLimitWarnings(lengths: Int32Array, steps: number | undefined): EvaluationWarning[] {
  const cut = lengths.filter((length) => length === steps).length
  const message = `${cut} of ${lengths.length} episodes were cut at the time limit of training, ${steps} steps; set another with ${assignment('env.maxEpisodeSteps', 'N')}.`
  return cut === 0 ? [] : [{ code: 'evaluation_cut', message }]
}

function alone(): string {
  return byCaller({ shell: 'eval --n-envs 1', python: 'policy.evaluate(n_envs=1)', typescript: 'policy.evaluate({ nEnvs: 1 })' })
}

/**
 * Warns if the environment does not follow its seed. Unseeded randomness is harmless in itself, so it is reported only for a separate
 * evaluation environment, where it may hide that a validation set is played in order.
 */
export function seedingWarnings(seeding: Seeding | null, episodes: number, inEvalEnv: boolean): EvaluationWarning[] {
  if (seeding !== 'ordered' && !(seeding === 'unseeded' && inEvalEnv)) return []
  const effect =
    seeding === 'ordered'
      ? `Each evaluation therefore plays the first ${episodes} or more episodes of a new instance, which may not be typical`
      : 'Policies therefore meet different episodes, and if those come in a fixed order, returns and comparisons can mislead'
  const message = `The ${inEvalEnv ? 'evaluation ' : ''}environment does not repeat an episode when reset gets the same seed. ${effect}. Draw episodes from that seed, or play a whole set in order with ${alone()}.`
  return [{ code: 'evaluation_repeats', message }]
}

export function repeatsWarning(repeating: number, copies: number): EvaluationWarning {
  const message = `In the evaluation, ${repeating} of ${copies} copies of the environment repeated the episodes of another copy, so the same episodes count several times. Play a test set in order with ${alone()}, or draw episodes from the seed that reset gets.`
  return { code: 'evaluation_repeats', message }
}
