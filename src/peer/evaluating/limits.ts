/** Limits of the evaluations that run by default, and of the conclusions drawn from them. */

/** The time for evaluations during training: `share` of the run's time so far, plus `advanceMs`. */
export interface Allowance {
  readonly share: number
  readonly advanceMs: number
}

/**
 * With the final evaluation, the default stays within 5 % of a run. A run that ends at a plateau spends more, because its evaluations decide
 * when it ends. Its advance pays for the baselines, after which a short run would otherwise go unwatched.
 * A run that is `choosing` its best policy has an advance too, because a policy that overfits is at its best early.
 */
export const ALLOWANCES = {
  usual: { share: 0.04, advanceMs: 0 },
  choosing: { share: 0.1, advanceMs: 5_000 },
  plateau: { share: 0.2, advanceMs: 10_000 },
} satisfies Record<string, Allowance>

/** The time for the final evaluation and the baselines: `share` of the run's time, but at least `leastMs`, so that a short run has them. */
export const FINAL_TIME = { share: 0.01, leastMs: 2_000 }

/** The same for a slow environment, whose fewest episodes take longer than that. Each of about `players` must play them. */
export const SLOW_FINAL_TIME = { share: 0.1, leastMs: 60_000, players: 6 }

/** A run waits for its final evaluation at most `times` as long as planned, plus `moreMs` for starting environments on a busy machine. */
export const FINAL_PATIENCE = { times: 3, moreMs: 20_000 }

/** The least time between two evaluations, as a share of the run's time so far. A night then has about 150 evaluations. */
export const SPACING = 0.05

/** The expected time for starting the evaluator's thread and environments, in milliseconds. */
export const START_MS = 400

/** The expected time of the policy's forward pass and of the bookkeeping for one step, in milliseconds. */
export const ACTING_MS = 0.02

/** The episodes of one evaluation. Fewer give no estimate of the noise, and more gain little. `first` is the most until one was timed. */
export const EPISODES = { least: 4, retried: 8, first: 20, most: 100 }

/** If the time allows a policy fewer than `below` episodes, each baseline first plays only `episodes`, which show a wide gap. */
export const GLANCE = { below: 8, episodes: 2 }

/** An ordered environment is evaluated on as many episodes as its copies first played in this time, in milliseconds. */
export const ORDERED_MS = 1_500

/** The fewest episodes on which a policy that leads the baselines is called no better than them. */
export const SURE_EPISODES = 32

/**
 * The episodes after which a comparison ends in each state. A win is followed up while that is cheap, because a loss that happens in one
 * episode of 100 is still missing from 5 % of all samples of 300.
 */
export const CONTEST = { won: 600, leads: 2_000, level: SURE_EPISODES, trails: 100 }

/** The share of a comparison's time that a round may take to follow up a win. */
export const FOLLOW_UP_SHARE = 0.2

/** The most rounds for a challenger that leads during training. The next evaluation brings a new challenger anyway. */
export const CHALLENGE_ROUNDS = 3

/**
 * An episode without a time limit is cut after `times` the mean length of the training episodes, or after `least` steps if that is more.
 * While time allows, the final evaluation tries again with `times` as many steps.
 */
export const CUT = { times: 4, least: 1_000 }

/** The failed evaluations in a row after which no more are tried. */
export const MOST_FAILURES = 3

/** A run with fewer steps is only a smoke test, and is not judged unless it has reached its goal. */
export const LEAST_JUDGED_STEPS = 2_000

/** Up to `always` constant actions are all tried, and up to `most` if that is cheap. A single continuous action has `levels` of them. */
export const CONSTANTS = { always: 4, most: 128, levels: 9 }

/**
 * The standard errors by which a player must win: `errors`, plus `few` over the degrees of freedom. That is near Student's t for 0.5 %, so
 * that all looks of a comparison together stay below 5 %.
 */
export const BEYOND_NOISE = { errors: 2.6, few: 7 }

/**
 * A return is still rising if its rise exceeds `errors` standard errors, and `falls` times the deepest fall between `spans` equal parts of
 * the run. At least `leastSpans` of those parts must have a measurement.
 */
export const RISING = { errors: 2, falls: 2.5, spans: 8, leastSpans: 6 }

/**
 * A trend compares the returns from `late` of the steps on with those from `early` to there. A rise counts if it is above `gain` of what
 * the policy has gained so far. A plateau needs `points` evaluations in each of the two spans.
 */
export const TREND = { early: 0.5, late: 0.75, gain: 0.02, points: 3 }

/** A learning rate is high from `rate` of its first value. A return is flat if it changes by less than `gain` of what it has gained. */
export const FLAT = { rate: 1 / 3, gain: 0.03 }

/** A plateau must last until the steps have grown by this factor, because a greedy policy often rests on a step before it rises again. */
export const LASTING = 1.5

/** After a plateau, the schedules run to their ends in this share of the time that the run has taken. */
export const ANNEALING_SHARE = 0.2
