/**
 * Limits of the evaluations that run by default, and of the conclusions drawn from them. A policy is compared with baselines (random and
 * constant actions) and with the best policy so far. A comparison plays rounds of episodes (contest.ts), and either side is called a
 * player.
 */

/** The time for evaluations during training: `share` of the run's time so far, plus `advanceMs`. */
export interface Allowance {
  readonly share: number
  readonly advanceMs: number
}

/**
 * The evaluation time for each kind of run.
 * - `usual`: stays within 5 % of the run's time, including the final evaluation.
 * - `choosing`: for a run that selects its best policy. `advanceMs` lets evaluations start at once, because a policy that overfits is at
 *   its best early.
 * - `plateau`: for `--until plateau`, where evaluations decide when the run ends. `advanceMs` covers the baselines, which would otherwise
 *   leave a short run no time for further evaluations.
 */
export const ALLOWANCES = {
  usual: { share: 0.04, advanceMs: 0 },
  choosing: { share: 0.1, advanceMs: 5_000 },
  plateau: { share: 0.2, advanceMs: 10_000 },
} satisfies Record<string, Allowance>

/** The time for the final evaluation and the baselines: `share` of the run's time, but at least `leastMs`, so that a short run has them. */
export const FINAL_TIME = { share: 0.01, leastMs: 2_000 }

/**
 * Replaces FINAL_TIME for a slow environment, in which even the smallest evaluation would exceed FINAL_TIME. The time is divided among
 * about `players` policies and baselines.
 */
export const SLOW_FINAL_TIME = { share: 0.1, leastMs: 60_000, players: 6 }

/** A run waits for its final evaluation at most `times` as long as planned, plus `moreMs` for starting environments on a busy machine. */
export const FINAL_PATIENCE = { times: 3, moreMs: 20_000 }

/** The least time between two evaluations, as a share of the run's time so far. An overnight run then has about 150 evaluations. */
export const SPACING = 0.05

/**
 * A simulator that only waits costs no CPU time, so it gets further evaluations of the smallest size, for a learning curve.
 * - `cpuShare`: the most that its steps may compute, as a share of their time.
 * - `share`: these evaluations take at most this share of the time, and so add at most that share to the simulator's steps.
 * - `spacing`: the least time between two, as a share of the run's time so far. An hour then has about 35 of them.
 * - `slowdown`: if an evaluation's steps take this many times as long as those of a lone instance, plus `slackMs` for the messages of
 *   each step, the instances compete for something, such as one server. Training would then be slowed too, so the usual share applies.
 */
export const CURVE = { cpuShare: 0.1, share: 0.25, spacing: 0.15, slowdown: 1.5, slackMs: 2 }

/** The expected time for starting the evaluator's thread and environments, in milliseconds. */
export const START_MS = 400

/** The expected time of the policy's forward pass and of the bookkeeping for one step, in milliseconds. */
export const ACTING_MS = 0.02

/**
 * The number of episodes in one evaluation. Fewer than `least` give no estimate of the noise, and more than `most` gain little. `first` is
 * the maximum until an evaluation has been timed, and `retried` is the maximum when one is repeated with a higher step limit.
 */
export const EPISODES = { least: 4, retried: 8, first: 20, most: 100 }

/**
 * If the policy has time for fewer than `below` episodes, each baseline first plays only `episodes`. That is enough to detect a wide gap.
 */
export const GLANCE = { below: 8, episodes: 2 }

/** Episodes of the baselines that a clear win would not need are played once they cost at most this share of the run's time so far. */
export const UNNEEDED_SHARE = 0.04

/**
 * A policy plays the episodes that the baselines have played, unless those are more than this many times as many as it has time for. The
 * policy's episodes have then become much longer than those of the baselines, which are cheap to play again.
 */
export const SAVED_EXCESS = 2

/**
 * An `ordered` environment plays a fixed sequence of episodes, such as a validation set. All its evaluations have the same number of
 * episodes: as many as fit into this many milliseconds at the speed of the first evaluation.
 */
export const ORDERED_MS = 1_500

/** A policy whose lead over the baselines is not significant is judged not to have learned only after at least this many episodes. */
export const SURE_EPISODES = 32

/**
 * The number of episodes after which a comparison ends, by the state of its first player. A win is confirmed with further episodes while
 * they are cheap, because a loss that happens in one episode of 100 is still missing from 5 % of all samples of 300.
 */
export const CONTEST = { won: 600, leads: 2_000, level: SURE_EPISODES, trails: 100 }

/** The share of a comparison's time that one further round may take to confirm a win. */
export const FOLLOW_UP_SHARE = 0.2

/**
 * During training, the most rounds in which a new policy may try to beat the best one so far. Few are needed, because the next evaluation
 * brings a newer policy anyway.
 */
export const CHALLENGE_ROUNDS = 3

/**
 * A policy has fallen if it has lost this share of what the best policy gained over random actions. A policy that is still learning often
 * dips for a while, so during training the share is larger, and must be lost in so many `evaluations` in a row.
 */
export const FALL = { atEnd: 0.1, inTraining: 0.5, evaluations: 2 }

/**
 * An episode without a time limit is cut after `times` the mean length of the training episodes, or after `least` steps if that is more.
 * While time allows, the final evaluation tries again with `times` as many steps.
 */
export const CUT = { times: 4, least: 1_000 }

/** The failed evaluations in a row after which no more are tried. */
export const MOST_FAILURES = 3

/** A run with fewer steps is only a smoke test, and is not judged unless it has reached its goal. */
export const LEAST_JUDGED_STEPS = 2_000

/**
 * How many constant actions are tried as baselines. All are tried if there are at most `always`, or at most `most` and time allows. A
 * one-dimensional continuous action is tried at `levels` evenly spaced values.
 */
export const CONSTANTS = { always: 4, most: 128, levels: 9 }

/**
 * A lead is significant if it exceeds `errors + few / degreesOfFreedom` standard errors. That approximates Student's t at the 0.5 % level,
 * so that testing after every round of a comparison keeps the overall false-positive rate below 5 %.
 */
export const BEYOND_NOISE = { errors: 2.6, few: 7 }

/**
 * A return is still rising if its rise exceeds `errors` standard errors, and `falls` times the deepest fall between `spans` equal parts of
 * the run. At least `leastSpans` of those parts must have a measurement.
 */
export const RISING = { errors: 2, falls: 2.5, spans: 8, leastSpans: 6 }

/**
 * A trend compares the mean returns of two spans, given as fractions of the steps so far: from `early` to `late`, and from `late` to the
 * end. A rise counts if it exceeds the fraction `gain` of the policy's total improvement. A plateau needs `points` evaluations in each
 * span.
 */
export const TREND = { early: 0.5, late: 0.75, gain: 0.02, points: 3 }

/**
 * A learning rate counts as high while it is at least `rate` times its initial value. A learning curve counts as flat if the return changes
 * by less than the fraction `gain` of its total improvement.
 */
export const FLAT = { rate: 1 / 3, gain: 0.03 }

/**
 * A plateau must last until the steps have grown by this factor, because a greedy policy's return often stalls for a while before it rises
 * again.
 */
export const LASTING = 1.5

/** After a plateau, the hyperparameter schedules are annealed to their final values within this share of the run's time so far. */
export const ANNEALING_SHARE = 0.2

/**
 * The estimate of what follows a time limit (continuation.ts).
 * - `episodes`: the most episodes of each policy that it uses.
 * - `horizon`: it looks ahead for at most this many episode lengths, because a small error in a reward per step grows with the horizon.
 * - `drift`: a final observation may lie outside the range of the episodes' first halves by the share `ofOwn` of that range, or by the
 *   share `ofBoth` of all that both policies saw. A steady drift lies outside by the whole range.
 * - `numbers`: it is fitted to about this many observed values, which keeps it near a tenth of a second.
 * - `fits`, `trees`, `sweeps`: it grows that many trees in each fit, and then repeats the Bellman update that often.
 */
export const CONTINUATION = {
  episodes: 128,
  horizon: 4,
  drift: { ofOwn: 0.25, ofBoth: 0.05 },
  numbers: 60_000,
  fits: 3,
  trees: 6,
  sweeps: 40,
}
