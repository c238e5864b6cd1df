/** The one form in which a policy's return is shown. "±" is always a standard error. These are pure functions. */

import type { RuleComparison, RunSummary } from '../ports/summary.ts'
import { episodesNeeded, LEAST_EPISODES } from '../util/statistics.ts'
import { count, plural, mean as shown } from './format.ts'

/** The mean and the standard deviation of the returns of `episodes` episodes. Null stands for an unknown value. */
export interface Figure {
  readonly mean: number | null
  readonly std: number | null
  readonly episodes: number
}

export function figureOf({ mean, std, count: episodes }: { readonly mean: number; readonly std: number; readonly count: number }): Figure {
  return { mean, std, episodes }
}

/**
 * The return of a run's policy by its evaluation, or null if it has none. `stored` is the evaluation in the run's best checkpoint, which
 * serves for a run that has left no summary.
 */
export function policyFigure(summary: RunSummary | undefined, stored?: Omit<Figure, 'std'> | null): Figure | null {
  if (summary === undefined) return stored ? { mean: stored.mean, std: null, episodes: stored.episodes } : null
  return summary.source === 'evaluation' ? summary : null
}

/** Null unless there are at least two episodes. */
export function standardError({ std, episodes }: Figure): number | null {
  return std === null || episodes < 2 ? null : std / Math.sqrt(episodes)
}

/** Such as "-18.4 ± 0.48". */
export function meanWithError(figure: Figure): string {
  const error = standardError(figure)
  return `${shown(figure.mean)}${error === null ? '' : ` ± ${shown(error)}`}`
}

/** Such as "-18.4 ± 0.48 (standard error) over 32 episodes". */
export function figureText(figure: Figure, played = plural(figure.episodes, 'episode')): string {
  return `${meanWithError(figure)}${standardError(figure) === null ? '' : ' (standard error)'} over ${played}`
}

/** What a result with these `returns` says if its episodes are too few. */
export function tooFewText(returns: readonly number[]): string {
  const needed = episodesNeeded(returns)
  const why = needed > LEAST_EPISODES ? 'a few far returns decide the mean' : 'a rare loss may not be among them'
  const remedy = returns.length < needed ? `${why}; play at least ${count(needed)}` : 'they are not independent'
  return `The episodes are too few to trust the standard error, because ${remedy}.`
}

/** A gap below this share of the rule's lead over random actions is of no use, however certain it is. */
const LEVEL_SHARE = 0.001

/** The verdict on the user's rule as the summary's text gives it. */
export function ruleVerdict(rule: RuleComparison, randomMean: number | null): RuleComparison['verdict'] | 'level' {
  const isSlight = randomMean !== null && Math.abs(rule.difference) < LEVEL_SHARE * Math.abs(rule.mean - randomMean)
  return isSlight && rule.verdict !== 'unclear' ? 'level' : rule.verdict
}
