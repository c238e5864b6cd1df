/** The result of playing several policies and rules on the same episodes, in one or more situations. Plain JSON. */

import type { InfoMetrics } from './info.ts'
import type { PlayedEpisodes } from './played-episodes.ts'

/** A player's return minus the baseline's, paired by episode. */
export interface Difference {
  readonly mean: number
  /** The ends of the 95 % confidence interval, or null after a single episode. */
  readonly low: number | null
  readonly high: number | null
  /** `better` and `worse` mean that the interval lies on one side of 0, also without gains from cut or broken episodes. */
  readonly verdict: 'better' | 'worse' | 'unclear'
}

export interface EvaluationRow extends InfoMetrics, PlayedEpisodes {
  /** The name of the policy or the rule. */
  readonly player: string
  /** The environment's options that vary between the rows, as they were given. */
  readonly situation: Readonly<Record<string, unknown>>
  readonly actions: 'greedy' | 'sampled' | 'rule'
  readonly mean: number
  /** The standard deviation of the returns, and the standard error of their mean. */
  readonly std: number
  readonly error: number
  /** Null in the baseline's own row. */
  readonly difference: Difference | null
}

export interface EvaluationTable {
  readonly episodes: number
  readonly seed: number
  /** The player against which the others are measured. */
  readonly baseline: string
  /** A row for each situation and player. The baseline comes first in each situation. */
  readonly rows: readonly EvaluationRow[]
  /** The table as `grapevine eval` prints it. */
  readonly text: string
}
