/** What a simulated search needs beside a simulation's settings: schedules that end with it, and time in which peers hear of each other's scores. */
import type { NewRun } from '../settings/new-run.ts'

/** Environment steps per virtual second unless said otherwise: a short run then lasts minutes, and so outlasts many heartbeats. */
export const SEARCH_STEPS_PER_SECOND = 200

/** Environment steps behind one update, with the values that the creator begins with. */
export function stepsPerUpdate({ hyperparameters }: NewRun): number {
  const { updatesPerStep, environments, rolloutLength, epochs = 1, batchSize } = hyperparameters
  if (updatesPerStep !== undefined) return 1 / Number(updatesPerStep)
  const rollout = Number(environments) * Number(rolloutLength)
  return rollout / (Number(epochs) * Math.ceil(rollout / Number(batchSize ?? rollout)))
}

/** With a horizon of so many rounds, over which its selections are spread. */
export function endingAfter(rounds: number, newRun: NewRun): NewRun {
  return { ...newRun, horizonSteps: Math.ceil(rounds * newRun.period * stepsPerUpdate(newRun)) }
}
