/** Warnings for the user about what makes an evaluation's result misleading. */
import type { EvaluationWarning, Seeding } from '../../ports/evaluator.ts'
import { assignment, byCaller } from '../../util/advice.ts'

/** The warning that `cut` of the `played` episodes were stopped after `mostLength` steps. `wanted` episodes were asked for. */
export function cutWarning(cut: number, played: number, wanted: number, mostLength: number): EvaluationWarning {
  const others = played < wanted ? `, and ${wanted - played} more were not played` : ''
  const steps = mostLength.toLocaleString('en-US')
  const message = `The evaluation cut ${cut} of ${played} episodes after ${steps} steps, because the environment has no time limit. They count with their return so far and without info${others}; set a longer or shorter limit with ${assignment('env.maxEpisodeSteps', 'N')}.`
  return { code: 'evaluation_cut', message }
}

export function brokenWarning(broken: number, wanted: number): EvaluationWarning {
  const message = `The environment failed in ${broken} of ${wanted} episodes, so the result leaves those out. It is too good if the policy causes the faults.`
  return { code: 'evaluation_cut', message }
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
