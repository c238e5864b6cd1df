/**
 * Detects when a return is reached and sustained: the first time that the mean of 8 consecutive evaluations reaches the threshold. By
 * default each has 20 episodes with sampled actions. The usual mean of the last 100 training episodes is not used, because on CartPole it
 * lags by tens of thousands of steps.
 */

/** Evaluations in a row whose mean must reach the threshold. */
export const SUSTAINED_EVALUATIONS = 8

/** The default number of episodes per evaluation. */
export const SUSTAINED_EPISODES = 20

export class Sustained {
  /** [steps, mean return] of every evaluation so far. */
  readonly evaluations: [number, number][] = []
  readonly #threshold: number

  constructor(threshold: number) {
    this.#threshold = threshold
  }

  /** Records the mean return of the evaluation at `steps`. Returns true if the threshold is now sustained. */
  add(steps: number, meanReturn: number): boolean {
    this.evaluations.push([steps, meanReturn])
    return this.evaluations.length >= SUSTAINED_EVALUATIONS && meanOf(this.evaluations.slice(-SUSTAINED_EVALUATIONS)) >= this.#threshold
  }
}

/** The highest return that was sustained at any time. With fewer than SUSTAINED_EVALUATIONS evaluations, it is their mean. */
export function mostHeld(evaluations: readonly (readonly [number, number])[]): number {
  const last = Math.max(0, evaluations.length - SUSTAINED_EVALUATIONS)
  return Math.max(...Array.from({ length: last + 1 }, (_, i) => meanOf(evaluations.slice(i, i + SUSTAINED_EVALUATIONS))))
}

function meanOf(evaluations: readonly (readonly [number, number])[]): number {
  return evaluations.reduce((sum, [, value]) => sum + value, 0) / evaluations.length
}
