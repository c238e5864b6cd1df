/** What PPO adapts only in runs of versions 0.3.0 and 0.4.0, or where a user sets their hyperparameters. No default turns it on. */
import type { Hyperparameters } from './hyperparameters.ts'

/** The nats per action dimension by which a continuous policy's entropy floor falls during exploration. */
const CONTINUOUS_FALL = 1

export interface ReleasedSigns {
  /** Whether an episode has terminated. With the wrapper normaliseValues, whether the lengths of episodes have varied. */
  readonly terminated: boolean
  /** Whether the mean return is positive. False while episodes have a fixed length, because the sign then depends on the rewards' offset. */
  readonly gains: boolean
  /** With `prolongsExploration`, true if episodes have ended, but all with the same return or with rewards that are still rare. */
  readonly isUnrewarded: boolean
}

/** Gamma and lambda, which differ until the first termination. */
export function horizonOf(
  { gamma, lambda, endlessGamma, endlessLambda }: Pick<Hyperparameters, 'gamma' | 'lambda' | 'endlessGamma' | 'endlessLambda'>,
  hasTerminated: boolean,
): Pick<Hyperparameters, 'gamma' | 'lambda'> {
  return hasTerminated ? { gamma, lambda } : { gamma: endlessGamma ?? gamma, lambda: endlessLambda ?? lambda }
}

/**
 * The entropy bonus of a continuous policy that has lost `lostPerAction` nats after the given `share` of `explorationSteps`. A policy with
 * positive returns gets none.
 */
export function continuousBonus(lostPerAction: number, share: number, { gains, isUnrewarded }: ReleasedSigns): number {
  return gains && !isUnrewarded ? 0 : lostPerAction - CONTINUOUS_FALL * share * share
}
