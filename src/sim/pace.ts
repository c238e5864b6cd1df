/**
 * Extra settings for a simulated hyperparameter search: schedules that end when the simulation does, and a step rate that gives peers time
 * to hear each other's scores.
 */
import { planTask } from '../learn/task-plan.ts'
import type { NewRun } from '../settings/new-run.ts'

/** The default environment steps per virtual second. Even a short run then lasts minutes, and spans many heartbeats. */
export const SEARCH_STEPS_PER_SECOND = 200

/** The environment steps per update, with the creator's initial hyperparameters. */
export function stepsPerUpdate(newRun: NewRun): number {
  const { hyperparameters } = newRun.adapts ? planTask(newRun) : newRun
  const { updatesPerStep, environments, rolloutLength, epochs = 1, batchSize } = hyperparameters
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
