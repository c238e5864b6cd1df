/**
 * Episodes that may never end. Without a time limit, a good policy's episodes can go on for ever, and only its failures would be scored. So
 * an episode that has far outlasted all recent ones counts with its return so far, which makes the mean a bound.
 */
import type { Bound } from '../../ports/info.ts'

/**
 * An episode is overdue after `leastSteps` steps, once it is also `times` as long as the longest of the recent episodes. Episodes that end
 * at random, with a constant chance in each step, then almost never are.
 */
export const OVERDUE = { leastSteps: 1_000, times: 2 }

/** An episode in progress. */
export type Running = readonly [returnSoFar: number, length: number]

/** The returns so far of the overdue episodes. `lengths` are those of the recent episodes that have ended. */
export function overdueReturns(running: readonly Running[], lengths: Float64Array): number[] {
  if (running.length === 0 || lengths.length === 0) return []
  const least = Math.max(OVERDUE.leastSteps, OVERDUE.times * Math.max(...lengths))
  return running.flatMap(([returnSoFar, length]) => (length >= least ? returnSoFar : []))
}

/** A mean is a lower bound if all its unfinished episodes were gaining, and an upper bound if all were losing. */
export function boundOf(returnsSoFar: readonly number[]): Bound | undefined {
  if (returnsSoFar.length === 0) return undefined
  return returnsSoFar.every((value) => value > 0) ? 'lower' : returnsSoFar.every((value) => value < 0) ? 'upper' : undefined
}
