/**
 * Slows down the simulations whose peers need time to exchange messages, for which the default update time is too short. These are PPO in
 * free mode, a hyperparameter search, whose schedules also end when the simulation does, and a scenario whose times are percentages.
 */
import { planTask } from '../learn/task-plan.ts'
import type { NewRun } from '../settings/new-run.ts'

/** A search's default environment steps per virtual second. Even a short run then lasts minutes, and spans many heartbeats. */
export const SEARCH_STEPS_PER_SECOND = 200

/**
 * The default environment steps per virtual second of a peer whose update is a whole rollout. Its part of a divided rollout then takes
 * longer than a message on most links, as with a real simulator.
 */
const ROLLOUT_STEPS_PER_SECOND = 2_000

export function updateMsForRollouts(newRun: NewRun): number {
  return (1_000 * rolloutSteps(newRun)) / ROLLOUT_STEPS_PER_SECOND
}

/**
 * The default duration in virtual milliseconds of a run whose scenario uses percentages. A quarter of that time is long enough for peers to
 * notice that another peer is gone, and for a peer to join again over a lossy link.
 */
const RUN_WITH_SHARES_MS = 120_000

/**
 * The update time at which a run takes about RUN_WITH_SHARES_MS. The run ends after `rounds`, or after `steps` per peer unless that is 0.
 */
export function updateMsForShares(newRun: NewRun, rounds: number, steps: number): number {
  const ofSteps = Math.ceil(steps / rolloutSteps(newRun))
  return RUN_WITH_SHARES_MS / Math.min(rounds * newRun.period, ofSteps || Number.POSITIVE_INFINITY)
}

function rolloutSteps(newRun: NewRun): number {
  const { environments, rolloutLength } = hyperparametersOf(newRun)
  return Number(environments) * Number(rolloutLength)
}

function hyperparametersOf(newRun: NewRun): NewRun['hyperparameters'] {
  return (newRun.adapts ? planTask(newRun) : newRun).hyperparameters
}

/** The environment steps per update, with the creator's initial hyperparameters. */
export function stepsPerUpdate(newRun: NewRun): number {
  const { updatesPerStep, environments, rolloutLength, epochs = 1, batchSize } = hyperparametersOf(newRun)
  if (updatesPerStep !== undefined) return 1 / Number(updatesPerStep)
  const rollout = Number(environments) * Number(rolloutLength)
  return rollout / (Number(epochs) * Math.ceil(rollout / Number(batchSize ?? rollout)))
}

/**
 * The number of fixed-point iterations for finding the horizon, the step count at which schedules end. The horizon depends on the default
 * batch sizes, which in turn grow with its square root, so each pass halves the error in the horizon's logarithm.
 */
const HORIZON_PASSES = 6

/**
 * Sets the run's horizon to the steps of this many rounds. A search spreads its selections (where worse candidates copy better ones) over
 * the horizon.
 */
export function endingAfter(rounds: number, newRun: NewRun): NewRun {
  let ending = newRun
  for (let pass = 0; pass < HORIZON_PASSES; pass++)
    ending = { ...newRun, horizonSteps: Math.ceil(rounds * newRun.period * stepsPerUpdate(ending)) }
  return ending
}
