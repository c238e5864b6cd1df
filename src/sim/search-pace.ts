/** What a simulated search needs beside a simulation's settings: schedules that end with it, and time in which peers hear of each other's scores. */
import { planTask } from '../learn/task-plan.ts'
import type { NewRun } from '../settings/new-run.ts'

/** Environment steps per virtual second unless said otherwise: a short run then lasts minutes, and so outlasts many heartbeats. */
export const SEARCH_STEPS_PER_SECOND = 200

/** Environment steps behind one update, with the values that the creator begins with. */
export function stepsPerUpdate(newRun: NewRun): number {
  const { hyperparameters } = newRun.adapts ? planTask(newRun) : newRun
  const { updatesPerStep, environments, rolloutLength, epochs = 1, batchSize } = hyperparameters
  if (updatesPerStep !== undefined) return 1 / Number(updatesPerStep)
  const rollout = Number(environments) * Number(rolloutLength)
  return rollout / (Number(epochs) * Math.ceil(rollout / Number(batchSize ?? rollout)))
}

/** Default batches grow with the root of the horizon, so each pass halves the error of its logarithm. */
const HORIZON_PASSES = 6

/** With a horizon of so many rounds, over which its selections are spread. */
export function endingAfter(rounds: number, newRun: NewRun): NewRun {
  let ending = newRun
  for (let pass = 0; pass < HORIZON_PASSES; pass++)
    ending = { ...newRun, horizonSteps: Math.ceil(rounds * newRun.period * stepsPerUpdate(ending)) }
  return ending
}
