/**
 * Handles episodes that may never end. Without a time limit, a good policy's episodes can go on for ever, and only its failures would be
 * scored. So an episode that has run far longer than all recent episodes is called overdue, and counts with its return so far. The mean
 * return is then only a lower or an upper bound.
 */
import type { Bound } from '../../ports/info.ts'

/**
 * An episode is overdue once it has lasted `leastSteps` steps and is `times` as long as the longest recent episode. Episodes that end at
 * random, with a constant probability in each step, then almost never count as overdue.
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

/**
 * Which kind of bound a mean return is that includes these unfinished episodes: a lower bound if all their returns are positive, and an
 * upper bound if all are negative. Otherwise undefined.
 */
export function boundOf(returnsSoFar: readonly number[]): Bound | undefined {
  if (returnsSoFar.length === 0) return undefined
  return returnsSoFar.every((value) => value > 0) ? 'lower' : returnsSoFar.every((value) => value < 0) ? 'upper' : undefined
}
