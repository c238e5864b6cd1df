/** Limits of the evaluations that run by default, and of the conclusions drawn from them. */

/** The time for evaluations during training: `share` of the run's time so far, plus `advanceMs`. */
export interface Allowance {
  readonly share: number
  readonly advanceMs: number
}

/**
 * With the final evaluation, the default stays within 5 % of a run. A run that ends at a plateau spends more, because its evaluations decide
 * when it ends. Its advance pays for starting the evaluator and for the baselines, after which a short run would otherwise go unwatched.
 */
export const ALLOWANCES = { usual: { share: 0.04, advanceMs: 0 }, plateau: { share: 0.2, advanceMs: 10_000 } } satisfies Record<
  string,
  Allowance
>

/** The time for the final evaluation and the baselines: `share` of the run's time, but at least `leastMs`, so that a short run has them. */
export const FINAL_TIME = { share: 0.01, leastMs: 2_000 }

/** A run waits for its final evaluation at most `times` as long as planned, plus `moreMs` for starting environments on a busy machine. */
export const FINAL_PATIENCE = { times: 3, moreMs: 20_000 }

/** The least time between two evaluations, as a share of the run's time so far. A night then has about 150 evaluations. */
export const SPACING = 0.05

/** The expected time for starting the evaluator's thread and environments, in milliseconds. */
export const START_MS = 400

/** The expected time of the policy's forward pass and of the bookkeeping for one step, in milliseconds. */
export const ACTING_MS = 0.02

/** The episodes of one evaluation. Fewer give no estimate of the noise, and more gain little. `first` is the most until one was timed. */
export const EPISODES = { least: 4, first: 20, most: 100 }

/**
 * The milliseconds that the final comparison with the baselines may take while the policy leads them, but on too few episodes to be sure.
 * The usual time holds only a handful of episodes where steps take milliseconds.
 */
export const UNSURE_MS = 10_000

/** An episode without a time limit is cut after `times` the mean length of the training episodes, or after `least` steps if that is more. */
export const CUT = { times: 4, least: 1_000 }

/** The failed evaluations in a row after which no more are tried. */
export const MOST_FAILURES = 3

/** A run with fewer steps is only a smoke test, and is not judged unless it has reached its goal. */
export const LEAST_JUDGED_STEPS = 2_000

/** Discrete action spaces up to this size have every action tried as a constant. Others have their lowest, middle and highest tried. */
export const ALL_CONSTANTS_UP_TO = 4

/** The standard errors by which a policy must beat a baseline: `errors`, plus `few` over the number of episodes, near Student's t. */
export const BEYOND_NOISE = { errors: 2, few: 6 }

/**
 * A trend compares the returns from `late` of the steps on with those from `early` to there. A rise counts if it is above `gain` of what
 * the policy has gained so far. A plateau needs `points` evaluations in each of the two spans.
 */
export const TREND = { early: 0.5, late: 0.75, gain: 0.02, points: 3 }

/** A plateau must last until the steps have grown by this factor, because a greedy policy often rests on a step before it rises again. */
export const LASTING = 1.5

/** After a plateau, the schedules run to their ends in this share of the time that the run has taken. */
export const ANNEALING_SHARE = 0.2
